#include "actors/mesh/proxy_config/central_input.hpp"

#include <utility>

#include "actors/mesh/proxy_config/missing_input.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::proxy_config {

m::result<m::NodeService> with_central_config(const m::LocalProxy& proxy,
                                              const m::ProxyConfig* previous,
                                              watch_source& watches) {
  auto record = proxy.service();
  *record.mutable_proxy() = proxy.registered();
  missing_input missing;
  const auto* entries =
      missing.require(watches.get<m::ServiceConfigEntries>(m::central_config_query(record)),
                      "its central configuration");
  if (missing.has_unknown() && previous != nullptr)
    return previous->service();
  if (const auto& why = missing.why())
    return *why;
  record = m::merge_central_config(std::move(record), *entries);
  for (const auto& path : proxy.service().proxy().expose().paths()) {
    if (path.parsed_from_check())
      *record.mutable_proxy()->mutable_expose()->add_paths() = path;
  }
  return record;
}

m::result<m::NodeService> with_central_guards(m::NodeService record, watch_source& watches) {
  missing_input missing;
  const auto* entries =
      missing.unless_absent(watches.get<m::ServiceConfigEntries>(m::central_config_query(record)),
                            "its central configuration");
  if (const auto& why = missing.why())
    return *why;
  if (entries == nullptr)  // the servers predate them, or deny the proxy its certificate too
    return record;
  const auto merged = m::merge_central_config(record, *entries).proxy();
  auto& proxy = *record.mutable_proxy();
  *proxy.mutable_envoy_extensions() = merged.envoy_extensions();
  for (const auto& [key, value] : merged.config().fields()) {
    if (!merged.envoy_extensions().empty() && m::folded(key) == "protocol")
      (*proxy.mutable_config()->mutable_fields())[key] = value;
  }
  return record;
}

}  // namespace troupe::actors::proxy_config
