// The actor `link_porter`: the connections that other nodes made, as far as they live on one
// io_thread of this node. Unpacks their requests for the router of the same thread or the
// raft_peer, and sends what these answer back together with whatever else is ready by then. Judges
// nothing and keeps no deadlines of requests: those are of the link that asked.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

#include <caf/message.hpp>

#include "actors/rpc/admission/admission_queue.hpp"
#include "actors/rpc/request_limits.hpp"
#include "actors/rpc/transport/peer_link_actor.hpp"
#include "actors/rpc/transport/response_backlog.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::link {

// The Raft connection greets as a process of its own, because a second connection of the same
// process replaces the first.
inline constexpr std::string_view raft_suffix = "/raft";

// Names a connection that another node made.
using inbound_number = messages::named<struct inbound_number_tag, std::uint64_t>;

// What a server counts of other nodes.
struct served_counts {
  explicit served_counts(metrics_registry& all)
      : connections(all.counter({"rpc.accept_conn"}, "RPC connections accepted from other nodes.")),
        requests(all.counter({"rpc.request"}, "RPC requests received from other nodes.")),
        errors(all.counter({"rpc.request_error"}, "RPC requests from other nodes that failed.")) {}

  counter_metric& connections;
  counter_metric& requests;
  counter_metric& errors;
};

struct link_porter_needs {
  link_options options;
  std::shared_ptr<request_limits> limits;            // of what the router is asked; null: none
  std::shared_ptr<const served_counts> counts = {};  // null: nobody connects
  // On the porter's thread.
  std::function<void(inbound_number)> on_end;
};

class link_porter : public relay_actor<caf::actor> {
 public:
  link_porter(caf::actor_config& config, const node_context& node, link_porter_needs needs)
      : relay_actor(config, node),
        needs_(std::move(needs)),
        admission_(std::make_shared<admission::admission_queue>(*node.thread)) {}

  caf::behavior make_behavior() override;
  bool intercept(envelope message) override;
  const char* name() const override { return "link_porter"; }
  void on_exit() override;

  // -- from peer_links, from any thread ----------------------------------------------

  // on_end(number) follows, whatever becomes of it.
  void serve(inbound_number number, connected accepted);
  void hang_up(inbound_number number);
  // Takes the next step of a drain. True: an earlier step found nothing to wait for.
  bool drain();

 private:
  struct connection {
    std::unique_ptr<link_channel> channel{};
    link_peer peer{};
    std::string origin{};  // names it as a caller
    node_claim claim{};
    std::string holder{};  // of its name or ID, if it is a clone
    std::uint32_t epoch = 0;
    bool may_reach_raft = false;
    bool only_carries_raft = false;
    std::optional<time_point> drained_at{};
    std::optional<std::uint64_t> checked_in{};  // the ACL generation of the last revocation check
    time_point since{};
    std::optional<time_point> heard{};
    std::unordered_set<std::uint64_t> under_way{};  // its keys in under_way_
    // Those keys by query, of requests that wait for admission. A CancelQuery overtakes them.
    std::unordered_map<std::uint64_t, std::uint64_t> unadmitted{};
    m::LinkFrame parcel{};  // not empty: dispatch() is to come
    std::size_t parcel_bytes = 0;
    response_backlog backlog{};
    bool has_relayed_read = false;  // since the last frame
    bool dispatch_is_due = false;
    std::size_t confirmations = 0;  // in the parcel; they wait for company
    std::size_t confirmed_bytes = 0;
    std::size_t unacknowledged_bytes = 0;  // received since the last frame was sent
  };
  struct asked {
    inbound_number by;
    std::uint64_t ticket = 0;
    const message_kind* kind = nullptr;
    std::uint64_t query = 0;  // what a CancelQuery would name; 0: none
    caf::message content{};   // until it is admitted
    bool is_read = false;
    bool is_relayed = false;  // a read that a local server could not serve from its own state
  };

  void open(inbound_number number, connected accepted);
  void on_frame(inbound_number number, const m::LinkFrame& frame);
  void check_identity(connection& from) const;
  m::result<void> check_raft_sender(const connection& from, const m::SeenState& seen,
                                    const caf::message& content) const;
  void check_epoch(inbound_number number, const m::SeenState& seen);
  m::result<void> check_standing(const connection& from, const m::LinkRequest& request,
                                 const m::SeenState& seen, caf::message& content) const;
  void on_progress(inbound_number number);
  void unpack(inbound_number number, const m::LinkRequest& request, const m::SeenState& seen);
  void on_admission(std::uint64_t id, bool may_run);
  void cancel_unadmitted(connection& from, std::uint64_t query);
  void refuse_unadmitted(std::uint64_t id, const messages::failure& why);
  bool on_answer(envelope message);
  void refuse(inbound_number to, std::uint64_t ticket, const messages::failure& why);
  void pack(inbound_number to, m::LinkAnswer answer, bool is_read = false);
  void limit_backlog(inbound_number number, connection& of);
  void add_to_parcel(connection& to, m::LinkAnswer answer);
  void send_backlog(connection& to);
  void confirm(inbound_number number, const m::LinkRequest& message);
  void dispatch_later(inbound_number number, connection& to);
  void dispatch(connection& to);
  void end(inbound_number number);
  void cancel(std::uint64_t query);
  bool is_revoked(connection& from) const;
  bool drain(connection& one);
  void sweep();

  link_porter_needs needs_;
  std::shared_ptr<admission::admission_queue> admission_;
  std::map<inbound_number, connection> connections_;
  std::unordered_map<std::uint64_t, asked> under_way_;  // by the id of the request made here

  timer sweep_timer_{*this, [this] { sweep(); }};
  bool is_draining_ = false;
  std::atomic<bool> is_drained_ = false;
};

}  // namespace troupe::actors::link
