// A node of a benchmark's own: an actor system, its io_thread and its links to other nodes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include "actors/rpc/transport/peer_links_actor.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::bench {

class link_node {
 public:
  // `serves` answers what other nodes ask; without one, this node does not listen.
  explicit link_node(const std::string& id, std::optional<caf::behavior> serves = {});

  link_node(const link_node&) = delete;
  link_node& operator=(const link_node&) = delete;
  // What else was spawned here has ended by then.
  ~link_node();

  std::uint16_t port() const { return *port_; }
  caf::actor_system& system() { return system_; }
  const caf::actor& own_router() const { return router_; }
  // What is sent to it goes to the other node's router.
  caf::actor to(const std::string& id, std::uint16_t port);

 private:
  struct two_threads : caf::actor_system_config {
    two_threads();
  };

  two_threads settings_;
  caf::actor_system system_;
  actors::io_thread home_;
  caf::actor router_;
  std::shared_ptr<actors::link::link_directory> directory_;
  actors::link::peer_links_actor links_;
  std::optional<std::uint16_t> port_;
};

}  // namespace troupe::bench
