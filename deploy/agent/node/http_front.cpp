#include "deploy/agent/node/http_front.hpp"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include <caf/send.hpp>
#include <fmt/format.h>

#include "deploy/agent/config/agent_config_ui.hpp"
#include "deploy/agent/logging/audit_sinks.hpp"
#include "deploy/agent/node/own_addresses.hpp"
#include "gateway/http/audit/auditor.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/own_request.hpp"
#include "gateway/http/server/server.hpp"
#include "messages/version.hpp"

namespace troupe::agent {

namespace {

gateway::gateway_options gateway_options_of(const agent_config& config) {
  gateway::gateway_options options;
  options.node_name = config.node_name;
  options.datacenter = config.datacenter;
  options.dns_domain = config.domain;
  options.revision = fmt::format("troupe-{}", messages::troupe_version);
  options.pretty = config.dev;
  options.response_headers.assign(config.http_config.response_headers.begin(),
                                  config.http_config.response_headers.end());
  options.block_endpoints = config.http_config.block_endpoints;
  options.allow_write_from = config.http_config.allow_write_http_from;
  options.use_cache = config.http_config.use_cache;
  options.uses_wan_addresses = config.translate_wan_addrs;
  options.profiles_enabled = config.enable_debug;
  options.coordinates_enabled = !config.disable_coordinates;
  options.ui_enabled = config.ui_config.enabled || !config.ui_config.dir.empty();
  options.primary_datacenter = config.primary_datacenter;
  options.ui_content_path = config.ui_config.content_path;
  options.ui_dir = config.ui_config.dir;
  options.metrics =
      std::make_shared<gateway::ui_metrics>(read_ui_metrics(config.source.ui_config()).valid);
  options.acl_enabled = config.acl.enabled;
  options.acl_default_policy = config.acl.enabled ? config.acl.default_policy : "allow";
  options.default_intention_policy = config.default_intention_policy;
  options.connect_enabled = config.connect.enabled;
  options.peering_enabled = config.peering.enabled;
  options.acl_down_policy = config.acl.down_policy;
  options.validates_keys = !config.disable_kv_key_validation;
  options.filters_unprintable_paths = !config.disable_http_unprintable_char_filter;
  options.kv_value_bytes_max = config.limits.kv_max_value_size;
  options.txn_bytes_max = config.limits.txn_max_req_len;
  options.default_query_time = config.default_query_time;
  options.max_query_time = config.max_query_time;
  options.discovery_max_stale = config.discovery_max_stale;
  return options;
}

gateway::connection_options connection_options_of(const agent_config& config) {
  const auto seconds = [](duration value) {
    return std::max(std::chrono::ceil<std::chrono::seconds>(value), std::chrono::seconds{1});
  };
  gateway::connection_options options;
  options.header_bytes_max = config.http_config.max_header_bytes;
  options.header_timeout = seconds(config.http_config.read_header_timeout);
  options.idle_timeout = seconds(config.http_config.idle_timeout);
  options.body_timeout = seconds(config.http_config.read_timeout);
  options.answer_timeout = seconds(config.http_config.write_timeout);
  return options;
}

gateway::accessor_lookup accessor_lookup_of(const gateway::spawned_gateway& spawned) {
  // The lane keeps the gateway alive.
  return [&resolver = dynamic_cast<gateway::gateway&>(*spawned.entry)](
             const std::string& secret, std::function<void(gateway::audited_caller)> done) {
    const auto& rules = resolver.own_node().access;
    if (!rules)
      return done({});
    messages::RequestContext asked;
    asked.set_token(secret);
    // The status routes must not wait for a leader at a server whose state is incomplete.
    if (secret.empty() && !rules->wants_to_be_told() && !rules->find(asked))
      return done({});
    resolver.when_known(asked, [&rules, asked, done = std::move(done)] {
      const auto caller = rules->find(asked);
      done(caller ? gateway::audited_caller{(*caller)->accessor, (*caller)->person}
                  : gateway::audited_caller());
    });
  };
}

}  // namespace

struct http_front::parts {
  audit_sinks audit;  // outlives the server's connections
  std::vector<gateway::spawned_gateway> gateways;
  std::unique_ptr<gateway::http_server> server;

