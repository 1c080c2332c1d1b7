// One run of an agent: the real routers, links and local registry, and on a server the readers,
// Raft, sessions, ACLs and LMDB. Each is started by the function that the agent calls. Membership
// is fixed.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/event_based_actor.hpp>

#include "actors/agent/interface.hpp"
#include "actors/raft_peer/raft_group.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/error_reason.hpp"
#include "tests/simulation/requests/network.hpp"

namespace troupe::simulation {

std::string name_of(host at);
std::string random_id();

class agent {
 public:
  agent(universe& world, network& net, host at, std::filesystem::path data);

  // To one of its routers, as from its HTTP API. `then` takes a result of the response.
  template <class Request, class Then>
  void request(std::size_t router, Request query, Then then) {
    using response = actors::answer_to<Request>;
    if (at_ == remote && !query.context().this_node())
      query.mutable_context()->set_datacenter("dc1");
    caller_->request(routers_[router % routers_.size()], caf::infinite, std::move(query))
        .then([then](response& found) { then(messages::result<response>(std::move(found))); },
              [then](const caf::error& why) {
                then(messages::result<response>(actors::from_caf(why)));
              });
    world_.after({}, [this] { running.run(); });
  }
  void cancel(std::size_t router, std::uint64_t ticket);
  // `token` becomes the agent's own.
  void start_registry(const std::string& token);
  // `then` is told whether the registry accepted it. Whatever the faults, only a server that cannot
  // resolve tokens yet may refuse.
  template <class Request, class Then>
  void change_registry(Request change, Then then) {
    caller_->context(nullptr);  // that of its last run is gone
    caller_->request(registry_, caf::infinite, std::move(change))
        .then([then](const messages::Done&) { then(true); },
              [this, then](const caf::error& why) {
                if (!is_server() ||
                    actors::from_caf(why).reason != messages::error_reason::state_incomplete)
                  world_.fail("the local registry refused a change: " + actors::text_of(why));
                then(false);
              });
    world_.after({}, [this] { running.run(); });
  }
  const std::filesystem::path& data() const { return data_; }

  process running;
  std::shared_ptr<actors::seen_state> seen = actors::make_seen_state();
  actors::leadership leads{seen};

 private:
  bool is_server() const { return at_ < servers || at_ == remote; }
  std::string datacenter() const { return at_ == remote ? "dc2" : "dc1"; }
  void fill_context();
  void start_raft();
  actors::router::router_needs router_needs() const;
  void start_routers();
  void start_readers(actors::io_thread& home, actors::router::router_needs& needs);
  void start_links(network& net);

  universe& world_;
  host at_;
  std::filesystem::path data_;
  std::optional<storage::data_directory> directory_;
  actors::raft::raft_storage storage_;
  actors::raft::raft_group raft_;
  actors::key_watchers watchers_;
  actors::key_watchers catalog_followers_;
  std::shared_ptr<actors::link::link_directory> links_ =
      std::make_shared<actors::link::link_directory>();
  std::vector<std::shared_ptr<actors::router::handler_table>> handlers_;
  actors::supervisor supervisor_;
  actors::node_context node_;
  std::vector<actors::router_actor> routers_;
  actors::local_registry_actor registry_;
  caf::event_based_actor* caller_ = nullptr;
};

}  // namespace troupe::simulation
