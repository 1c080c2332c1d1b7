#include "gateway/cli/commands/proxy_lookup.hpp"

#include <algorithm>
#include <charconv>
#include <functional>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

messages::result<std::string> find_one_service(
    const api_client& client, const std::string& what,
    const std::function<bool(const boost::json::object&)>& matches) {
  using messages::errc;
  const auto answer = client.quiet().expect<json_object>("GET", "/v1/agent/services");
  if (!answer)
    return with_detail(answer.error(),
                       fmt::format("Failed looking up the {}: {}", what, answer.error().detail));
  std::vector<std::string> ids;
  for (const auto& each : answer->value) {
    if (each.value().is_object() && matches(each.value().as_object()))
      ids.emplace_back(each.key());
  }
  if (ids.size() == 1)
    return ids.front();
  if (ids.empty())
    return messages::failure{errc::not_found,
                             fmt::format("No {}, or the token lacks service:read on it", what)};
  std::ranges::sort(ids);
  return messages::failure{
      errc::conflict, fmt::format("More than one {}.\n    Use -proxy-id with one of these IDs: {}",
                                  what, fmt::join(ids, ", "))};
}

messages::result<boost::json::object> find_in_catalog(const api_client& client,
                                                      const std::string& id,
                                                      const std::string& node_name) {
  const auto answer = client.quiet().expect<json_object>(
      "GET", "/v1/catalog/node-services/" + escape(node_name, false),
      {{"merge-central-config", ""}});
  if (!answer)
    return answer.error();
  const auto& listed = answer->value;
  for (auto& service : objects_in(listed, "Services")) {
    if (text_at(service, "ID") == id) {
      service["Datacenter"] = text_at(object_at(listed, "Node"), "Datacenter");
      return std::move(service);
    }
  }
  return messages::failure{
      messages::errc::not_found,
      fmt::format("node {} has no such service, or the token lacks node:read or service:read",
                  messages::go_quote(node_name))};
}

messages::result<boost::json::object> find_on_agent(const api_client& client,
                                                    const std::string& id) {
  const auto answer =
      client.quiet().expect<json_object>("GET", "/v1/agent/service/" + escape(id, false));
  if (!answer)
    return answer.error();
  return answer->value;
}

}  // namespace

messages::result<std::string> find_sidecar_id(const api_client& client,
                                              const std::string& service_id) {
  const auto wanted = messages::folded(service_id);
  std::set<std::string> instances;  // of a service with this name
  const auto matches = [&](const boost::json::object& service) {
    if (text_at(service, "Kind") != "connect-proxy")
      return false;
    const auto proxy = object_at(service, "Proxy");
    const auto id = text_at(proxy, "DestinationServiceID");
    if (!id.empty() && messages::folded(text_at(proxy, "DestinationServiceName")) == wanted)
      instances.insert(id);
    return messages::folded(id) == wanted;
  };
  auto found = find_one_service(client, "sidecar proxy registered for " + service_id, matches);
  if (found || found.error().code != messages::errc::not_found || instances.empty())
    return found;
  return messages::failure{
      messages::errc::not_found,
      fmt::format("No sidecar proxy registered for {}: that is a service's name.\n    Use "
                  "-sidecar-for with one of these IDs: {}",
                  service_id, fmt::join(instances, ", "))};
}

messages::result<std::string> find_gateway_id(const api_client& client, const std::string& kind,
                                              const std::string& name) {
  return find_one_service(
      client,
      fmt::format("{}{} registered with this agent", kind, name.empty() ? "" : " named " + name),
      [&](const boost::json::object& service) {
        return text_at(service, "Kind") == kind &&
               (name.empty() || text_at(service, "Service") == name);
      });
}

messages::result<boost::json::object> find_proxy(const api_client& client, const std::string& id,
                                                 const std::string& node_name) {
  auto proxy =
      node_name.empty() ? find_on_agent(client, id) : find_in_catalog(client, id, node_name);
  if (!proxy)
    return with_detail(proxy.error(),
                       fmt::format("Failed to fetch the registration of proxy {}: {}",
                                   messages::go_quote(id), proxy.error().detail));
  const auto kind = text_at(*proxy, "Kind");
  if (kind != "connect-proxy" && !kind.ends_with("-gateway"))
    return messages::failure{
        messages::errc::bad_request,
        fmt::format("Service {} is not a Connect proxy or gateway", messages::go_quote(id))};
  return proxy;
}

std::string proxy_identity(const boost::json::object& proxy) {
  const auto destination = text_at(object_at(proxy, "Proxy"), "DestinationServiceName");
  return destination.empty() ? text_at(proxy, "Service") : destination;
}

int port_at(const boost::json::object& object, std::string_view name) {
  auto text = text_at(object, name);
  if (text.empty())
    text = number_at(object, name);
  double number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number >= 0 && number <= 65'535 ? static_cast<int>(number) : 0;
}

}  // namespace troupe::gateway::cli
