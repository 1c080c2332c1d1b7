#include "bench/support/link_node.hpp"

#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

namespace troupe::bench {

namespace m = messages;
namespace link = actors::link;

link_node::two_threads::two_threads() {
  set("scheduler.policy", caf::atom("sharing"));
  set("scheduler.max-threads", std::size_t{2});
}

link_node::link_node(const std::string& id, std::optional<caf::behavior> serves)
    : system_(settings_), home_(system_), directory_(std::make_shared<link::link_directory>()) {
  home_.start();
  link::peer_links_needs needs;
  needs.own.set_node_id(id);
  needs.own.set_node(id);
  needs.own.set_datacenter("dc1");
  needs.directory = directory_;
  if (serves) {
    router_ = system_.spawn([answers = std::move(*serves)] { return answers; });
    needs.listen = {"127.0.0.1", 0};
    needs.routers = {{&home_, caf::actor_cast<actors::router_actor>(router_)}};
  }
  auto spawned =
      link::start({.system = &system_, .thread = &home_, .datacenter = "dc1"}, std::move(needs));
  m::ensure(spawned.has_value());
  links_ = spawned->actor;
  port_ = spawned->port;
}

link_node::~link_node() {
  caf::anon_send_exit(links_, caf::exit_reason::user_shutdown);
  caf::scoped_actor(system_)->wait_for(links_);
  caf::anon_send_exit(router_, caf::exit_reason::user_shutdown);
}

caf::actor link_node::to(const std::string& id, std::uint16_t port) {
  m::KnownServers known;
  auto& server = *known.add_servers();
  server.set_id(id);
  server.set_address("127.0.0.1");
  server.set_port(port);
  caf::anon_send(links_, known);
  while (!directory_->find({id})) {
  }
  return caf::actor_cast<caf::actor>(directory_->find({id})->router);
}

}  // namespace troupe::bench
