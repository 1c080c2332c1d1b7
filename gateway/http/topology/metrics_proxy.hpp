// /v1/internal/ui/metrics-proxy/: lets the UI query the one metrics server of ui_config.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::gateway {

class exchange;
class gateway;

// The valid metrics settings of ui_config.
struct ui_metrics {
  std::string provider;  // "prometheus", or empty
  std::string base_url;  // without a final slash; empty: the proxy is off
  std::string base_path;
  std::vector<std::string> path_allowlist;  // they include base_path
  std::vector<std::pair<std::string, std::string>> headers;
  std::map<std::string, std::string> dashboard_url_templates;
};

void serve_metrics_proxy(gateway& self, exchange& what);

}  // namespace troupe::gateway
