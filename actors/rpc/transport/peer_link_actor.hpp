// The actor `peer_link`: one other node in use. Owns the connection to it, the requests under way
// and their time limits. Whatever message of a router or a raft_peer it is sent, it sends to that
// actor of the other node, and the answer comes back as if that actor were here; it never looks
// inside. Never queues without bound: see request_window, one_way_queue.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include <caf/event_based_actor.hpp>
#include <caf/message.hpp>
#include <caf/response_promise.hpp>

#include "actors/authorization/node_certificate.hpp"
#include "actors/cluster_view/consul_callers.hpp"
#include "actors/cluster_view/node_directory.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "actors/rpc/transport/link_core.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/rpc/transport/message_kinds.hpp"
#include "actors/rpc/transport/one_way_queue.hpp"
#include "actors/rpc/transport/request_window.hpp"
#include "actors/rpc/transport/server_connection.hpp"
#include "actors/rpc/transport/stalled_connection.hpp"
#include "actors/runtime/relay_actor.hpp"
#include "messages/cluster/history.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/limits.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::link {

struct peer_link_needs;

// How a link reaches a server that speaks another protocol. Its channel translates frames.
class foreign_protocol {
 public:
  virtual ~foreign_protocol() = default;
  virtual link_core_options timing(link_core_options usual) const = 0;
  virtual void dial(io_thread& home, const dial_plan& plan,
                    std::function<void(messages::result<connected>)> done) const = 0;
  virtual std::unique_ptr<link_channel> open(io_thread& home, const peer_link_needs& link,
                                             std::unique_ptr<net::byte_stream> stream) const = 0;
};

struct link_options {
  link_core_options core;
  request_window_options window;
  one_way_options one_way;
  frame_limits frames;
  nanoseconds request_timeout = messages::limits::no_timeout;  // of one that does not wait
  nanoseconds greeting_timeout = messages::limits::no_timeout;
  nanoseconds inbound_silence_max = messages::limits::link_inbound_silence_max;
  std::size_t inbound_max = messages::limits::link_inbound_max;
  std::size_t inbound_per_address_max = messages::limits::no_limit;
  // The members of a client agent's gossip pool, for scaled_for_pool(). Unset on servers.
  std::function<std::size_t()> pool_members = nullptr;
  // A node with the name and address of this server has another ID.
  std::function<void(const std::string& id)> on_replaced = nullptr;
  // What carries the connections that this node dials, and those that others dial.
  net::stream_maker dialled_stream = net::make_plain_stream;
  net::stream_maker accepted_stream = net::make_plain_stream;
  // In place of dialled_stream, where that depends on whose server is dialled.
  std::function<net::stream_maker(const std::string& datacenter)> stream_to = nullptr;
  // Whether the connection shows that its peer is the server it says it is; unset: it is believed.
  std::function<bool(const m::LinkGreeting& greeting, const net::peer_identity& peer)>
      proves_server = nullptr;
  // Of others: whoever has no certificate is refused, but for who asks for one where that is given.
  bool wants_certificate = false;
  bool enrolls_others = false;
  certificate_scope certificates = {};
  // Both are unset without ACLs. Open connections are checked again when the generation changes.
  std::function<bool(const m::OtherNode& peer)> is_revoked = nullptr;
  std::function<std::uint64_t()> acl_generation = nullptr;
  // Both outlive the links. `server` is null on a client agent.
  seen_state* seen = nullptr;
  const leadership* server = nullptr;
  std::shared_ptr<const node_directory> nodes = nullptr;  // of a server
  std::function<bool(const std::string& gossip_address)> is_own_address = nullptr;
  std::shared_ptr<const foreign_protocol> consul = nullptr;
  // Both are unset unless this server serves Consul's agents.
  std::shared_ptr<actors::consul_callers> consul_callers = nullptr;
  std::function<std::unique_ptr<link_channel>(io_thread&, std::unique_ptr<net::byte_stream>,
                                              const consul_opening&)>
      accept_consul = nullptr;
};

