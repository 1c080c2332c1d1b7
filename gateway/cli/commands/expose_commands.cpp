// connect expose: adds a service to an ingress gateway, and allows the gateway to reach it.
#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "gateway/cli/commands/proxy_lookup.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

struct exposed_service {
  std::string gateway;
  std::string service;
  std::uint64_t port = 0;
  std::string protocol = "tcp";
  std::vector<std::string> hosts;
};

// [[PARTITION/]NAMESPACE/]NAME. False: it names another partition or namespace.
bool strip_default_tenancy(std::string& name) {
  constexpr std::string_view prefix = "default/";
  for (int i = 0; i < 2 && name.starts_with(prefix); ++i)
    name.erase(0, prefix.size());
  return name.find('/') == std::string::npos;
}

// The element of `parent[list]` that matches, which is added if there is none.
template <class Matches>
boost::json::object& find_or_add_element(boost::json::object& parent, const char* list,
                                         Matches matches) {
  auto& value = parent[list];
  auto& all = value.is_array() ? value.as_array() : value.emplace_array();
  for (auto& each : all) {
    if (each.is_object() && matches(each.as_object()))
      return each.as_object();
  }
  return all.emplace_back(boost::json::object()).as_object();
}

messages::result<void> add_to_listener(const exposed_service& wanted, boost::json::object& entry,
                                       const terminal& with) {
  const auto port = static_cast<int>(wanted.port);
  auto& listener = find_or_add_element(
      entry, "Listeners", [port](const auto& each) { return port_at(each, "Port") == port; });
  const auto protocol = text_at(listener, "Protocol");
  if (!listener.empty() && protocol != messages::folded(wanted.protocol))
    return messages::failure{
        messages::errc::conflict,
        fmt::format("Listener on port {} already configured with conflicting protocol {}", port,
                    messages::go_quote(protocol))};
  listener["Port"] = port;
  listener["Protocol"] = wanted.protocol;
  auto& service = find_or_add_element(listener, "Services", [&wanted](const auto& each) {
    return text_at(each, "Name") == wanted.service;
  });
  if (!service.empty())
    with.out(fmt::format("Updating service definition for {} on listener with port {}\n",
                         messages::go_quote(wanted.service), port));
  service["Name"] = wanted.service;
  service["Hosts"] = boost::json::array(wanted.hosts.begin(), wanted.hosts.end());
  return {};
}

int update_ingress_entry(const api_client& client, const exposed_service& wanted,
                         const terminal& with) {
  const auto read = client.expect<json_object>(
      "GET", "/v1/config/ingress-gateway/" + escape(wanted.gateway, false), {}, {}, {200, 404});
  if (!read)
    return failed_request(with, "Error fetching existing ingress gateway configuration",
                          read.error());
  auto entry = read->status == 200
                   ? read->value
                   : boost::json::object{{"Kind", "ingress-gateway"}, {"Name", wanted.gateway}};
  if (const auto added = add_to_listener(wanted, entry, with); !added) {
    with.err(added.error().detail + "\n");
    return 1;
  }
  const auto written =
      client.expect<bool>("PUT", "/v1/config", {{"cas", number_at(entry, "ModifyIndex")}},
                          boost::json::serialize(entry));
  if (!written)
    return failed_request(with, "Error writing ingress config entry", written.error());
  if (!written->value) {
    with.err("Ingress config entry was changed while attempting to update, please try again.\n");
    return 1;
  }
  with.out(fmt::format("Successfully updated config entry for ingress service {}\n",
                       messages::go_quote(wanted.gateway)));
  return 0;
}

int allow_gateway(const api_client& client, const exposed_service& wanted, const terminal& with) {
  constexpr auto path = "/v1/connect/intentions/exact";
  const api_client::parameters pair{{"source", wanted.gateway}, {"destination", wanted.service}};
  const auto names =
      messages::go_quote(wanted.gateway) + " -> " + messages::go_quote(wanted.service);
  const auto read = client.expect<json_object>("GET", path, pair, {}, {200, 404});
  if (!read)
    return failed_request(with, "Error looking up existing intention", read.error());
  // A plain allow would open what L7 permissions forbid.
  if (read->status == 200 && text_at(read->value, "Action") != "deny") {
    with.out("Intention already exists for " + names + "\n");
    return 0;
  }
  if (const auto written = client.expect("PUT", path, pair, R"({"Action":"allow"})"); !written)
    return failed_request(with, "Error upserting intention", written.error());
  with.out("Successfully set up intention for " + names + "\n");
  return 0;
}

int expose_service(command_context& ctx) {
  exposed_service wanted;
  ctx.flags
      .add("ingress-gateway", &wanted.gateway, "Service name of the ingress gateway. Required.")
      .add("service", &wanted.service, "Service to expose. Required.")
      .add("port", &wanted.port, "Port of the gateway's listener. Required.")
      .add("protocol", &wanted.protocol, "Protocol of the listener: tcp, http, http2 or grpc.")
      .add("host", &wanted.hosts, "Host name that routes to the service. Can be repeated.");
  if (const auto done = ctx.parse())
    return *done;
  const char* mistake = nullptr;
  if (wanted.service.empty())
    mistake = "A service name must be given via the -service flag.\n";
  else if (wanted.gateway.empty())
    mistake = "An ingress gateway service must be given via the -ingress-gateway flag.\n";
  else if (wanted.port == 0 || wanted.port > 65'535)
    mistake = "A port must be provided via the -port flag, from 1 to 65535.\n";
  else if (!strip_default_tenancy(wanted.service) || !strip_default_tenancy(wanted.gateway))
    mistake = "Namespaces and partitions are a Consul Enterprise feature.\n";
  if (mistake != nullptr) {
    ctx.err(mistake);
    return 1;
  }
  ctx.client.never_stale();
  const int code = update_ingress_entry(ctx.client, wanted, ctx);
  return code != 0 ? code : allow_gateway(ctx.client, wanted, ctx);
}

}  // namespace

std::vector<command> expose_commands() {
  return {
      {"connect expose", "Expose a service through an ingress gateway", syntax::strict("[options]"),
       "Adds a service to a listener in the gateway's ingress-gateway config entry, and creates "
       "an intention that allows the gateway to reach it. It replaces a deny of that pair, but "
       "not L7 permissions.",
       "$0 connect expose -ingress-gateway=edge -service=web -port=8080 -protocol=http",
       expose_service}};
}

}  // namespace troupe::gateway::cli
