// Which changes of this node's proxies and gateways `on_proxies` has yet to get. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/agent/registry/central_config_core.hpp"
#include "actors/agent/registry/local_state.hpp"
#include "messages/mesh/local_proxy.pb.h"

namespace troupe::actors {

class proxy_reports {
 public:
  using proxy_builder = std::function<messages::LocalProxy(const std::string& id)>;

  void note_change(const std::string& id) { unreported_.insert(id); }
  void discard_changes() { unreported_.clear(); }
  // Nothing if there is no change to report. A proxy waits for its central configuration.
  std::optional<messages::LocalProxies> take_report(const local_state& state,
                                                    const central_config_core& central,
                                                    const proxy_builder& local_proxy);

  void note_sync_context(const std::string& id, const messages::RequestContext& accepted);
  void forget_sync_context(const std::string& id) { sync_contexts_.erase(id); }
  // The candidate that the catalog accepted for this proxy, else the first.
  messages::RequestContext caller_of(const std::string& id,
                                     const std::vector<messages::RequestContext>& candidates) const;

 private:
  std::set<std::string> unreported_;  // proxies that may differ from `reported_`
  std::map<std::string, messages::LocalProxy> reported_;
  std::map<std::string, messages::RequestContext>
      sync_contexts_;  // by proxy: what the catalog accepted
  bool has_reported_ = false;
};

}  // namespace troupe::actors
