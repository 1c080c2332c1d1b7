#include "deploy/agent/node/node.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include <caf/send.hpp>

#include "actors/runtime/hold_timeout.hpp"
#include "actors/runtime/own_request.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/logging/log_lines.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "storage/data_dir/disk_reserve.hpp"
#include "storage/lmdb/address_space.hpp"

namespace troupe::agent {

using messages::result;

namespace {

std::size_t io_thread_count() {
  constexpr std::size_t most = 8;
  return std::clamp<std::size_t>(std::thread::hardware_concurrency(), 1, most);
}

caf::actor_system_config& actor_settings(caf::actor_system_config& settings) {
  // The stealing policy lets timers wait for seconds under load.
  settings.set("scheduler.policy", caf::atom("sharing"));
  const auto cores = std::max<std::size_t>(2, std::thread::hardware_concurrency());
  settings.set("scheduler.max-threads",
               storage::threads_within(storage::address_space_limit(), cores));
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

// Watches and jobs ask this node's own API.
void node::parts::stop_listening() {
  actors::supervisor::expect_exits();
  if (watches)
    watches->end();
  if (jobs)
    jobs->end();
  if (http)
    http->stop_listening();
  stop_grpc_listeners();
  resolvers.clear();
  dns.reset();
}

// Outside first: no new requests, then nobody who asks, then those who are asked.
void node::parts::stop() {
  if (!system)
    return;
  announce_stop();
  ends->ring();
  storage::process_disk_reserve().close();
  stop_listening();
  http.reset();
  end_grpc();
  end_mesh();
  supervisor.stop();
  if (gossip)
    gossip->end();
  static_cast<actor_handles&>(*this) = {};
  system->await_all_actors_done();
  for (auto& each : threads)
    each->stop();
  if (control_thread)
    control_thread->stop();
  release_sidecar_hosts();
  raft_threads.reset();
  watches.reset();
  jobs.reset();
  probers.reset();
  external_probers.reset();
  gossip.reset();
  statistics.clear();
  control_thread.reset();
  threads.clear();
  system.reset();
  storage = {};
}

result<std::unique_ptr<node>> node::start(agent_config config, callbacks tell) {
  auto made = std::make_unique<parts>();
  made->config = std::move(config);
  actors::set_hold_timeout(made->config.rpc_hold_timeout);
  if (auto opened = made->open_data(); !opened)
    return opened.error();
  if (auto loaded = made->load_tls(made->config); !loaded)
    return loaded.error();
  if (auto ruled = made->start_access(); !ruled)
    return ruled.error();
  made->system = std::make_unique<caf::actor_system>(actor_settings(made->settings));
  for (std::size_t i = 0; i < io_thread_count(); ++i) {
    made->threads.push_back(std::make_unique<actors::io_thread>(*made->system));
    made->threads.back()->start();
  }
  made->control_thread = std::make_unique<actors::io_thread>(*made->system);
  made->control_thread->start("control");
  made->open_grpc();
  if (auto started = made->start_gossip(); !started)
    return started.error();
  if (made->config.server) {
    if (auto started = made->start_servers_actors(); !started)
      return started.error();
    made->start_readers();
    made->start_autopilot();
    made->start_node_excluder();
    made->start_check_coordinator();
    made->start_archives();
    if (made->config.drill.empty())
      made->start_peering();
    if (auto started = made->start_snapshot_schedule(); !started)
      return started.error();
  }
  made->start_routers();
  if (auto started = made->start_links(); !started)
    return started.error();
  made->start_observer();
  made->start_federator();
  if (made->config.server)
    made->start_replicators();
  made->start_cache();
  if (auto started = made->start_registry(); !started)
    return started.error();
  made->start_external_checker();
  made->start_events();
  if (auto started = made->start_self(); !started)
    return started.error();
  if (made->config.server)
    made->start_leader_duties();
  made->start_keeper(with_quorum_check(made->departure(), std::move(tell.on_leave)));
  made->start_leaves();
  made->start_mesh();
  if (auto registered = made->register_configured(); !registered)
    return registered.error();
  made->record_servers();
  made->start_restorer();
  made->start_grpc();
  made->start_problem_monitor();
  made->start_cluster_monitor(tell.on_give_up);
  if (auto opened = made->start_http(); !opened)
    return opened.error();
  if (auto opened = made->start_dns(); !opened)
    return opened.error();
  made->gossip->join(made->config, tell.on_joined,
                     [give_up = std::move(tell.on_give_up)](const std::string& why) {
                       actors::log::error("{}", why);
                       give_up();
                     });
  return std::unique_ptr<node>(new node(std::move(made)));
}

node::node(std::unique_ptr<parts> made) : parts_(std::move(made)) {}

node::~node() = default;

void node::reload() {
  caf::anon_send(parts_->keeper, actors::as_this_node<actors::m::ReloadRequest>());
}

void node::stop_listening() {
  parts_->stop_listening();
}

void node::log_metrics() const {
  const auto report =
      actors::to_report(actors::process_metrics().last_interval(), *parts_->naming->load());
  for (const auto& line : actors::to_lines(report))
    log_as_asked(line);
}

const std::string& node::id() const {
  return parts_->id;
}

const agent_config& node::config() const {
  return parts_->config;
}

bool node::gossip_is_encrypted() const {
  return parts_->gossip->are_encrypted();
}

}  // namespace troupe::agent
