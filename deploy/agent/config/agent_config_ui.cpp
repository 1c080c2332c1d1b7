#include "deploy/agent/config/agent_config_ui.hpp"

#include "actors/system/http_text.hpp"
#include "actors/system/target_url.hpp"

namespace troupe::agent {

namespace {

bool has_web_scheme(const std::string& url) {
  const auto lower = messages::folded(url);
  return lower.starts_with("http://") || lower.starts_with("https://");
}

// Returns what is invalid; then base_url stays empty.
std::string read_metrics_proxy(const messages::MetricsProxyConfig& given, gateway::ui_metrics& to) {
  const auto base = given.base_url().substr(0, given.base_url().find_last_not_of('/') + 1);
  const auto url = actors::parse_target_url(base);
  if (!url || !has_web_scheme(base) || base.find_first_of("?#") != std::string::npos)
    return "base_url: must be an http or https URL without a query";
  to.base_path = url->target == "/" ? "" : url->target;
  for (const auto& path : given.path_allowlist()) {
    if (!path.starts_with('/'))
      return "path_allowlist: each path must start with a slash";
    to.path_allowlist.push_back(actors::percent_encoded(path, "/%"));
  }
  if (to.path_allowlist.empty())
    to.path_allowlist = {to.base_path + "/api/v1/query", to.base_path + "/api/v1/query_range"};
  for (const auto& header : given.add_headers()) {
    if (!actors::is_token(header.name()) || !actors::is_field_value(header.value()))
      return "add_headers: a name or value is not valid in HTTP";
    to.headers.emplace_back(header.name(), header.value());
  }
  to.base_url = base;
  return {};
}

}  // namespace

checked_ui_metrics read_ui_metrics(const messages::UiConfig& given) {
  checked_ui_metrics read;
  auto& [valid, warnings] = read;
  if (!given.metrics_proxy().base_url().empty()) {
    if (const auto why = read_metrics_proxy(given.metrics_proxy(), valid); !why.empty())
      warnings.push_back("ui_config.metrics_proxy." + why + "; the metrics proxy is off");
  }
  if (given.metrics_provider() == "prometheus" && !valid.base_url.empty())
    valid.provider = given.metrics_provider();
  else if (!given.metrics_provider().empty())
    warnings.emplace_back(
        "ui_config.metrics_provider: has no effect unless it is \"prometheus\" and "
        "ui_config.metrics_proxy is on");
  for (const auto& [name, url] : given.dashboard_url_templates()) {
    if (has_web_scheme(url))
      valid.dashboard_url_templates.emplace(name, url);
    else
      warnings.emplace_back(
          "ui_config.dashboard_url_templates: a template that is not an http or https URL is "
          "ignored");
  }
  return read;
}

}  // namespace troupe::agent
