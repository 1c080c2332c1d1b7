// The proxy itself, as its agent sees it.
#include <fmt/format.h>

#include "actors/mesh/mesh_proxy/settings_core.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/troubleshoot/agent_checks.hpp"
#include "gateway/cli/troubleshoot/peer_checks.hpp"
#include "gateway/cli/troubleshoot/sidecar_trial.hpp"
#include "gateway/xds/resources/tls_report.hpp"
#include "messages/ca/parts.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/central_config.hpp"

namespace troupe::gateway::cli {

namespace {

void report_unused_settings(const messages::ProxyConfig& config, std::vector<std::string> warnings,
                            diagnosis& to) {
  // A proxy also warns of its upstreams' problems, which have their own checks.
  const auto drop = [&warnings](const std::string& problem) {
    if (!problem.empty())
      std::erase_if(warnings,
                    [&](const auto& each) { return each.find(problem) != std::string::npos; });
  };
  for (const auto& upstream : config.upstreams()) {
    drop(upstream.problem());
    for (const auto& [id, target] : upstream.targets())
      drop(target.problem());
  }
  for (const auto& warning : warnings) {
    if (warning.starts_with(xds::no_handshake))
      to.fail("Connections fail: " + excerpt(warning),
              "Correct the TLS versions or cipher suites in the config entry.");
    else
      to.fail("A setting has no effect: " + excerpt(warning),
              "Correct or remove it, in the registration or in the config entry that supplies it.");
  }
  if (warnings.empty())
    to.pass("Every setting has an effect");
}

void check_stream(const messages::ProxyConfig& config, const boost::json::object& stream,
                  diagnosis& to) {
  to.pass(fmt::format("{} is connected to the agent since {}", excerpt(text_at(stream, "Client")),
                      text_at(stream, "ConnectedAt")));
  const auto problem = text_at(stream, "Problem");
  if (!problem.empty())
    to.fail("The proxy gets no update: " + excerpt(problem),
            "Correct what it names. The agent's log has more.");
  const auto rejections = objects_in(stream, "Rejections");
  for (const auto& each : rejections)
    to.fail(fmt::format("Envoy rejected the {} update: {}", text_at(each, "Type"),
                        excerpt(text_at(each, "Message"))),
            rejection_remedy);
  if (bool_at(stream, "InSync"))
    to.pass("It has accepted its whole configuration");
  else if (problem.empty() && rejections.empty())
    to.fail("It has not acknowledged the latest update",
            "Run this again. If that lasts, see Envoy's log.");
  report_unused_settings(config, strings_in(stream, "Warnings"), to);
}

void check_built_in_settings(const messages::ProxyConfig& config, diagnosis& to) {
  const auto& fields = config.service().proxy().config().fields();
  const auto hosted = fields.find("hosted");
  const auto settings = actors::mesh_proxy::read_settings(
      config, hosted != fields.end() && hosted->second.bool_value(),
      config.runs_transparent() ||
          (config.inspected() != "running" && config.service().proxy().mode() == "transparent"));
  const auto report_refusal = [&to](const std::string& listener, const std::string& why) {
    if (!why.empty())
      to.fail(fmt::format("The built-in proxy keeps {} closed: {}", listener, why),
              "Correct that setting. If it is an L7 rule or an extension, run Envoy.");
  };
  report_refusal("its public listener", settings.inbound.refusal);
  for (const auto& upstream : settings.upstreams)
    report_refusal("the listener of upstream " + upstream.name, upstream.refusal);
  report_unused_settings(config, settings.warnings, to);
}

// A proxy without a stream is the built-in one, or an Envoy that has lost it, or does not run.
void check_without_stream(const messages::ProxyConfig& config, bool may_dial, diagnosis& to) {
  const auto& service = config.service();
  const bool is_mesh_gateway = service.kind() == "mesh-gateway";
  const std::string stream_remedy =
      "Envoy's log says why it has no stream: its token must exist and have service:write on " +
      (is_mesh_gateway ? service.service() : config.leaf().service()) +
      ", and it must reach the agent's gRPC listener.";
  if (service.kind() != "connect-proxy" && !is_mesh_gateway)
    return to.fail(
        "No Envoy is connected to the agent as this gateway",
        "Start it with `connect envoy -proxy-id=" + service.id() + "`. " + stream_remedy);
  if (!may_dial) {
    to.note(
        "It has no xDS stream, so it is checked as a built-in proxy. If it is Envoy, it is down or "
        "gets no updates");
    return check_built_in_settings(config, to);
  }
  const auto binds = actors::mesh_proxy::read_settings(config, false).inbound.binds;
  if (binds.empty()) {
    to.skip("Whether the proxy runs: it has no xDS stream and no public port",
            "If it is Envoy, add -envoy-admin-endpoint.");
    return check_built_in_settings(config, to);
  }
  const auto bind = binds.begin();
  const auto reachable = [](const std::string& host) {
    return !host.empty() && host != "0.0.0.0" && host != "::";
  };
  auto host = reachable(bind->host) ? bind->host : service.address();
  if (!reachable(host))
    host = "127.0.0.1";
  messages::ProxyTarget own;
  own.set_spiffe_id(config.leaf().service_uri());
  const auto trial = try_sidecar(host, bind->port, config, own);
  const auto place = messages::host_port(host, bind->port);
  // A mesh gateway has no certificate by which to tell what it is.
  if (is_mesh_gateway && trial.fault != sidecar_fault::unreachable) {
    to.note("It listens on " + place +
            " without an xDS stream. That is right for the built-in proxy; Envoy gets no updates");
    return check_built_in_settings(config, to);
  }
  if (trial.is_envoy)
    return to.fail("Envoy listens on " + place + " but has no xDS stream, so it gets no updates",
                   stream_remedy);
  if (trial.fault == sidecar_fault::unreachable)
    to.fail(fmt::format("No proxy runs: there is no xDS stream, and no listener on {} ({})", place,
                        trial.detail),
            "Start `connect proxy` or `connect envoy` with -proxy-id=" + service.id() + ". " +
                stream_remedy);
  else if (trial.fault == sidecar_fault::no_tls)
    to.fail(fmt::format("The listener on {} does not speak TLS ({})", place, trial.detail),
            "Another program has the sidecar's port. Stop it, or register another port.");
  else if (trial.fault != sidecar_fault::none)
    to.fail(fmt::format("The certificate that {} presents {}", place, trial.detail),
            "Check that this is the service's own proxy, and its log for errors of its token.");
  else
    to.pass("The built-in proxy listens on " + place);
  if (trial.fault == sidecar_fault::none ||
      !actors::mesh_proxy::read_settings(config, false).inbound.refusal.empty())
    check_built_in_settings(config, to);
}

// The agent has this check only while there is a problem.
void check_ports(const api_client& client, const std::string& id, diagnosis& to) {
  const auto answer =
      client.quiet().expect<json_object>("GET", "/v1/agent/checks", {{"filter", "Type == proxy"}});
  if (!answer)
    return to.skip("Port conflicts: " + excerpt(answer.error().detail), "Run this again.");
  const auto problem = text_at(object_at(answer->value, "_proxy:" + id), "Notes");
  if (!problem.empty())
    to.fail(
        "The agent marks the proxy critical: " + excerpt(problem),
        "Correct what it names. For an invalid token or a port that is taken, register it again "
        "with another.");
}

void check_origin(const messages::ProxyConfig& config, diagnosis& to) {
  if (config.inspected() == "running")
    return to.pass("These checks use the running proxy's configuration and permissions");
  if (config.inspected() == "disconnected")
    to.fail("It has stopped fetching its configuration from the agent",
            "Start it. If it runs, its log says why: its token may be invalid.");
  else if (config.inspected() == "hidden")
    to.skip("The running proxy's configuration and permissions",
            "Use the proxy's token, or one that may also read all services and nodes, and for a "
            "gateway the mesh.");
  else if (config.inspected() == "absent" && messages::is_hosted(config.service()))
    to.fail("The hosted sidecar has not received its first configuration",
            "The agent's log says why. If its token is invalid, register the service again with a "
            "valid token.");
  else if (config.inspected() == "absent")
    to.fail("It has not fetched its configuration from this agent",
            "Start it. If it runs, check its token and the agent's address.");
  to.note("These checks use a configuration computed with your token, not the proxy's");
}

void check_leaf(const messages::ProxyConfig& config, diagnosis& to) {
  namespace certificates = messages::certificates;
  if (config.leaf().cert_pem().empty())  // a terminating gateway presents those of its services
    return;
  const auto trial = verify_own_leaf(config);
  if (trial.fault == sidecar_fault::none)
    to.pass("Its certificate is valid until " +
            certificates::utc_text(config.leaf().valid_before() / certificates::ns_a_second));
  else
    to.fail(
        "Its certificate " + trial.detail,
        "Check the clocks of this host and the servers, and the agent's log for errors of the CA.");
}

messages::result<messages::ProxyConfig> config_without_keys(
    const messages::result<http_answer>& answer) {
  if (!answer)
    return answer.error();
  if (answer->status != 200)
    return messages::failure{answer->status == 403   ? messages::errc::forbidden
                             : answer->status == 404 ? messages::errc::not_found
                                                     : messages::errc::failed,
                             excerpt(answer->body)};
  messages::ProxyConfig config;
  if (const auto read = messages::from_json(answer->body, config, {.ignore_unknown = true}); !read)
    return read.error();
  if (!config.has_service())
    return messages::failure{messages::errc::io, "the response is not a proxy configuration"};
  config.mutable_leaf()->clear_private_key_pem();
  config.clear_api_gateway();
  for (auto& each : *config.mutable_terminated())
    each.clear_leaf();
  return config;
}

}  // namespace

messages::result<messages::ProxyConfig> read_proxy_config(const api_client& client,
                                                          const std::string& proxy_id) {
  return config_without_keys(client.request("GET",
                                            "/v1/agent/connect/proxy/" + escape(proxy_id, false),
                                            {{"wait", "10s"}, {"inspect", "true"}}));
}

messages::result<messages::ProxyConfig> compute_proxy_config(const api_client& client,
                                                             const std::string& node,
                                                             const std::string& proxy_id) {
  const auto answer = client.expect<json_object>(
      "GET", "/v1/catalog/node-services/" + escape(node, false), {{"merge-central-config", ""}});
  if (!answer)
    return answer.error();
  for (const auto& record : objects_in(answer->value, "Services")) {
    if (text_at(record, "ID") != proxy_id)
      continue;
    if (text_at(record, "Kind") != "connect-proxy")
      return messages::failure{messages::errc::bad_request,
                               "it is on another node, and is not a sidecar"};
    return config_without_keys(client.request("POST", "/v1/agent/connect/proxy", {{"wait", "10s"}},
                                              boost::json::serialize(record)));
  }
  return messages::failure{messages::errc::not_found, "it is not in the catalog, or ACLs hide it"};
}

void check_proxy(const api_client& client, const messages::ProxyConfig& config, diagnosis& to) {
  const auto& id = config.service().id();
  check_ports(client, id, to);
  if (messages::is_hosted(config.service()) && config.inspected() == "disconnected")
    return to.fail("The hosted sidecar is refused its configuration",
                   "Register the service again with a valid token.");
  check_origin(config, to);
  // An agent without a gRPC listener may not have the route.
  const auto answer =
      client.expect<object_list>("GET", "/v1/agent/connect/xds", {{"proxy", id}}, {}, {200, 404});
  const auto streams = answer ? answer->value : object_list();
  if (!answer)
    to.skip("The proxy's xDS stream: " + excerpt(answer.error().detail),
            "Use a token with service:read on the proxy and its service.");
  else if (streams.empty())
    check_without_stream(config, !client.runs_in_agent(), to);
  for (const auto& stream : streams)
    check_stream(config, stream, to);
  check_leaf(config, to);
  check_intention_peers(client, config, to);
  for (const auto& each : config.terminated()) {
    if (!each.problem().empty())
      to.fail(fmt::format("The gateway does not serve {}: {}", each.link().name(), each.problem()),
              "Correct what it names, in the terminating-gateway config entry or the token.");
  }
}

}  // namespace troupe::gateway::cli
