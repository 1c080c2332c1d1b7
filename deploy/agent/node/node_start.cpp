// Starts the actors and listeners that every agent has.
#include <chrono>
#include <filesystem>
#include <utility>

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include "actors/agent/registry/local_registry_actor.hpp"
#include "actors/agent/self/agent_self_actor.hpp"
#include "actors/ca/leaf_keeper_actor.hpp"
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/cluster/snapshots/state_restorer_actor.hpp"
#include "actors/gossip_member/coordinates/coordinate_sender_actor.hpp"
#include "actors/gossip_member/events/event_actor.hpp"
#include "actors/gossip_member/pools/pool_operator_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/own_request.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_changes.hpp"
#include "deploy/agent/config/agent_config_mesh.hpp"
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

result<void> node::parts::start_gossip() {
  auto started =
      gossip_pools::start(*system, *control_thread, config, id,
                          config.data_dir.empty() ? temporary->path() : fs::path(config.data_dir));
  if (!started)
    return started.error();
  gossip = std::move(*started);
  pools =
      supervisor.own(actors::pools::spawn_pool_operator(*system, {.datacenter = config.datacenter,
                                                                  .lan = gossip->lan(),
                                                                  .wan = gossip->wan(),
                                                                  .node = config.node_name,
                                                                  .access = access}));
  return {};
}

result<void> node::parts::start_registry() {
  actors::local_registry_settings settings_of_it;
  settings_of_it.node = catalog_node(config, id);
  settings_of_it.data_dir = config.data_dir;
  settings_of_it.check_update_interval = config.checks.update_interval;
  settings_of_it.awaits_listeners = true;
  settings_of_it.random_seed = actors::random_seed();
  settings_of_it.central_service_config = config.central_service_config;
  settings_of_it.hosted_sidecars = config.hosted_sidecars;
  settings_of_it.hosted_sidecars_from_api = config.hosted_sidecars_from_api;
  settings_of_it.agent_listeners = listener_claims_of(config);
  settings_of_it.sidecar_ports = sidecar_ports_of(config.source);
  settings_of_it.expose_ports = {config.ports.expose_min, config.ports.expose_max};
  actors::probe_settings probes;
  if (config.checks.shows_certificate)
    probes.agent_tls = tls.checks;
  probers = std::make_unique<prober_factory>(*system, threads, cache, config, probes);
  actors::local_registry_needs needs;
  needs.router = own_routers.front();
  needs.rules = check_rules_of(config);
  needs.start_prober = [this](const actors::prober_order& order) { return probers->start(order); };
  needs.unix_now_ns = actors::unix_now_ns;
  needs.cluster_nodes = [pools_of_it = gossip.get()] { return pools_of_it->lan_members(); };
  needs.access = registry_access ? registry_access : access;
  needs.tokens = tokens;
  services = needs.services;
  needs.is_local_address = may_be_local_address;
  needs.is_leaving = [this] { return is_leaving.load(); };
  needs.on_proxies = proxy_reporter(mesh);
  registry = supervisor.own(
      actors::spawn_local_registry(*system, std::move(settings_of_it), std::move(needs)));
  return {};
}

void node::parts::start_events() {
  actors::events::event_needs needs{.node = config.node_name,
                                    .router = routers.front(),
                                    .registry = registry,
                                    .pool = gossip->lan(),
                                    .new_id = random_uuid,
                                    .random_seed = actors::random_seed(),
                                    .access = access};
  if (!config.disable_remote_exec) {
    jobs =
        std::make_unique<actors::remote_exec::remote_executor>(*threads.front(), config.node_name);
    needs.run_job = [to = jobs.get()](std::string payload) { to->run(std::move(payload)); };
  }
  events = supervisor.own(actors::events::spawn_events(*system, std::move(needs)));
}

void node::parts::start_restorer() {
  restorer = supervisor.own(
      actors::snapshots::spawn_state_restorer(*system, {.router = routers.front(),
                                                        .new_id = random_uuid,
                                                        .unix_now_ns = actors::unix_now_ns,
                                                        .data_dir = directory->path(),
                                                        .datacenter = config.datacenter}));
}

void node::parts::start_leaves() {
  actors::leaves::leaf_keeper_needs needs;
  needs.router = own_routers.front();
  needs.random_seed = actors::random_seed();
  needs.access = access;
  if (config.enrollment.wanted)
    needs.own = enrollment_request(config);
  if (config.enrollment.gives_certificates())
    needs.keep = [to = keeper](actors::m::OwnCredentials credentials) {
      caf::anon_send(to, std::move(credentials));
    };
  leaves = supervisor.own(actors::leaves::spawn_leaf_keeper(*system, std::move(needs)));
}

