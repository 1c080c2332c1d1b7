#include "gateway/cli/commands/sidecar_impact.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "actors/rpc/results/canonical_bytes.hpp"
#include "gateway/cli/commands/intention_text.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/service_config.pb.h"
#include "messages/extensions/extension.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::chrono::seconds sidecar_impact_timeout{5};
constexpr std::size_t closed_services_shown_max = 5;

// By the service's folded name; proxy-defaults by "".
using defaults_by_service = std::map<std::string, messages::ConfigEntry>;
// By cause.
using closed_services = std::map<std::string, std::set<std::string>>;

void put_defaults(const messages::ConfigEntry& entry, defaults_by_service& all) {
  all[messages::folded(entry.service_defaults().name())] = entry;
}

messages::result<defaults_by_service> stored_defaults(const api_client& client) {
  defaults_by_service all;
  for (const char* path : {"/v1/config/proxy-defaults", "/v1/config/service-defaults"}) {
    const auto response = client.expect<object_list>("GET", path);
    if (!response)
      return response.error();
    for (const auto& each : response->value) {
      const auto entry = messages::config_entries::read_json(boost::json::serialize(each));
      if (!entry)
        return entry.error();
      put_defaults(*entry, all);
    }
  }
  return all;
}

messages::NodeService default_sidecar(const std::string& service, const defaults_by_service& all) {
  messages::NodeService sidecar;
  sidecar.set_kind("connect-proxy");
  sidecar.mutable_proxy()->set_destination_service_name(service);
  messages::ServiceConfigEntries central;
  for (const auto& key : std::set{std::string(), messages::folded(service)}) {
    if (const auto found = all.find(key); found != all.end())
      *central.add_entries() = found->second;
  }
  return messages::merge_central_config(std::move(sidecar), central);
}

// Each continues "closes the listeners of".
std::set<std::string> closing_causes(const messages::NodeService& sidecar, bool is_hosted) {
  using messages::extensions::side;
  std::set<std::string> causes;
  const std::string built_in =
      is_hosted ? "hosted sidecars: " : "sidecars that run `troupe connect proxy`, if any: ";
  for (const auto listeners : {side::inbound, side::outbound}) {
    for (const auto& why : extension_refusals(sidecar, listeners))
      causes.insert(built_in + why);
  }
  for (const auto& [key, value] : sidecar.proxy().config().fields()) {
    if (messages::folded(key) == "envoy_public_listener_json" && !value.string_value().empty())
      causes.insert(built_in + "envoy_public_listener_json needs Envoy");
  }
  if (is_hosted || messages::extensions::has_http_protocol(sidecar))
    return causes;
  for (const auto& written : sidecar.proxy().envoy_extensions()) {
    const auto one = messages::extensions::read_extension(written);
    const auto& authz = one.authz.config();
    if (one.is_for(sidecar.kind()) && one.listeners == side::inbound && !authz.has_grpc_service() &&
        (one.is_required || authz.has_http_service()) &&
        !one.checks_with(sidecar.proxy().destination_service_name()))
      causes.insert("Envoy sidecars: " + one.name + " needs an HTTP protocol");
  }
  return causes;
}

void add_closed(const messages::NodeService& row, const defaults_by_service& before,
                const defaults_by_service& after, closed_services& closed) {
  using messages::extensions::has_http_protocol;
  const auto& service = row.proxy().destination_service_name();
  auto changed = default_sidecar(service, after);
  // The row has the stored entries merged in, so a difference comes from its registration.
  if (has_http_protocol(row) != has_http_protocol(default_sidecar(service, before)))
    (*changed.mutable_proxy()->mutable_config()->mutable_fields())["protocol"].set_string_value(
        has_http_protocol(row) ? "http" : "tcp");
  const auto known = closing_causes(row, messages::is_hosted(row));
  for (const auto& cause : closing_causes(changed, messages::is_hosted(row))) {
    if (!known.contains(cause))
      closed[cause].insert(printable_name(service));
  }
}

messages::result<closed_services> closed_by(const api_client& client,
                                            const messages::ConfigEntry& entry,
                                            const terminal& with) {
  const auto before = stored_defaults(client);
  if (!before)
    return before.error();
  auto after = *before;
  put_defaults(entry, after);
  closed_services closed;
  const auto may_close = [&](const auto& each) {
    const auto sidecar = default_sidecar(each.first, after);
    const auto former = default_sidecar(each.first, *before);
    // A registration may set another protocol.
    return actors::canonical_bytes(sidecar) != actors::canonical_bytes(former) &&
           (!sidecar.proxy().envoy_extensions().empty() || !closing_causes(sidecar, true).empty());
  };
  if (std::ranges::none_of(after, may_close))
    return closed;
  const auto response = client.expect<std::vector<messages::CheckServiceNode>>(
      "GET",
      entry.has_proxy_defaults()
          ? "/v1/health/services"
          : "/v1/health/connect/" + escape(entry.service_defaults().name(), false),
      {{"filter", R"(Service.Kind == "connect-proxy")"}});
  if (!response)
    return response.error();
  if (response->is_filtered)
    with.err(
        "Warning: this change may close sidecars that the token cannot read: it lacks service:read "
        "or node:read.\n");
  for (const auto& row : response->value)
    add_closed(row.service(), *before, after, closed);
  return closed;
}

}  // namespace

void warn_of_closed_sidecars(api_client client, messages::ConfigEntry entry, const terminal& with) {
  if (!entry.has_proxy_defaults() && !entry.has_service_defaults())
    return;
  messages::config_entries::find_kind(entry)->normalize(entry);
  attention deadline;
  deadline.wait_at_most(sidecar_impact_timeout);
  client.mind(&deadline);
  const auto closed = closed_by(client.quiet(), entry, with);
  if (!closed) {
    if (entry.proxy_defaults().envoy_extensions_size() +
            entry.service_defaults().envoy_extensions_size() >
        0)
      with.err("Warning: could not check whether this change closes sidecars: " +
               closed.error().detail + "\n");
    return;
  }
  for (const auto& [cause, services] : *closed) {
    const auto shown = std::min(services.size(), closed_services_shown_max);
    with.err(fmt::format(
        "Warning: this change closes listeners of {}. Services: {}{}.\n", cause,
        fmt::join(services.begin(), std::next(services.begin(), static_cast<int>(shown)), ", "),
        shown < services.size() ? fmt::format(" and {} more", services.size() - shown) : ""));
  }
}

}  // namespace troupe::gateway::cli
