#include <algorithm>

#include "gateway/http/agent/agent.hpp"
#include "gateway/http/ignored_keys.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/json/json_scanner.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

// Registrations are also taken with service_id for ServiceID.
constexpr m::json_read_options as_sent_to_agents{.snake_case = true};

// Another agent than this one is named by its node, and its datacenter.
template <class Request>
void name_agent(const api_request& http, Request& request) {
  const auto node = http.value("node");
  *request.mutable_context() = node.empty() ? caller_of(http) : context_of(http);
  request.set_node(std::string(node));
}

result<m::SetMaintenance> parse_maintenance(const api_request& http) {
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  if (!http.has("enable"))
    return failure{errc::bad_request, "Missing value for enable"};
  const auto enable = parse_bool(http.value("enable"));
  if (!enable)
    return failure{errc::bad_request,
                   "Invalid value for enable: " + m::go_quote(http.value("enable"))};
  m::SetMaintenance request;
  name_agent(http, request);
  request.set_enable(*enable);
  request.set_reason(std::string(http.value("reason")));
  return request;
}

result<m::UpdateTtlCheck> parse_report(const api_request& http, std::string_view status) {
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  m::UpdateTtlCheck report;
  *report.mutable_context() = caller_of(http);
  report.set_check_id(std::string(http.path_tail()));
  report.set_status(std::string(status));
  report.set_output(std::string(http.value("note")));
  return report;
}

// The decoder reads null as "", but a client that sends it most likely means to remove the key.
result<void> refuse_null_meta(std::string_view body,
                              const google::protobuf::Map<std::string, std::string>& decoded) {
  if (std::none_of(decoded.begin(), decoded.end(),
                   [](const auto& pair) { return pair.second.empty(); }))
    return {};
  const auto value = m::json::scan_value(body);
  const auto tree = m::hcl::parse_json(value ? *value : body);
  if (!tree)
    return failure{errc::bad_request, "Request decode failed: " + tree.error().detail};
  for (const auto& [field, pairs] : tree->members) {
    if (const auto name = m::folded(field); name != "setmeta" && name != "set_meta")
      continue;
    for (const auto& [key, what] : pairs.members) {
      if (what.is == m::hcl::kind::null)
        return failure{errc::bad_request, "SetMeta: " + m::go_quote(key) +
                                              " is null; to remove a key, use RemoveMeta"};
    }
  }
  return {};
}

// Not in the registry, where an upgrade would change the services that are already registered.
void fill_upstream_types(m::ServiceDefinition& service) {
  for (int i = 0; i < service.proxy().upstreams_size(); ++i) {
    if (service.proxy().upstreams(i).destination_type().empty())
      service.mutable_proxy()->mutable_upstreams(i)->set_destination_type("service");
  }
  if (service.connect().has_sidecar_service())
    fill_upstream_types(*service.mutable_connect()->mutable_sidecar_service());
}

}  // namespace

result<m::RegisterService> agent_service_register::parse(api_request& http) {
  m::RegisterService request;
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  if (auto bad = decode_body_and_warn(http, *request.mutable_service(), as_sent_to_agents); !bad)
    return bad.error();
  fill_upstream_types(*request.mutable_service());
  *request.mutable_context() = caller_of(http);
  const auto replace = parse_switch(http, "replace-existing-checks");
  if (!replace)
    return replace.error();
  request.set_replace_existing_checks(*replace);
  return request;
}

result<m::RegisterService> agent_service_update::parse(api_request& http) {
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  // Other endpoints reach another agent this way; ignoring it would change the wrong instance.
  if (http.has("node"))
    return failure{errc::bad_request,
                   "The node parameter is not supported: send the update to the service's agent"};
  auto id = required_tail(http, "Missing service ID");
  if (!id)
    return id.error();
  m::RegisterService request;
  if (auto bad = decode_body(http, *request.mutable_update(), as_sent_to_agents); !bad)
    return bad.error();
  if (auto bad = refuse_null_meta(http.body, request.update().set_meta()); !bad)
    return bad.error();
  *request.mutable_context() = caller_of(http);
  request.mutable_service()->set_id(*std::move(id));
  return request;
}

result<m::DeregisterService> agent_service_deregister::parse(api_request& http) {
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  m::DeregisterService request;
  name_agent(http, request);
  request.set_service_id(std::string(http.path_tail()));
  return request;
}

result<m::SetMaintenance> agent_service_maintenance::parse(api_request& http) {
  if (http.path_tail().empty())
    return failure{errc::bad_request, "Missing service ID"};
  auto request = parse_maintenance(http);
  if (request)
    request->set_service_id(std::string(http.path_tail()));
  return request;
}

result<m::SetMaintenance> agent_maintenance::parse(api_request& http) {
  return parse_maintenance(http);
}

result<m::RegisterCheck> agent_check_register::parse(api_request& http) {
  m::RegisterCheck request;
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  if (auto bad = decode_body(http, *request.mutable_check(), as_sent_to_agents); !bad)
    return bad.error();
  *request.mutable_context() = caller_of(http);
  return request;
}

result<m::DeregisterCheck> agent_check_deregister::parse(api_request& http) {
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  m::DeregisterCheck request;
  *request.mutable_context() = caller_of(http);
  request.set_check_id(std::string(http.path_tail()));
  return request;
}

result<m::UpdateTtlCheck> agent_check_pass::parse(api_request& http) {
  return parse_report(http, "passing");
}

result<m::UpdateTtlCheck> agent_check_warn::parse(api_request& http) {
  return parse_report(http, "warning");
}

result<m::UpdateTtlCheck> agent_check_fail::parse(api_request& http) {
  return parse_report(http, "critical");
}

result<m::UpdateTtlCheck> agent_check_update::parse(api_request& http) {
  m::TtlUpdateBody body;
  if (auto bad = decode_body(http, body); !bad)
    return bad.error();
  auto report = parse_report(http, body.status());
  if (report)
    report->set_output(std::move(*body.mutable_output()));
  return report;
}

}  // namespace troupe::gateway
