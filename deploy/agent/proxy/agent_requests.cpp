#include "deploy/agent/proxy/agent_requests.hpp"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/error_reason.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_text.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

std::string json_quoted(std::string_view text) {
  std::string out;
  messages::append_json_text(out, text);
  return out;
}

using gateway::cli::object_at;
using gateway::cli::text_at;

messages::result<boost::json::object> local_services(agent_requests& agent) {
  const std::string path = "/v1/agent/services";
  const auto body = agent.send("GET", path);
  if (!body)
    return body.error();
  auto services = gateway::cli::parse_object(*body, R"({"*": {"Kind": "", "Service": "",
    "Proxy": {"DestinationServiceID": "", "DestinationServiceName": ""}}})");
  if (!services)
    return gateway::cli::unreadable_response("GET", path, services.error().detail);
  return services;
}

std::string ttl_check_id(const std::string& proxy_id) {
  return proxy_id + "-ttl";
}

}  // namespace

agent_requests::agent_requests(const gateway::cli::api_client& client, const actors::bell& stop)
    : client_(client.quiet()), stop_(stop), attention_{.descriptors = {stop.descriptor()}} {
  client_.mind(&attention_);
}

messages::result<std::string> agent_requests::send(
    const std::string& method, const std::string& path,
    const gateway::cli::api_client::parameters& query, const std::string& body,
    std::chrono::seconds timeout) {
  using messages::errc;
  attention_.wait_at_most(timeout);
  auto answer = client_.request(method, path, query, body);
  if (!answer) {
    const auto& why = answer.error();
    const bool was_tried = why.reason == messages::error_reason::no_response;
    return messages::failure{was_tried ? errc::unavailable : errc::io, why.detail, why.reason};
  }
  const int status = answer->status;
  // Not by expect(), so that a proxy does not keep the API's description in memory.
  if (status == 200 && method == "PUT" && !answer->body.empty() &&
      !answer->body.starts_with("true"))
    return gateway::cli::unreadable_response(method, path, "expected true or an empty body");
  if (status == 200)
    return std::move(answer->body);
  const bool may_pass = status == 408 || status == 429 || (status >= 500 && status != 501);
  auto text = answer->body.substr(0, 1'024);
  text.erase(text.find_last_not_of("\r\n") + 1);
  return messages::failure{may_pass ? errc::unavailable : errc::forbidden,
                           fmt::format("Unexpected response code: {} ({})", status, text),
                           answer->reason, static_cast<std::uint16_t>(status)};
}

void agent_requests::pause(std::chrono::milliseconds time) {
  attention_.wait_at_most(time);
  gateway::cli::wait_for(-1, 0, attention_);
}

messages::result<std::string> agent_requests::find_sidecar(const std::string& service_id) {
  const auto read = local_services(*this);
  if (!read)
    return messages::with_detail(
        read.error(), fmt::format("Failed looking up sidecar proxy info for {}: {}", service_id,
                                  read.error().detail));
  std::vector<std::string> ids;
  std::vector<std::string> instances;  // of a service with this name
  for (const auto& each : *read) {
    const auto service = object_at(*read, each.key());
    const auto destination = text_at(object_at(service, "Proxy"), "DestinationServiceID");
    if (text_at(service, "Kind") == "connect-proxy" &&
        messages::folded(destination) == messages::folded(service_id))
      ids.emplace_back(each.key());
    const auto name = text_at(object_at(service, "Proxy"), "DestinationServiceName");
    if (!destination.empty() && messages::folded(name) == messages::folded(service_id))
      instances.push_back(destination);
  }
  if (ids.size() == 1)
    return ids.front();
  std::ranges::sort(ids);
  std::ranges::sort(instances);
  if (ids.empty() && !instances.empty())
    return messages::failure{
        messages::errc::forbidden,
        fmt::format("No sidecar proxy registered for {}: that is a service's name.\n    Use "
                    "-sidecar-for with one of these IDs: {}",
                    service_id, fmt::join(instances, ", "))};
  return messages::failure{
      messages::errc::forbidden,
      ids.empty() ? "No sidecar proxy registered for " + service_id +
                        ", or the token lacks service:read on it"
                  : fmt::format("More than one sidecar proxy registered for {}.\n    Start proxy "
                                "with -proxy-id and one of the following IDs: {}",
                                service_id, fmt::join(ids, ", "))};
}

messages::result<std::string> agent_requests::find_gateway(const std::string& name) {
  const auto read = local_services(*this);
  if (!read)
    return messages::with_detail(read.error(),
                                 "Failed looking up the mesh gateway: " + read.error().detail);
  std::vector<std::string> ids;
  for (const auto& each : *read) {
    const auto service = object_at(*read, each.key());
    if (text_at(service, "Kind") == "mesh-gateway" &&
        (name.empty() || text_at(service, "Service") == name))
      ids.emplace_back(each.key());
  }
  if (ids.size() == 1)
    return ids.front();
  std::ranges::sort(ids);
  const auto what = fmt::format("mesh-gateway{} is registered with this agent",
                                name.empty() ? "" : " named " + name);
  return messages::failure{
      messages::errc::forbidden,
      ids.empty() ? "No " + what + ", or the token lacks service:read on it. -register adds one"
                  : fmt::format("More than one {}.\n    Use -proxy-id with one of these IDs: {}",
                                what, fmt::join(ids, ", "))};
}

messages::result<std::string> agent_requests::report(
    const messages::ConnectionsObserved& observed) {
  std::vector<std::string> rows;
  for (const auto& row : observed.connections())
    rows.push_back(
        fmt::format(R"({{"Source":{},"Destination":{},"Allowed":{},"SourceDatacenter":{}}})",
                    json_quoted(row.source()), json_quoted(row.destination()), row.allowed(),
                    json_quoted(row.source_datacenter())));
  return send("PUT", "/v1/connect/intentions/observed", {},
              fmt::format("[{}]", fmt::join(rows, ",")));
}

messages::result<std::string> agent_requests::register_proxy(const messages::NodeService& proxy) {
  // The catalog refuses a wildcard address; without one, the node's is used.
  const bool is_wildcard = proxy.address() == "0.0.0.0" || proxy.address() == "::";
  return send("PUT", "/v1/agent/service/register", {},
              fmt::format(R"({{"Kind":"connect-proxy","ID":{},"Name":{},"Address":{},"Port":{},)"
                          R"("Proxy":{{"DestinationServiceName":{}}},"Check":{{"CheckID":{},)"
                          R"("Name":"proxy heartbeat","TTL":"30s","Status":"passing"}}}})",
                          json_quoted(proxy.id()), json_quoted(proxy.service()),
                          json_quoted(is_wildcard ? "" : proxy.address()), proxy.port(),
                          json_quoted(proxy.proxy().destination_service_name()),
                          json_quoted(ttl_check_id(proxy.id()))));
}

messages::result<std::string> agent_requests::pass_check(const std::string& proxy_id) {
  return send("PUT", "/v1/agent/check/pass/" + gateway::cli::escape(ttl_check_id(proxy_id), false));
}

messages::result<std::string> agent_requests::deregister(const std::string& proxy_id) {
  return send("PUT", "/v1/agent/service/deregister/" + gateway::cli::escape(proxy_id, false));
}

}  // namespace troupe::agent
