// The actor `peer_links`: which links there are. Makes one for each server it is told of (a link
// without work costs no connection), ends it when the server is gone, and accepts the connections
// of other nodes, which the porters of all io_threads serve in turn. On the io_thread of its links.
// Decides nothing about requests.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "actors/rpc/transport/link_porter_actor.hpp"
#include "actors/rpc/transport/peer_link_actor.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log_limit.hpp"

namespace troupe::actors::link {

// Told which servers there are by whoever knows (gossip, the configuration).
using peer_links_actor =
    caf::typed_actor<caf::reacts_to<m::KnownServers>,
                     caf::replies_to<m::DrainLinks>::with<m::DrainProgress>,
                     caf::replies_to<m::LinkStatusQuery>::with<m::LinkStatuses>>;

// A router and the thread it lives on.
struct served_router {
  io_thread* home = nullptr;
  router_actor router;
};

struct peer_links_needs {
  link_options options;
  m::LinkGreeting own;    // `process` and `protocol` are filled in
  socket_address listen;  // port 0 with an address: any; no address: this node does not listen
  std::string dial_from;  // an IP address; empty: any
  std::shared_ptr<link_directory> directory;
  std::vector<served_router> routers;           // of this node, for requests of others; may be none
  bool reserves_last_router = false;            // its thread serves only this datacenter's servers
  std::shared_ptr<request_limits> limits = {};  // of what other nodes ask the routers
  std::function<decltype(spawn_peer_link)> connect = spawn_peer_link;  // for each server
};

class peer_links : public io_actor<peer_links_actor> {
 public:
  peer_links(caf::actor_config& config, const node_context& node, peer_links_needs needs);

  behavior_type make_behavior() override;
  const char* name() const override { return "peer_links"; }
  void on_exit() override;

  // Before the thread starts, or on it. The port; nothing if this node does not listen.
  messages::result<std::optional<std::uint16_t>> open();
  // The two steps of an inbound connection, on the thread.
  m::LinkVerdict judge(const m::LinkGreeting& greeting, const net::peer_identity& peer) const;
  void on_connected(connected&& made);

 private:
  struct linked {
    // The first carries requests for the router, and the last carries Raft. A server has two, so
    // that no heartbeat or acknowledgment waits behind forwarded requests or their responses.
    std::vector<spawned_connection> links;
    distant_raft_peer_actor raft_front;
  };
  struct porter {
    caf::actor actor;
    link_porter* direct = nullptr;  // of `actor`
  };
  // A connection that another node made.
  struct inbound {
    std::string counted_as;  // its key in inbound_by_address_
    std::string process;
    link_porter* by = nullptr;
  };

  void on_known_servers(const m::KnownServers& known);
  m::DrainProgress on_drain();
  void update_links();
  void end_link(const linked& one);
  void end(const caf::error& why);
  linked make_link(const m::KnownServer& server);
  spawned_connection spawn_link(const m::KnownServer& server, std::string_view process_suffix);
  void make_porters();
  m::LinkStatuses statuses() const;

  std::optional<m::LinkGreeting> admit_consul(const net::peer_identity& peer,
                                              consul_connection_type type) const;
  // Null: its certificate lets it connect, or it needs none.
  const char* credentials_error(const m::LinkGreeting& greeting,
                                const net::peer_identity& peer) const;
  bool is_raft_peer(const m::LinkGreeting& greeting) const;
  std::string counted_as(const m::LinkGreeting& greeting, const std::string& address) const;
  bool has_room_for(const m::LinkGreeting& greeting) const;
  void forget(inbound_number number);

  peer_links_needs needs_;
  time_point started_ = steady_now();
  std::shared_ptr<const served_counts> counts_;
  std::vector<porter> porters_;
  std::unique_ptr<greeter> greeter_;
  std::map<std::string, m::KnownServers> known_;  // by source
  std::map<messages::server_id, linked> links_;
  std::map<inbound_number, inbound> inbound_;
  std::unordered_map<std::string, inbound_number> inbound_by_process_;  // the newest of each
  std::unordered_map<std::string, std::size_t> inbound_by_address_;
  std::unordered_set<std::string> server_addresses_;
  std::size_t descriptors_ = 0;  // that inbound connections may use, queued ones too
  inbound_number last_inbound_{};
  std::uint64_t inbound_accepted_ = 0;
  std::uint64_t inbound_refused_ = 0;
  mutable log_limit false_servers_told_;
  mutable log_limit descriptors_told_;
  std::size_t children_ = 0;  // links and porters that have not ended
  caf::error end_reason_;
  bool is_draining_ = false;
  bool closed_ = false;
};

struct node_links {
  peer_links_actor actor;
  std::optional<std::uint16_t> port;  // where it listens
};

// Fails with errc::io where the port is taken. The thread runs; waits for it.
messages::result<node_links> start(const node_context& node, peer_links_needs needs);

}  // namespace troupe::actors::link