struct peer_link_needs {
  link_options options;
  m::KnownServer server;
  m::LinkGreeting own;
  std::string own_address;  // to dial from
  std::function<decltype(link::dial)> dial = link::dial;
  // Whether a troupe server of the datacenter may be running.
  std::function<bool()> has_troupe_server = nullptr;

  // Where to dial, from where, and with which stream.
  dial_plan plan() const;
};

class peer_link : public relay_actor<caf::actor>, public server_connection {
 public:
  peer_link(caf::actor_config& config, const node_context& node, peer_link_needs needs);

  caf::behavior make_behavior() override;
  bool intercept(envelope message) override;
  const char* name() const override { return "peer_link"; }
  void on_exit() override;

  void move_to(const m::KnownServer& server) override;
  void end_backoff() override;
  void close() override;
  bool is_unreachable() const override { return is_unreachable_; }
  m::LinkStatus status() const override;

 private:
  struct held_request {
    role to;
    const message_kind* kind;
    caf::message content;
    std::uint64_t query;  // what a CancelQuery would name; 0: none
    caf::response_promise promise;
    bool outlasts_stall = false;
    bool names_feature_level = false;
  };
  struct held_message {
    role to;
    const message_kind* kind;
    caf::message content;
  };
  struct counters {
    std::uint64_t connects = 0;
    std::uint64_t losses = 0;
    std::uint64_t dials_failed = 0;
    std::uint64_t requests = 0;
    std::uint64_t answers = 0;
    std::uint64_t timeouts = 0;
    std::uint64_t shed = 0;
    std::uint64_t failed = 0;
    std::uint64_t one_way = 0;
    std::uint64_t one_way_dropped = 0;
  };

  void take(envelope message, const message_kind& kind, role to, caf::message content);
  void take_request(held_request held, const request_shape& shape);
  void take_one_way(held_message held, std::size_t bytes);

  const foreign_protocol* protocol() const;
  void scale_timing();
  void dial_peer();
  void on_dialled(messages::result<connected>&& outcome);
  void on_frame(const m::LinkFrame& frame);
  void on_answer(const m::LinkAnswer& answer);
  static void respond(held_request& held, const m::LinkAnswer& answer);
  void note_state(const m::ServerState& state);
  void vouch(bool has_heard);
  bool on_confirmed(std::uint64_t ticket);
  std::optional<held_request> finish(request_ticket ticket);

  void pump();
  void pack(std::uint64_t ticket, role to, const message_kind& kind, const std::string& name,
            caf::message& content);
  void dispatch_later();
  void dispatch();
  void lose(const std::string& why, messages::error_reason reason = {});
  void forget_connection();
  void fail_all();
  void set_stalled_connection_aside();
  void tick_stalled_later();
  void sweep();
  void carry_out();
  messages::failure unreachable() const;

  peer_link_needs needs_;
  prng random_;
  link_core core_;
  request_window<held_request> window_;
  one_way_queue<held_message> one_way_;
  std::unordered_map<std::uint64_t, request_ticket> queries_;  // those that can be cancelled

  std::unique_ptr<link_channel> channel_;
  std::list<stalled_connection> stalled_;
  std::uint64_t stalls_ = 0;                                    // connections that were set aside
  std::unordered_map<std::uint64_t, std::size_t> unconfirmed_;  // one-way: ticket, bytes
  std::uint64_t last_one_way_ = 0;
  m::LinkFrame parcel_;
  std::size_t parcel_bytes_ = 0;
  bool dispatch_is_due_ = false;
  std::uint64_t attempt_ = 0;  // tells a dial that was given up from the one under way
  messages::failure last_error_{.detail = "not connected yet"};
  counters counted_;
  timer sweep_timer_{*this, [this] { sweep(); }};
  time_point vouched_for_ = time_point::min();  // the ping that seen_state expects
  nanoseconds path_allowance_{0};               // added to the deadline of each request
  m::history_id server_history_;                // as it last reported
  bool is_taken_for_clone_ = false;
  bool is_unreachable_ = false;
  bool closed_ = false;
};

spawned_connection spawn_peer_link(const node_context& node, peer_link_needs needs);

}  // namespace troupe::actors::link
