// Starts the actors that every agent has.
#include <chrono>
#include <filesystem>
#include <utility>

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include "actors/agent/registry/local_registry_actor.hpp"
#include "actors/agent/self/agent_self_actor.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/cluster/snapshots/state_restorer_actor.hpp"
#include "actors/gossip_member/coordinates/coordinate_sender_actor.hpp"
#include "actors/gossip_member/events/event_actor.hpp"
#include "actors/gossip_member/pools/pool_operator_actor.hpp"
#include "actors/mesh/ca/leaf_keeper_actor.hpp"
#include "actors/rpc/consul/unrouted.hpp"
#include "actors/rpc/limits_mode.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_changes.hpp"
#include "deploy/agent/enrollment/enrollment.hpp"
#include "deploy/agent/node/configured_tokens.hpp"
#include "deploy/agent/node/dns_settings.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/own_addresses.hpp"
#include "deploy/agent/node/reload.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
using messages::result;

namespace {

// How long the configuration's own services may take to be taken in; they are local.
constexpr std::chrono::seconds registration_timeout{10};

}  // namespace

result<void> membership::start_gossip() {
  exclusion->store(std::make_shared<messages::exclusion_options>(config.exclusion()));
  auto started = gossip_pools::start(
      host.context.on(*host.control_thread), config,
      config.data_dir.empty() ? data.temporary->path() : fs::path(config.data_dir),
      initial_exclusion());
  if (!started)
    return started.error();
  gossip = std::move(*started);
  host.context.pool = gossip->lan();
  host.context.pool_members = counter();
  pools = actors::pools::start(host.context, gossip->wan());
  return {};
}

result<void> agent_actors::start_registry() {
  actors::local_registry_settings settings_of_it;
  settings_of_it.node = catalog_node(config, data.id);
  // A -dev server restarts to join another cluster.
  settings_of_it.data_dir = may_yield(config) ? data.directory->path().string() : config.data_dir;
  settings_of_it.check_update_interval = config.check_update_interval;
  settings_of_it.awaits_listeners = true;
  settings_of_it.central_service_config = config.enable_central_service_config;
  settings_of_it.hosted_sidecars = config.connect.hosted_sidecars;
  settings_of_it.hosted_sidecars_from_api = config.connect.hosted_sidecars_from_api;
  settings_of_it.agent_listeners = listener_claims_of(config);
  settings_of_it.sidecar_ports =
      actors::port_range{config.ports.sidecar_min_port, config.ports.sidecar_max_port};
  settings_of_it.expose_ports = {config.ports.expose_min_port, config.ports.expose_max_port};
  actors::probe_settings probes;
  if (config.enable_agent_tls_for_checks)
    probes.agent_tls = security.tls.checks;
  probers = std::make_unique<prober_factory>(host.context, host.threads, rpc.cache, config, probes);

  settings_of_it.rules = check_rules_of(config);
  settings_of_it.start_prober = [this](const actors::prober_order& order) {
    return probers->start(order);
  };

  settings_of_it.tokens = security.tokens;
  services = settings_of_it.services;
  settings_of_it.is_local_address = may_be_local_address;
  settings_of_it.is_leaving = [this] { return is_leaving.load(); };
  settings_of_it.check_storable = [seen = view.seen, servers = view.servers,
                                   datacenter =
                                       config.datacenter](const messages::NodeService& service) {
    return actors::consul::check_storable(*seen, *servers, datacenter, service);
  };
  settings_of_it.on_proxies = proxy_reporter(mesh);
  auto context = host.context;
  if (security.registry_access)
    context.access = security.registry_access;
  registry = actors::start_local_registry(context, std::move(settings_of_it));
  return {};
}

void agent_actors::start_events() {
  actors::events::event_settings settings{.registry = registry};
  if (!config.disable_remote_exec) {
    jobs = std::make_unique<actors::remote_exec::remote_executor>(*host.threads.front(),
                                                                  config.node_name);
    settings.run_job = [to = jobs.get()](std::string payload) { to->run(std::move(payload)); };
  }
  events = actors::events::start(host.context, std::move(settings));
}

