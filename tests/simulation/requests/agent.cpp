#include "tests/simulation/requests/agent.hpp"

#include <utility>

#include <caf/send.hpp>
#include <fmt/core.h>

#include "actors/acl/state_access.hpp"
#include "actors/agent/registry/local_registry_actor.hpp"
#include "actors/assembly/readers.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/rpc/transport/peer_links_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/session/session_keeper_actor.hpp"
#include "messages/command.pb.h"
#include "messages/version.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::simulation {

using namespace std::chrono_literals;

namespace {

template <class T>
T checked(const universe& world, messages::result<T> outcome) {
  if (!outcome)
    world.fail("a server did not start: " + outcome.error().detail);
  return *std::move(outcome);
}

std::vector<std::string> servers_of_dc1() {
  return {name_of(0), name_of(1), name_of(2)};
}

}  // namespace

std::string name_of(host at) {
  return at == remote ? "remote" : fmt::format("{}-{}", at < servers ? "server" : "client", at);
}

std::string random_id() {
  return fmt::format("00000000-0000-4000-8000-{:012x}", actors::random_seed() >> 16U);
}

agent::agent(universe& world, network& net, host at, std::filesystem::path data)
    : running(world), world_(world), at_(at), data_(std::move(data)) {
  seen->reset(datacenter(), is_server() ? &leads : nullptr);
  fill_context();
  if (is_server())
    start_raft();
  start_routers();
  start_links(net);
  caller_ = caf::actor_cast<caf::event_based_actor*>(
      node_.own(running.actors().spawn([] { return caf::behavior([](caf::unit_t) {}); })));
  running.run();
}

void agent::cancel(std::size_t router, std::uint64_t ticket) {
  messages::CancelQuery cancel;
  cancel.set_ticket(ticket);
  caf::anon_send(routers_[router % routers_.size()], std::move(cancel));
  running.run();
}

void agent::fill_context() {
  node_.system = &running.actors();
  node_.datacenter = datacenter();
  node_.name = node_.id = name_of(at_);
  node_.new_id = random_id;
  node_.seen = seen;
  node_.find_server = [this](const std::string& id) {
    const auto found = links_->find({id});
    return found ? std::optional(found->raft_peer) : std::nullopt;
  };
  for (std::size_t i = 0; i < process::io_threads; ++i)
    handlers_.push_back(std::make_shared<actors::router::handler_table>());
  node_.owner = &supervisor_;
  node_.handlers = &handlers_;
}

void agent::start_raft() {
  directory_.emplace(checked(world_, storage::data_directory::open(data_)));
  const auto opened =
      checked(world_, storage::open_server_storage(*directory_, {.map_bytes = 1U << 26U}));
  storage_ = {opened.log, opened.machine};
  const auto access = std::make_shared<actors::tokens::state_access>(
      &storage_.machine->state(),
      actors::tokens::local_rules{datacenter(), name_of(at_), false, false,
                                  std::make_shared<actors::agent_tokens>(), actors::unix_now_ns,
                                  nullptr},
      actors::tokens::server_acl_options{
          .is_state_complete = [this] { return leads.is_complete(); }, .server = &leads});
  node_.access = access;
  node_.state = &storage_.machine->state();
  node_.leads = &leads;
  node_.watchers = &watchers_;
  node_.catalog_followers = &catalog_followers_;
  actors::raft::raft_settings needs;
  needs.threads = &running;
  needs.storage = storage_;
  needs.options.self = {name_of(at_)};
  for (const auto& id : at_ == remote ? std::vector{name_of(remote)} : servers_of_dc1())
    needs.options.configuration.add_servers()->set_id(id);
  needs.options.configuration.set_feature_level(messages::log_vocabulary);
  // As with the default raft_multiplier.
  needs.options.heartbeat_interval = 50ms;
  needs.options.election_timeout_min = 500ms;
  needs.options.election_timeout_max = 1s;
  needs.access_changed = [access] { access->changed(); };
  needs.send_to_server = actors::link::raft_sender(links_);
  needs.identity = opened.identity;
  if (opened.is_new)
    needs.identity.id = at_ == remote ? 2 : 1;
  needs.save_identity = [this](const storage::cluster_identity& identity) {
    if (!storage::write_cluster_identity(directory_->cluster_identity(), identity))
      world_.fail("the cluster ID was not saved");
  };
  needs.refetch = [this](const std::string& why) { world_.fail("a server refetches: " + why); };
  raft_ = checked(world_, actors::raft::start(node_, std::move(needs)));
  node_.raft_peer = raft_.peer;
  node_.state_machine = raft_.state_machine;
}