  messages::result<void> listen(const agent_config& config, const actors::net::current_tls& tls) {
    const auto open = [this](const std::string& address, std::int32_t port,
                             actors::net::stream_maker make) -> messages::result<void> {
      auto listening =
          server->listen_tcp(address, static_cast<std::uint16_t>(port), std::move(make));
      return listening ? messages::result<void>() : listening.error();
    };
    const auto& sockets = config.unix_sockets;
    const gateway::socket_file_rights rights{sockets.user, sockets.group, sockets.mode};
    for (const auto& address : config.addresses.http) {
      if (config.ports.http < 0)
        break;
      auto done = address.starts_with("unix://")
                      ? server->listen_unix(address, rights)
                      : open(address, config.ports.http, actors::net::make_plain_stream);
      if (!done)
        return done;
    }
    add_ipv6_loopback(config, "http", [&](const std::string& address) {
      return open(address, config.ports.http, actors::net::make_plain_stream);
    });
    if (config.ports.https <= 0 || (tls->load() == nullptr && !config.enrollment.wanted))
      return {};
    const auto open_https = [&](const std::string& address) {
      return open(address, config.ports.https, actors::net::accept_tls(tls));
    };
    for (const auto& address : config.addresses.https) {
      if (auto done = open_https(address); !done)
        return done;
    }
    add_ipv6_loopback(config, "https", open_https);
    return {};
  }
};

http_front::http_front(std::unique_ptr<parts> made) : parts_(std::move(made)) {}

http_front::~http_front() {
  close();
}

messages::result<std::unique_ptr<http_front>> http_front::open(const actors::node_context& node,
                                                               const agent_config& config,
                                                               http_front_needs needs) {
  auto made = std::make_unique<parts>();
  for (const auto& [name, file] : config.audit_sinks) {
    if (const auto opened = made->audit.open(name, file); !opened)
      return opened.error();
  }
  std::vector<gateway::server_lane> lanes;
  for (std::size_t i = 0; i < needs.threads->size(); ++i) {
    auto& thread = *(*needs.threads)[i];
    auto settings = gateway_options_of(config);
    settings.data_dir = needs.data_dir;
    settings.tokens = needs.tokens;
    auto context = node.on(thread);
    context.router = needs.routers[i];
    needs.targets.shared = needs.shared.empty() ? nullptr : needs.shared[i];
    made->gateways.push_back(
        spawn_gateway(context, std::move(settings), needs.targets, static_cast<std::uint8_t>(i)));
    lanes.push_back({&thread, made->gateways.back().entry});
    if (!config.audit_sinks.empty())
      lanes.back().audit = std::make_shared<gateway::auditor>(
          config.node_name, accessor_lookup_of(made->gateways.back()),
          [&sinks = made->audit](const std::string& line) { sinks.write(line); });
  }
  auto options = connection_options_of(config);
  options.unfetched_bytes_max = needs.unread_response_bytes;
  options.connections_per_client_max = needs.connections_per_client_max;
  made->server = std::make_unique<gateway::http_server>(lanes, options);
  std::unique_ptr<http_front> front(new http_front(std::move(made)));
  if (auto listening = front->parts_->listen(config, needs.tls); !listening)
    return listening.error();
  return front;
}

actors::watches::ask_function http_front::own_api() const {
  return [entry = parts_->gateways.front().entry](
             const std::string& target, const std::string& token,
             std::function<void(actors::watches::watch_answer)> done) {
    return gateway::ask_own_api(
        entry, target, token, "watch", [done = std::move(done)](gateway::api_response response) {
          const auto index = response.header_value("X-Consul-Index").value_or("0");
          done({response.status, std::strtoull(index.c_str(), nullptr, 10),
                std::move(response.body)});
        });
  };
}

actors::remote_exec::call_function http_front::own_calls(
    std::shared_ptr<actors::agent_tokens> tokens) const {
  return [entry = parts_->gateways.front().entry, tokens = std::move(tokens)](
             const actors::remote_exec::api_call& call,
             std::function<void(actors::remote_exec::api_reply)> done) {
    constexpr auto asker = "exec";
    const auto token = tokens->get(actors::agent_token::agent);
    const auto take = [done = std::move(done)](gateway::api_response response) {
      done({response.status, std::move(response.body)});
    };
    return call.body ? gateway::tell_own_api(entry, call.target, *call.body, token, asker, take)
                     : gateway::ask_own_api(entry, call.target, token, asker, take);
  };
}

void http_front::stop_listening() {
  parts_->server->stop_listening();
}

void http_front::close() {
  parts_->server->stop();
  for (auto& each : parts_->gateways) {
    if (each.handle)
      caf::anon_send_exit(each.handle, caf::exit_reason::user_shutdown);
    each = {};
  }
}

}  // namespace troupe::agent
