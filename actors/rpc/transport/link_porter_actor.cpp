#include "actors/rpc/transport/link_porter_actor.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <caf/error.hpp>
#include <caf/sec.hpp>

#include "actors/cluster_view/leadership.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/transport/failures.hpp"
#include "actors/rpc/transport/link_failure.hpp"
#include "actors/rpc/transport/peer_standing.hpp"
#include "actors/rpc/transport/request_class.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"
#include "messages/ca/enrollment.pb.h"
#include "messages/limit_reached.hpp"
#include "messages/limits/rpc.hpp"
#include "messages/limits/shutdown.hpp"

namespace troupe::actors::link {

using messages::errc;
using messages::failure;

namespace {

constexpr nanoseconds sweep_interval = std::chrono::milliseconds{100};
// A sweep visits every connection, so many make it rarer.
constexpr nanoseconds sweep_interval_per_connection = std::chrono::microseconds{200};
// That a message which nobody answers has come is told together with other things, or with the next
// pong; but before the other side has to wait for it.
constexpr std::size_t confirmations_max = messages::limits::link_one_way_in_flight_max / 4;
constexpr std::size_t confirmed_bytes_max = messages::limits::link_one_way_in_flight_bytes_max / 4;
// Then the thread's other connections have their turn.
constexpr std::size_t backlog_bytes_a_turn = 4 * messages::limits::link_parcel_bytes_max;

// Counts the request, and tells the router that it has been counted.
messages::result<void> admit_from_link(request_limits& limits, const message_kind& kind,
                                       caf::message& content, rate_limit::time_point now) {
  if (const auto* type = find_request_type(std::string_view(kind.name))) {
    auto& request = m::mutable_protobuf_in(content);
    type->mutable_context(request).set_rate_exempt(true);
    if (!type->is_rate_limited(request))
      return {};
  }
  return limits.admit(kind.name, now);
}

// Without a ticket, a blocking query would outlive its connection by minutes.
void make_cancelable(const message_kind& kind, caf::message& content) {
  if (!kind.blocks(content.get(0)) || kind.query_ticket(content.get(0)) != 0)
    return;
  if (const auto* type = find_request_type(std::string_view(kind.name)))
    type->mutable_context(m::mutable_protobuf_in(content)).set_ticket(new_query_ticket());
}

// A server's own reads must not bind it: they never stop, so it could serve no stale read after a
// quorum loss.
bool is_callers_read(const message_kind& kind, const caf::message& content) {
  const auto& type = *find_request_type(std::string_view(kind.name));
  const auto& request = m::protobuf_in(content);
  return !type.is_for_the_leader(request) && !type.context(request).has_other_node();
}

// Compressed rows have cost what their plain form would.
std::size_t plain_rows_size(const message_kind& kind, const caf::message& response) {
  const auto* type = find_request_type(std::string_view(kind.name));
  const auto* meta =
      type != nullptr && kind.for_router ? type->meta(m::protobuf_in(response)) : nullptr;
  return meta != nullptr && !meta->encoded().data().empty() ? meta->encoded().size() : 0;
}

m::LinkAnswer refusal_of(std::uint64_t ticket, const failure& why) {
  m::LinkAnswer answer;
  answer.set_ticket(ticket);
  encode_failure(why, *answer.mutable_failure());
  return answer;
}

}  // namespace

caf::behavior link_porter::make_behavior() {
  set_default_handler(caf::drop);
  return {[](const caf::unit_t&) {}};  // its messages are answers: see intercept()
}

bool link_porter::intercept(envelope message) {
  return message.is_response() && on_answer(message);
}

// -- connections ----------------------------------------------------------------------

void link_porter::serve(inbound_number number, connected accepted) {
  // std::function wants to copy what it holds.
  const auto shared = std::make_shared<connected>(std::move(accepted));
  home().post([this, number, shared, keep = caf::strong_actor_ptr(ctrl())] {
    if (needs_.on_end)
      open(number, std::move(*shared));
  });
}

void link_porter::hang_up(inbound_number number) {
  home().post([this, number, keep = caf::strong_actor_ptr(ctrl())] { end(number); });
}

bool link_porter::drain() {
  home().post([this, keep = caf::strong_actor_ptr(ctrl())] {
    is_draining_ = true;
    bool are_all_drained = true;
    for (auto& [number, each] : connections_)
      are_all_drained = drain(each) && are_all_drained;
    is_drained_ = are_all_drained;
  });
  return is_drained_;
}

// The peer closes the connection: if this side did, a write on its way here would have an unknown
// outcome.
bool link_porter::drain(connection& one) {
  if (one.only_carries_raft)
    return true;
  if (one.drained_at)
    return now() - *one.drained_at >= messages::limits::shutdown_close_timeout;
  const auto can_move = [this](std::uint64_t id) { return is_repeatable(*under_way_.at(id).kind); };
  if (one.backlog.empty() && !one.channel->is_backlogged() &&
      std::ranges::all_of(one.under_way, can_move)) {
    dispatch(one);
    m::LinkFrame last;
    last.set_drained(true);
    one.channel->send(last);
    one.drained_at = now();
  }
  return false;
}

void link_porter::open(inbound_number number, connected accepted) {
  auto& [stream, peer, consul] = accepted;
  const auto keep = caf::strong_actor_ptr(ctrl());
  auto& made = connections_[number];
  made.since = now();
  made.peer.node = identity_of(peer, stream->peer().names, needs_.options.certificates);
  made.origin = "node:" + peer.node() +
                (peer.datacenter() == node_.datacenter ? "" : "." + peer.datacenter());
  made.peer.is_remote = peer.datacenter() != node_.datacenter;
  if (!made.peer.is_remote && !peer.enrolls())
    made.claim = {peer.node(), peer.node_id(), peer.gossip_address()};
  if (!consul)  // its token alone decides whether Consul's client gets a certificate
    made.peer.proven_names = stream->peer().names;
  made.peer.only_enrolls = peer.enrolls();
  made.may_reach_raft = peer.server() && !peer.enrolls() && peer.datacenter() == node_.datacenter;
  made.only_carries_raft = made.may_reach_raft && peer.process().ends_with(raft_suffix);
  if (consul)
    made.channel = needs_.options.accept_consul(home(), std::move(stream), *consul);
  else
    made.channel = std::make_unique<frame_channel>(home().context(), std::move(stream),
                                                   needs_.options.frames, link_channel::needs());
  made.channel->set_handlers(
      {[this, number, keep](const m::LinkFrame& frame) { on_frame(number, frame); },
       [this, number, keep](const std::string&) { end(number); },
       [this, number, keep] { dispatch_later(number, connections_.at(number)); },
       [this, number, keep] { on_progress(number); }});
  if (is_draining_)
    drain(made);
  sweep_timer_.fire_within(
      std::min(needs_.options.greeting_timeout, needs_.options.inbound_silence_max));
}

// Nobody waits any more for what it has asked.
void link_porter::end(inbound_number number) {
  const auto ended = connections_.extract(number);
  if (!ended)
    return;
  for (const auto id : ended.mapped().under_way) {
    admission_->abandon(id, id);
    if (const auto query = under_way_.extract(id).mapped().query; query != 0)
      cancel(query);
  }
  needs_.on_end(number);
}

void link_porter::cancel(std::uint64_t query) {
  m::CancelQuery forget;
  forget.set_ticket(query);
  if (node_.router)
    send(node_.router, forget);
}

// Ends those that have said nothing for too long; the other side pings while it needs them.
void link_porter::sweep() {
  const auto at = now();
  auto next = at + needs_.options.inbound_silence_max;  // for one that is first heard from now on
  std::vector<inbound_number> silent;
  for (const auto& [number, each] : connections_) {
    const auto ends = each.heard ? *each.heard + needs_.options.inbound_silence_max
                                 : each.since + needs_.options.greeting_timeout;
    if (ends < at)
      silent.push_back(number);
    else
      next = std::min(next, ends);
  }
  for (const auto number : silent)
    end(number);
  const auto count = static_cast<std::int64_t>(connections_.size());
  if (count > 0)
    sweep_timer_.fire_by(
        std::max(next, at + std::max(sweep_interval, sweep_interval_per_connection * count)));
}

bool link_porter::is_revoked(connection& from) const {
  if (!needs_.options.is_revoked || from.peer.only_enrolls)
    return false;
  const auto generation = needs_.options.acl_generation();
  return std::exchange(from.checked_in, generation) != generation &&
         needs_.options.is_revoked(from.peer.node);
}

// -- requests -------------------------------------------------------------------------

void link_porter::on_frame(inbound_number number, const m::LinkFrame& frame) {
  auto& from = connections_.at(number);
  if (is_revoked(from))  // pings pass here too, so blocking queries end as well
    return end(number);
  from.heard = now();
  check_identity(from);
  if (frame.seen().has_epoch() && needs_.options.server != nullptr)
    check_epoch(number, frame.seen());
  for (const auto& request : frame.requests()) {
    if (from.under_way.size() >= messages::limits::link_served_requests_max) {
      messages::limit_reached<"link_served_requests_max">();
      return end(number);
    }
    from.unacknowledged_bytes += request.content().size();
    unpack(number, request, frame.seen());
  }
  // On a slow network a ping waits behind large requests, so they get a pong too.
  if (frame.ping() || from.unacknowledged_bytes >= messages::limits::link_parcel_bytes_max) {
    from.parcel.set_pong(true);
    from.parcel.set_pinged_at_ns(frame.pinged_at_ns());
    dispatch(from);  // not a turn later, which is long under load
  }
}

void link_porter::check_identity(connection& from) const {
  if (!needs_.options.nodes || from.claim.address.empty())
    return;
  const auto before = std::exchange(from.holder, needs_.options.nodes->holder(from.claim));
  if (!before.empty() || !from.holder.empty())
    report_node_conflict(from.claim.name, from.claim.address, from.holder);
}

void link_porter::check_epoch(inbound_number number, const m::SeenState& seen) {
  auto& from = connections_.at(number);
  const auto& server = *needs_.options.server;
  if (server.never_committed(seen.log_index()) &&
      server.history() == m::history_id{seen.cluster_id(), seen.generation()})
    from.parcel.mutable_state()->set_refuted_epoch(seen.epoch());
  if (std::exchange(from.epoch, seen.epoch()) == seen.epoch())
    return;
  // Its blocking queries wait for indexes of a lost state. Its router sends them again.
  for (const auto id : std::vector(from.under_way.begin(), from.under_way.end())) {
    const auto found = under_way_.find(id);
    if (found == under_way_.end() || found->second.query == 0 || !found->second.is_read)
      continue;
    const auto query = found->second.query;
    from.unadmitted.erase(query);
    refuse_unadmitted(id, connection_lost());
    admission_->abandon(id, id);
    cancel(query);
  }
}

m::result<void> link_porter::check_raft_sender(const connection& from, const m::SeenState& seen,
                                               const caf::message& content) const {
  if (content.match_elements<m::RaftStatusQuery>())  // by which a copy finds its original
    return {};
  if (!from.holder.empty())
    return node_conflict_failure(from.holder);
  const auto& options = needs_.options;
  if (options.server != nullptr && options.nodes && content.match_elements<m::RaftMessage>() &&
      options.nodes->has_moved(from.claim) &&
      is_rival_leader(*options.server, seen, content.get_as<m::RaftMessage>(0)))
    return failure{errc::conflict, "this server has another leader"};
  return {};
}

m::result<void> link_porter::check_standing(const connection& from, const m::LinkRequest& request,
                                            const m::SeenState& seen, caf::message& content) const {
  if (request.for_raft_peer())
    return check_raft_sender(from, seen, content);
  const auto* type = find_request_type(std::string_view(find_kind(request.kind())->name));
  if (type == nullptr || needs_.options.server == nullptr)
    return {};
  auto& message = m::mutable_protobuf_in(content);
  if (!from.holder.empty() && is_node_write(*type, message))
    return node_conflict_failure(from.holder);
  return check_history(*needs_.options.server, node_.datacenter, seen, *type, message);
}

// One large frame can take longer than either side tolerates silence.
void link_porter::on_progress(inbound_number number) {
  auto& from = connections_.at(number);
  if (from.peer.only_enrolls ||
      now() - from.heard.value_or(from.since) < messages::limits::link_ping_interval / 2)
    return;
  if (is_revoked(from)) {
    from.checked_in.reset();  // a frame may be complete before the connection is closed
    return hang_up(number);
  }
  from.heard = now();
  from.parcel.set_pong(true);
  dispatch(from);
}

void link_porter::unpack(inbound_number number, const m::LinkRequest& request,
                         const m::SeenState& seen) {
  auto& from = connections_.at(number);
  const auto* kind = find_kind(request.kind());
  if (needs_.counts && !request.for_raft_peer())
    needs_.counts->requests.add();
  if (kind != nullptr && !(request.for_raft_peer() ? kind->for_raft_peer : kind->for_router))
    return refuse(number, request.ticket(), {errc::bad_request, "unknown RPC request"});
  if (kind == nullptr)
    return refuse(number, request.ticket(),
                  {errc::unknown_request,
                   "the server runs a version that does not support the RPC " + request.kind()});
  if (from.peer.only_enrolls && kind->name != m::EnrollRequest::descriptor()->name())
    return refuse(number, request.ticket(),
                  {errc::forbidden, "a node without a certificate may only request a certificate"});
  if (request.for_raft_peer() && !from.may_reach_raft)
    return refuse(number, request.ticket(),
                  {errc::forbidden, "only servers may make this request"});
  if (is_draining_ && !request.for_raft_peer() && !kind->one_way)
    return refuse(number, request.ticket(), shutting_down());
  caf::message content;
  if (!completes(fault_area::rpc, kind->name,
                 [&] { content = kind->from_bytes(request.content(), from.peer); }))
    return refuse(number, request.ticket(), internal_error());
  if (content.empty())
    return refuse(number, request.ticket(), {errc::bad_request, "malformed RPC request"});
  if (needs_.limits && !request.for_raft_peer() && !kind->one_way) {
    if (auto admitted = admit_from_link(*needs_.limits, *kind, content, now()); !admitted)
      return refuse(number, request.ticket(), admitted.error());
  }
  const auto to = request.for_raft_peer() ? caf::actor_cast<caf::strong_actor_ptr>(node_.raft_peer)
                                          : caf::actor_cast<caf::strong_actor_ptr>(node_.router);
  if (!to)
    return refuse(number, request.ticket(), not_ready());
  if (const auto standing = check_standing(from, request, seen, content); !standing)
    return refuse(number, request.ticket(), standing.error());
  if (kind->one_way) {
    confirm(number, request);
    if (content.match_elements<m::CancelQuery>())
      cancel_unadmitted(from, content.get_as<m::CancelQuery>(0).ticket());
    return relay(to, no_response, std::move(content));
  }
  const auto id = next_request_id();
  if (!request.for_raft_peer())
    make_cancelable(*kind, content);
  under_way_.emplace(id, asked{number, request.ticket(), kind, kind->query_ticket(content.get(0))});
  from.under_way.insert(id);
  if (request.for_raft_peer())
    return relay(to, id, std::move(content));
  auto arriving = classify(*kind, content, node_.datacenter);
  arriving.origin = from.origin;
  arriving.bytes = request.content().size();
  auto& entered = under_way_.at(id);
  entered.content = std::move(content);
  entered.is_read = arriving.kind == admission::request_class::read ||
                    arriving.kind == admission::request_class::watch;
  entered.is_relayed =
      from.may_reach_raft && entered.is_read && is_callers_read(*kind, entered.content);
  if (entered.query != 0)
    from.unadmitted[entered.query] = id;
  admission_->enter(id, arriving, [this, id](auto cause) { on_admission(id, !cause); });
}

void link_porter::on_admission(std::uint64_t id, bool may_run) {
  auto& request = under_way_.at(id);
  if (request.query != 0)
    connections_.at(request.by).unadmitted.erase(request.query);
  if (may_run)
    return relay(node_.router, id, std::move(request.content));
  refuse_unadmitted(id, admission::shed_failure(classify(*request.kind, request.content).kind));
}

void link_porter::cancel_unadmitted(connection& from, std::uint64_t query) {
  if (const auto waiting = from.unadmitted.extract(query)) {
    admission_->leave(waiting.mapped(), 0, true);
    refuse_unadmitted(waiting.mapped(), cancelled());
  }
}

void link_porter::refuse_unadmitted(std::uint64_t id, const failure& why) {
  const auto request = std::move(under_way_.extract(id).mapped());
  connections_.at(request.by).under_way.erase(id);
  refuse(request.by, request.ticket, why);
}

// -- answers --------------------------------------------------------------------------

bool link_porter::on_answer(envelope message) {
  const auto found = under_way_.find(message.request_id());
  if (found == under_way_.end()) {
    if (admission_)
      admission_->end_abandoned(message.request_id());
    return false;
  }
  const auto id = found->first;
  const auto request = found->second;
  under_way_.erase(found);
  connections_.at(request.by).under_way.erase(id);
  connections_.at(request.by).has_relayed_read |= request.is_relayed;
  const auto content = message.take_content();
  if (content.match_elements<caf::error>()) {
    admission_->leave(id, 0, true);
    const auto& why = content.get_as<caf::error>(0);
    // An actor here has ended, and with it this node: its connections may last a moment longer.
    refuse(request.by, request.ticket,
           why == caf::sec::request_receiver_down ? connection_lost() : from_caf(why));
    return true;
  }
  std::optional<std::string> bytes;
  const bool has_thrown = !completes(fault_area::rpc, request.kind->name,
                                     [&] { bytes = request.kind->answer_to_bytes(content); });
  admission_->leave(id,
                    bytes ? std::max(bytes->size(), plain_rows_size(*request.kind, content)) : 0);
  if (!bytes) {
    refuse(request.by, request.ticket,
           has_thrown ? internal_error() : failure{errc::failed, "unexpected RPC response type"});
    return true;
  }
  // Sending it would close the connection, and fail every other request on it.
  constexpr std::size_t framing_bytes = 64;
  if (const auto most = needs_.options.frames.frame_bytes_max;
      bytes->size() + framing_bytes > most) {
    messages::limit_reached<"link_frame_bytes_max">();
    refuse(request.by, request.ticket,
           {errc::too_large, "the response exceeds the RPC limit of " + std::to_string(most) +
                                 " bytes; request less, or send the request to a server"});
    return true;
  }
  m::LinkAnswer answer;
  answer.set_ticket(request.ticket);
  answer.set_content(std::move(*bytes));
  pack(request.by, std::move(answer), request.is_read);
  return true;
}

void link_porter::refuse(inbound_number to, std::uint64_t ticket, const failure& why) {
  if (needs_.counts)
    needs_.counts->errors.add();
  pack(to, refusal_of(ticket, why));
}

// Leaves with what the rest of this thread's turn brings.
void link_porter::pack(inbound_number to, m::LinkAnswer answer, bool is_read) {
  auto& one = connections_.at(to);
  if (one.backlog.empty() && !one.channel->is_backlogged()) {
    add_to_parcel(one, std::move(answer));
    return dispatch_later(to, one);
  }
  one.backlog.push(std::move(answer), is_read);
  limit_backlog(to, one);
}

// Closing the connection fails every request on it, so that is the last resort.
void link_porter::limit_backlog(inbound_number number, connection& of) {
  while (of.backlog.bytes() > needs_.options.frames.unsent_bytes_max) {
    messages::limit_reached<"link_unsent_bytes_max">();
    const auto ticket = of.backlog.shed();
    if (!ticket)
      return hang_up(number);
    admission::report_shed(admission::shed_cause::rpc_responses);
    of.backlog.push(refusal_of(*ticket, admission::shed_failure(admission::request_class::read)),
                    false);
  }
}

void link_porter::add_to_parcel(connection& to, m::LinkAnswer answer) {
  const auto bytes = answer.content().size();
  if (to.parcel_bytes > 0 && to.parcel_bytes + bytes > messages::limits::link_parcel_bytes_max)
    dispatch(to);
  to.parcel_bytes += bytes;
  *to.parcel.add_answers() = std::move(answer);
}

void link_porter::send_backlog(connection& to) {
  const auto before = to.backlog.bytes();
  while (!to.backlog.empty() && !to.channel->is_backlogged() &&
         before - to.backlog.bytes() < backlog_bytes_a_turn)
    add_to_parcel(to, to.backlog.pop());
}

void link_porter::confirm(inbound_number number, const m::LinkRequest& message) {
  auto& one = connections_.at(number);
  one.parcel.add_answers()->set_ticket(message.ticket());
  ++one.confirmations;
  one.confirmed_bytes += message.content().size();
  if (one.confirmations >= confirmations_max || one.confirmed_bytes >= confirmed_bytes_max)
    dispatch_later(number, one);
}

void link_porter::dispatch_later(inbound_number number, connection& to) {
  if (std::exchange(to.dispatch_is_due, true))
    return;
  home().post([this, number, keep = caf::strong_actor_ptr(ctrl())] {
    const auto found = connections_.find(number);
    if (found == connections_.end())
      return;
    auto& due = found->second;
    due.dispatch_is_due = false;
    send_backlog(due);
    dispatch(due);
    if (!due.backlog.empty() && !due.channel->is_backlogged())
      dispatch_later(number, due);
  });
}

void link_porter::dispatch(connection& to) {
  // A local server is bound only by the reads that it relays. With every pong, one that missed the
  // last write before a quorum loss could serve no stale read.
  const bool relays =
      std::exchange(to.has_relayed_read, to.has_relayed_read && !to.backlog.empty());
  if (const auto* own = needs_.options.server;
      own != nullptr && (!to.may_reach_raft || relays) && !to.peer.only_enrolls) {
    auto& state = *to.parcel.mutable_state();
    describe_state(*own, state);
    if (relays)
      state.set_policy_index(std::max(state.policy_index(), own->shown_index()));
  }
  to.parcel.set_identity_holder(to.holder);
  if (to.parcel.answers_size() > 0 || to.parcel.pong())
    to.channel->send(to.parcel);
  // A cleared message keeps its room, which is welcome but for large ones.
  if (to.parcel_bytes > messages::limits::link_parcel_bytes_max)
    m::LinkFrame().Swap(&to.parcel);
  to.parcel.Clear();
  to.parcel_bytes = to.confirmations = to.confirmed_bytes = to.unacknowledged_bytes = 0;
}

void link_porter::on_exit() {
  connections_.clear();
  under_way_.clear();
  admission_.reset();
  needs_ = {};
}

}  // namespace troupe::actors::link