actors::router::router_needs agent::router_needs() const {
  actors::router::router_needs needs;
  needs.others.find = [this](const std::string& id) {
    const auto found = links_->find({id});
    return found ? std::optional(found->router) : std::nullopt;
  };
  needs.others.ids = [this] {
    auto all = at_ == remote ? std::vector<std::string>() : servers_of_dc1();
    std::erase(all, name_of(at_));
    return all;
  };
  if (at_ == remote)
    needs.others.of = [](const std::string&) { return std::optional(servers_of_dc1()); };
  return needs;
}

void agent::start_routers() {
  const actors::session::session_keeper_settings sessions{.ttl_min = 1s, .threads = &running};
  if (is_server())
    actors::session::start(node_, sessions);
  for (std::size_t i = 0; i < process::io_threads; ++i) {
    auto needs = router_needs();
    needs.handlers = handlers_[i];

    if (is_server()) {
      needs.searches_for_relays = i == 0;
      needs.sessions = sessions.core;
      start_readers(running.thread(i), needs);
      continue;
    }
    // The second is for the agent's own requests.
    for (int each = 0; each < 2; ++each)
      routers_.push_back(actors::router::start(node_.on(running.thread(i)), needs));
  }
}

void agent::start_readers(actors::io_thread& home, actors::router::router_needs& needs) {
  const auto readers = actors::reads::start(node_.on(home), {});
  needs.kv_shard = readers.kv_shard;
  needs.catalog = readers.catalog;
  needs.state_reader = readers.state_reader;
  routers_.push_back(actors::router::start(node_.on(home), needs));
  readers.attach(routers_.back());
}

void agent::start_registry(const std::string& token) {
  auto node = node_;
  node.pool_members = [] { return hosts; };
  node.waiting_router = routers_.front();
  if (!is_server()) {
    auto needs = router_needs();
    needs.agent_token = [token] { return token; };
    node.waiting_router = actors::router::start(node_.on(running.thread(0)), std::move(needs));
  }
  actors::local_registry_settings settings;
  settings.node.set_node(name_of(at_));
  settings.node.set_address("192.0.2.1");
  settings.node.set_datacenter(datacenter());
  settings.own_thread = false;
  // Short enough for several comparisons in a run.
  settings.anti_entropy = {.interval = 3s, .retry_max = 1s};
  registry_ = actors::start_local_registry(node, std::move(settings));
  change_registry(actors::as_this_node<messages::ConfiguredDefinitions>(), [](bool) {});
}

void agent::start_links(network& net) {
  actors::link::peer_links_needs needs;
  needs.own.set_node_id(name_of(at_));
  needs.own.set_node(name_of(at_));
  needs.own.set_datacenter(datacenter());
  needs.own.set_server(is_server());
  needs.directory = links_;
  for (std::size_t i = 0; is_server() && i <= process::io_threads; ++i)
    needs.routers.push_back({&running.thread(i), routers_[std::min(i, routers_.size() - 1)]});
  needs.reserves_last_router = true;
  needs.options.seen = seen.get();
  needs.options.request_timeout = std::chrono::minutes{1};
  needs.options.greeting_timeout = std::chrono::seconds{10};
  needs.options.server = is_server() ? &leads : nullptr;
  needs.connect = [&net, at = at_](const auto& node, actors::link::peer_link_needs link) {
    link.dial = [&net, at](auto& /*io*/, const auto& plan, auto done) {
      net.dial(at, plan, std::move(done));
    };
    return actors::link::spawn_peer_link(node, std::move(link));
  };
  const auto links = node_.own(running.actors().spawn<actors::link::peer_links>(
      node_.on(running.control_thread()), std::move(needs)));
  auto& acceptor =
      *static_cast<actors::link::peer_links*>(caf::actor_cast<caf::abstract_actor*>(links));
  checked(world_, acceptor.open());
  net.attach(at_, running, acceptor);
  messages::KnownServers known;
  for (host each = 0; each < servers; ++each) {
    auto& server = *known.add_servers();
    server.set_id(name_of(each));
    server.set_node(name_of(each));
    server.set_datacenter("dc1");
    server.set_address(name_of(each));
    server.set_port(static_cast<std::uint32_t>(first_port + each));
  }
  caf::anon_send(links, std::move(known));
}

}  // namespace troupe::simulation