// What this node tells of itself.
result<void> node::parts::start_self() {
  if (config.coordinates_enabled)
    supervisor.own(actors::coordinates::spawn_coordinate_sender(
        *system,
        {.node = config.node_name,
         .lan = gossip->lan(),
         .router = own_routers.front(),
         .pool_members = [pools_of_it = gossip.get()] { return pools_of_it->lan_members(); },
         .random_seed = actors::random_seed()}));
  actors::agent_self_needs needs{self_description(config, id), raft.peer, registry, gossip->lan(),
                                 gossip->wan()};
  if (auto given = give_telemetry(needs); !given)
    return given;
  needs.access = access;
  needs.reloaded = reloaded_self;
  self = supervisor.own(actors::spawn_agent_self(*system, std::move(needs)));
  return {};
}

// What the configuration names is registered before the first request is answered.
result<void> node::parts::register_configured() {
  caf::scoped_actor asking{*system};
  result<void> outcome;
  asking->request(registry, registration_timeout, actors::as_this_node(definitions_of(config)))
      .receive([](const actors::m::Done&) {},
               [&](const caf::error& why) { outcome = actors::from_caf(why); });
  return outcome;
}

// What a reload changes while the agent runs; any thread.
void node::parts::apply(const agent_config& wanted) const {
  const auto& given = wanted.limits;
  snapshots->store(std::make_shared<actors::raft::snapshot_rules>(wanted.raft.snapshots));
  naming->store(std::make_shared<actors::metrics_naming>(
      metrics_naming(config.telemetry, wanted.telemetry.prefix_filter)));
  limits->set(given.mode, given.read_rate, given.write_rate);
  calls->set(given.calls_rate, static_cast<double>(given.calls_burst));
  connections_per_client_max.set(static_cast<int>(given.connections_per_client_max));
  reload_tokens(*tokens, wanted);
  watches->replace(wanted.watches);
}

// To the actors that were given these settings at their start.
void node::parts::publish_reload(const agent_config& in_effect) {
  reloaded_self->store(std::make_shared<messages::AgentSelf>(self_description(in_effect, id)));
  auto for_leader = std::make_shared<actors::reloaded_duties>();
  for_leader->self = catalog_node(in_effect, id);
  if (is_primary())
    for_leader->bootstrap_entries = in_effect.bootstrap_entries;
  reloaded_duties->store(std::move(for_leader));
  // With a DNS listener, invalid settings have already failed the reload.
  if (auto answers = dns_settings_of(in_effect))
    resolvers.publish(*std::move(answers));
  else
    actors::log::warn("agent: DNS over gRPC keeps its settings: {}", answers.error().detail);
}

void node::parts::start_keeper(std::function<messages::result<void>()> on_leave) {
  watches = std::make_unique<actors::watches::watches>(*threads.front());
  apply(config);
  const auto on_reload = [this, leader = duties](const agent_config& wanted) {
    apply(wanted);
    publish_reload(after_reload(config, wanted));
    if (leader)
      caf::anon_send(leader, messages::DutyTick{});
  };
  keeper = supervisor.own(spawn_node_keeper(
      *system, {.config = config,
                .registry = registry,
                .apply = on_reload,
                .load_tls = [this](const agent_config& wanted) { return load_tls(wanted); },
                .keep = [this](const actors::m::OwnCredentials& credentials,
                               const agent_config& current) { keep(credentials, current); },
                .on_leave = std::move(on_leave),
                .access = access}));
}

result<void> node::parts::start_http() {
  auto opened = http_front::open(*system, config,
                                 {&threads,
                                  routers,
                                  registry,
                                  self,
                                  keeper,
                                  cache,
                                  pools,
                                  events,
                                  leaves,
                                  connections_per_client_max,
                                  access,
                                  tokens,
                                  tls.https,
                                  shared,
                                  restorer,
                                  directory->path(),
                                  mesh->load()->configs,
                                  xds,
                                  services,
                                  problem_monitor,
                                  cluster_monitor});
  if (!opened)
    return opened.error();
  http = std::move(*opened);
  watches->begin(http->own_api());
  if (jobs)
    jobs->begin(http->own_calls(tokens));
  return {};
}

result<void> node::parts::start_dns() {
  auto names = dns_front::open(*system, config,
                               {&threads, routers, cache, tokens, tls.dns, &resolvers, access});
  if (!names)
    return names.error();
  dns = std::move(*names);
  messages::RegistryTick opened;  // DNS is the last listener
  opened.set_listeners_opened(true);
  caf::anon_send(registry, std::move(opened));
  return {};
}

}  // namespace troupe::agent
