#include "deploy/agent/node/node.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include <caf/send.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/rpc/results/cache_budget.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/logging/log_lines.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "storage/data_dir/disk_reserve.hpp"
#include "storage/lmdb/address_space.hpp"

namespace troupe::agent {

using messages::result;

namespace {

caf::actor_system_config& actor_settings(caf::actor_system_config& settings, std::size_t threads) {
  // The stealing policy lets timers wait for seconds under load.
  settings.set("scheduler.policy", caf::atom("sharing"));
  settings.set("scheduler.max-threads",
               storage::threads_within(storage::address_space_limit(), threads));
  settings.set("scheduler.max-throughput", std::size_t{50});
  return settings;
}

// A refused leave changes nothing: the agent keeps running.
std::function<result<void>()> with_quorum_check(std::optional<raft_departure> departure,
                                                std::function<result<void>()> leave) {
  if (!departure)
    return leave;
  return [departure = *std::move(departure), leave = std::move(leave)] {
    const auto checked = departure.check_leave();
    return checked ? leave() : checked;
  };
}

}  // namespace

void actor_host::start(const agent_config& config) {
  plan = plan_resources(read_host_resources(), config.server,
                        static_cast<std::size_t>(config.performance.io_threads));
  set_cache_budget(config);
  system = std::make_unique<caf::actor_system>(actor_settings(settings, plan.scheduler_threads));
  for (std::size_t i = 0; i < plan.io_threads; ++i) {
    threads.emplace_back(std::make_unique<actors::io_thread>(*system, plan.workers))->start();
    handlers.push_back(std::make_shared<actors::router::handler_table>());
  }
  control_thread = std::make_unique<actors::io_thread>(*system);
  control_thread->start("control");
}

void actor_host::set_cache_budget(const agent_config& config) const {
  const auto given = static_cast<std::size_t>(config.limits.cache_size_mb) << 20U;
  actors::process_cache_budget.set_limit(given > 0 ? given : plan.cache_bytes);
}

void actor_host::join() {
  handlers.clear();
  system->await_all_actors_done();
  for (auto& each : threads)
    each->stop();
  control_thread->stop();
}

void actor_host::release() {
  control_thread.reset();
  threads.clear();
  system.reset();
}

// Outside first: no new requests, then nobody who asks, then those who are asked.
node::parts::~parts() {
  if (!host.system)
    return;
  members.announce_stop();
  host.ends->ring();
  storage::process_disk_reserve().close();
  api.stop();
  local.mesh->store(nullptr);
  host.supervisor.stop();
  if (members.gossip)
    members.gossip->end();
  static_cast<agent_handles&>(local) = {};
  static_cast<rpc_handles&>(rpc) = {};
  static_cast<server_handles&>(server) = {};
  members.pools = nullptr;
  host.context.release_actors();
  host.join();
  local.release();
  server.raft_threads.reset();
  members.gossip.reset();
  host.release();
}

void node::parts::fill_context() {
  auto& context = host.context;
  context.system = host.system.get();
  context.thread = host.threads.front().get();
  context.timer_thread = config.server ? host.control_thread.get() : context.thread;
  context.datacenter = config.datacenter;
  context.name = config.node_name;
  context.id = data.id;
  context.hold_timeout = config.performance.rpc_hold_timeout;
  context.new_id = random_uuid;
  context.facts = view.facts;
  context.seen = view.seen;
  context.access = security.access;
  context.find_server = view.raft_peer_finder();
  context.owner = &host.supervisor;
  context.handlers = &host.handlers;
  if (!config.server)
    return;
  context.state = &data.storage.machine->state();
  context.leads = &view.leads;
  context.watchers = &server.watchers;
  context.catalog_followers = &server.catalog_followers;
}

result<void> node::parts::start(callbacks tell) {
  if (auto opened = data.open_data(security); !opened)
    return opened;
  if (auto loaded = security.load_tls(config); !loaded)
    return loaded;
  if (auto ruled = security.start_access(); !ruled)
    return ruled;
  // A server's first gossip tags come from its state, which a crash has set back to a snapshot.
  if (auto replayed = config.server ? actors::raft::replay_committed(data.storage) : result<void>();
      !replayed)
    return replayed;
  host.start(config);
  fill_context();
  api.open_grpc();
  if (auto started = members.start_gossip(); !started)
    return started;
  if (auto started = config.server ? server.start() : result<void>(); !started)
    return started;
  rpc.start_routers();
  if (auto started = rpc.start_links(); !started)
    return started;
  members.start_observer(rpc.own_routers.front());
  rpc.start_federator();
  if (config.server)
    server.start_replicators();
  rpc.start_cache();
  if (auto started = local.start_registry(); !started)
    return started;
  local.start_external_checker();
  local.start_events();
  if (auto started = local.start_self(); !started)
    return started;
  if (config.server)
    server.start_leader_duties();
  local.start_keeper(with_quorum_check(server.departure(), std::move(tell.on_leave)));
  local.start_leaves();
  local.start_mesh();
  if (auto registered = local.register_configured(); !registered)
    return registered;
  members.record_servers();
  local.start_restorer();
  api.start_grpc();
  local.start_problem_monitor();
  local.start_dns_token_fetcher();
  local.start_cluster_monitor(tell.on_give_up);
  if (auto opened = api.start_http(); !opened)
    return opened;
  if (auto opened = api.start_dns(); !opened)
    return opened;
  if (!data.yielded_to.empty()) {
    auto join = actors::as_this_node<messages::JoinPool>();
    join.add_addresses(data.yielded_to);
    caf::anon_send(members.gossip->lan(), std::move(join));
  }
  members.gossip->join(config, tell.on_joined,
                       [give_up = std::move(tell.on_give_up)](const std::string& why) {
                         actors::log::error("{}", why);
                         give_up();
                       });
  return {};
}

result<std::unique_ptr<node>> node::start(agent_config config, callbacks tell) {
  auto made = std::make_unique<parts>(std::move(config));
  if (auto started = made->start(std::move(tell)); !started)
    return started.error();
  return std::unique_ptr<node>(new node(std::move(made)));
}

node::node(std::unique_ptr<parts> made) : parts_(std::move(made)) {}

node::~node() = default;

void node::reload(std::function<void(const result<void>&)> done) {
  actors::spawn_task(parts_->host.context, [keeper = parts_->local.keeper, done = std::move(done)](
                                               actors::actor_of<caf::actor>* self) {
    self->request(keeper, caf::infinite, actors::as_this_node<actors::m::ReloadRequest>())
        .then([done](const actors::m::Reloaded&) { done({}); },
              [done](const caf::error& why) { done(actors::from_caf(why)); });
  });
}

void node::stop_listening() {
  parts_->api.stop_listening();
}

void node::log_metrics() const {
  const auto report =
      actors::to_report(actors::process_metrics().last_interval(), *parts_->local.naming->load());
  for (const auto& line : actors::to_lines(report))
    log_as_asked(line);
}

const std::string& node::id() const {
  return parts_->data.id;
}

const agent_config& node::config() const {
  return parts_->config;
}

bool node::gossip_is_encrypted() const {
  return parts_->members.gossip->are_encrypted();
}

}  // namespace troupe::agent