void agent_actors::start_restorer() {
  actors::link::peer_link_needs link;
  link.own.set_datacenter(config.datacenter);
  link.own_address = config.bind_addr;
  rpc.security.seal_links(link.options);
  const auto upload = [link, seen = view.seen,
                       servers = view.servers](const messages::RestoreArchive& request) {
    return actors::consul::upload_snapshot(*seen, link, *servers, request);
  };
  restorer = actors::snapshots::start_restorer(host.context, {data.directory->path(), upload});
}

void agent_actors::start_leaves() {
  actors::leaves::leaf_keeper_settings settings;
  if (config.enrollment.wanted)
    settings.own = enrollment_request(config);
  if (config.enrollment.gives_certificates())
    settings.keep = [to = keeper](actors::m::OwnCredentials credentials) {
      caf::anon_send(to, std::move(credentials));
    };
  leaves = actors::leaves::start(host.context, std::move(settings));
}

// What this node tells of itself.
result<void> agent_actors::start_self() {
  if (!config.disable_coordinates)
    actors::coordinates::start_sender(host.context);
  actors::agent_self_settings settings{self_description(config, data.id), registry,
                                       members.gossip->wan()};
  if (auto given = give_telemetry(settings); !given)
    return given;
  settings.reloaded = reloaded_self;
  self = actors::start_agent_self(host.context, std::move(settings));
  return {};
}

// What the configuration names is registered before the first request is answered.
result<void> agent_actors::register_configured() {
  caf::scoped_actor asking{*host.system};
  result<void> outcome;
  asking->request(registry, registration_timeout, actors::as_this_node(definitions_of(config)))
      .receive([](const actors::m::Done&) {},
               [&](const caf::error& why) { outcome = actors::from_caf(why); });
  return outcome;
}

// What a reload changes while the agent runs; any thread.
void agent_actors::apply(const agent_config& wanted) const {
  const auto& given = wanted.limits;
  server.apply(wanted);
  naming->store(std::make_shared<actors::metrics_naming>(
      metrics_naming(config.telemetry, wanted.telemetry.prefix_filter)));
  const auto& rates = given.request_limits;
  using mode = actors::limits_mode;
  rpc.limits->set(rates.mode == "enforcing"    ? mode::enforcing
                  : rates.mode == "permissive" ? mode::permissive
                                               : mode::disabled,
                  rates.read_rate, rates.write_rate);
  rpc.calls->set(given.rpc_rate, static_cast<double>(given.rpc_max_burst));
  connections_per_client_max.set(static_cast<int>(given.http_max_conns_per_client));
  host.set_cache_budget(wanted);
  reload_tokens(*security.tokens, wanted);
  watches->replace(wanted.watches);
}

// To the actors that were given these settings at their start.
void agent_actors::publish_reload(const agent_config& in_effect,
                                  const actors::leader_duties_actor& leader) {
  reloaded_self->store(std::make_shared<messages::AgentSelf>(self_description(in_effect, data.id)));
  actors::reloaded_duties for_leader{catalog_node(in_effect, data.id), {}};
  if (data.is_primary())
    for_leader.bootstrap_entries = in_effect.bootstrap_entries;
  if (leader)
    caf::anon_send(leader, std::move(for_leader));
  // With a DNS listener, invalid settings have already failed the reload.
  if (auto answers = dns_settings_of(in_effect))
    resolvers.publish(*std::move(answers));
  else
    actors::log::warn("agent: DNS over gRPC keeps its settings: {}", answers.error().detail);
}

void agent_actors::start_keeper(std::function<messages::result<void>()> on_leave) {
  watches = std::make_unique<actors::watches::watches>(host.context);
  apply(config);
  const auto on_reload = [this, leader = server.duties,
                          excluder = server.excluder](const agent_config& wanted) {
    apply(wanted);
    publish_reload(after_reload(config, wanted), leader);
    members.reload_exclusion(wanted, excluder);
  };
  keeper = start_node_keeper(
      host.context,
      {.config = config,
       .registry = registry,
       .apply = on_reload,
       .load_tls = [this](const agent_config& wanted) { return security.load_tls(wanted); },
       .keep = [this](const actors::m::OwnCredentials& credentials,
                      const agent_config& current) { security.keep(credentials, current); },
       .on_leave = std::move(on_leave)});
}

void agent_actors::release() {
  release_sidecar_hosts();
  watches.reset();
  jobs.reset();
  probers.reset();
  external_probers.reset();
  statistics.clear();
}

}  // namespace troupe::agent
