#include "actors/rpc/transport/peer_link_actor.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/make_message.hpp>

#include "actors/rpc/admission/admission_queue.hpp"
#include "actors/rpc/transport/consul_peers.hpp"
#include "actors/rpc/transport/failures.hpp"
#include "actors/rpc/transport/link_failure.hpp"
#include "actors/rpc/transport/link_porter_actor.hpp"
#include "actors/rpc/transport/peer_standing.hpp"
#include "actors/rpc/transport/raft_front.hpp"
#include "actors/rpc/transport/request_class.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/freshness.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::link {

using messages::failure;
using messages::result;

namespace {

// Deadlines are looked at in one sweep, so often at most.
constexpr nanoseconds shortest_sweep = std::chrono::milliseconds{10};
// A request's timeout does not count on a long path. This much more covers a dial and a loss.
constexpr int path_allowance_round_trips = 8;
constexpr nanoseconds path_allowance_max = std::chrono::seconds{5};
// Those of messages that nobody answers; requests are counted from 1.
constexpr std::uint64_t one_way_tickets = std::uint64_t{1} << 63;

}  // namespace

peer_link::peer_link(caf::actor_config& config, const node_context& node, peer_link_needs needs)
    : relay_actor(config, node),
      needs_(std::move(needs)),
      random_(node.random_seed()),
      core_(needs_.options.core, random_),
      window_(needs_.options.window),
      one_way_(needs_.options.one_way) {}

caf::behavior peer_link::make_behavior() {
  set_default_handler(caf::drop);
  // All else is passed on: see intercept().
  return {[this](const m::LinkStatusQuery&) { return status(); }};
}

void peer_link::on_exit() {
  close();
}

// -- messages -------------------------------------------------------------------------

bool peer_link::intercept(envelope message) {
  const auto* type = message.type();
  if (type == nullptr || message.is_response() || closed_)
    return false;
  if (*type == typeid(for_raft_peer)) {
    auto inner = static_cast<const for_raft_peer*>(message.value())->content;
    const auto& kind = *find_kind(*inner.type(0).second);
    take(message, kind, role::raft_peer, std::move(inner));
    return true;
  }
  const auto* kind = find_kind(*type);
  if (kind == nullptr)
    return false;
  take(message, *kind, kind->for_router ? role::router : role::raft_peer, message.take_content());
  return true;
}

void peer_link::take(envelope message, const message_kind& kind, role to, caf::message content) {
  if (core_.state() != link_state::up)
    scale_timing();
  request_shape shape;
  shape.bytes = kind.as_message(content.get(0)).ByteSizeLong();
  if (kind.one_way)
    return take_one_way({to, &kind, std::move(content)}, shape.bytes);
  shape.blocking = kind.blocks(content.get(0));
  shape.use = use_of(kind, content);
  // The failover between datacenters depends on blocking queries too.
  if (needs_.server.datacenter() != needs_.own.datacenter())
    shape.use = link_use::request;
  const auto patience = kind.patience(content.get(0), node_.hold_timeout);
  shape.arrived = now();
  shape.deadline = shape.arrived +
                   (shape.blocking ? patience : std::min(patience, needs_.options.request_timeout));
  // Like a blocking query, it must not wait behind a window that an overloaded server keeps full.
  const auto caller = classify(kind, content, needs_.server.datacenter());
  shape.blocking = shape.blocking || caller.kind == admission::request_class::priority;
  // Nor may it fill the window while it waits for another datacenter.
  shape.blocking = shape.blocking || caller.needs == admission::dependency::other_datacenter;
  shape.needs_leader = caller.needs == admission::dependency::leader;
  shape.flow = std::hash<std::string_view>{}(caller.token) + static_cast<std::size_t>(caller.kind);
  const auto query = kind.query_ticket(content.get(0));
  const bool outlasts_stall = must_await_response(kind, content);
  take_request({to, &kind, std::move(content), query, message.promise(*this), outlasts_stall},
               shape);
}

void peer_link::take_one_way(held_message held, std::size_t bytes) {
  // Answered here: the other node may be of a version that does not answer what it forgets.
  if (const auto found = queries_.find(held.kind->query_ticket(held.content.get(0)));
      found != queries_.end()) {
    if (auto forgotten = finish(found->second))
      forgotten->promise.deliver(to_caf(cancelled()));
  }
  const bool fits = bytes < needs_.options.frames.frame_bytes_max;
  if (fits && core_.want(now(), link_use::watch)) {
    const auto dropped = one_way_.push(std::move(held), bytes);
    counted_.one_way_dropped += dropped;
    if (dropped > 0)
      messages::limit_reached<"link_one_way_queue_max">();
  } else {
    ++counted_.one_way_dropped;
  }
  pump();
  carry_out();
}

void peer_link::take_request(held_request held, const request_shape& shape) {
  if (shape.bytes >= needs_.options.frames.frame_bytes_max) {
    messages::limit_reached<"link_frame_bytes_max">();
    ++counted_.failed;
    return held.promise.deliver(to_caf(request_too_large()));
  }
  const auto query = held.query;
  // Writes that still wait have not told their routers of the stall, so this request does.
  if (!core_.want(now(), shape.use) || (!stalled_.empty() && core_.state() != link_state::up)) {
    ++counted_.failed;
    held.promise.deliver(to_caf(unreachable()));
  } else if (const auto ticket = window_.admit(held, shape)) {
    if (query != 0)
      queries_[query] = *ticket;
  } else {
    ++counted_.shed;
    admission::report_shed(admission::shed_cause::rpc_requests);
    if (shape.blocking)
      messages::limit_reached<"link_blocking_queries_max">();
    else
      messages::limit_reached<"link_queue_requests_max">();
    held.promise.deliver(to_caf(shed()));
  }
  pump();
  carry_out();
}

// -- to the other node ------------------------------------------------------------------

// Sends what may be sent now. What a cancellation names was packed before it.
void peer_link::pump() {
  if (core_.state() != link_state::up)
    return;
  for (const auto at = now(); const auto ticket = window_.overdue(at);) {
    ++counted_.shed;
    admission::report_shed(admission::shed_cause::rpc_requests);
    messages::limit_reached<"admission_wait_max">();
    auto held = finish(*ticket);
    held->promise.deliver(
        to_caf(admission::shed_failure(classify(*held->kind, held->content).kind)));
  }
  while (auto next = window_.next()) {
    auto& held = *next->second;
    ++counted_.requests;
    const auto name = feature_level_name(*held.kind, held.content.get(0));
    held.names_feature_level = !name.empty();
    pack(next->first.value, held.to, *held.kind, name.empty() ? held.kind->name : name,
         held.content);
  }
  while (auto next = one_way_.next()) {
    ++counted_.one_way;
    const auto ticket = one_way_tickets | ++last_one_way_;
    unconfirmed_.emplace(ticket, next->second);
    pack(ticket, next->first.to, *next->first.kind, next->first.kind->name, next->first.content);
  }
}

// Leaves with what the rest of this thread's turn brings.
void peer_link::pack(std::uint64_t ticket, role to, const message_kind& kind,
                     const std::string& name, caf::message& content) {
  auto bytes = kind.as_message(content.get(0)).SerializeAsString();
  content = {};
  if (parcel_bytes_ > 0 && parcel_bytes_ + bytes.size() > messages::limits::link_parcel_bytes_max)
    dispatch();
  parcel_bytes_ += bytes.size();
  auto& request = *parcel_.add_requests();
  request.set_ticket(ticket);
  request.set_kind(name);
  request.set_content(std::move(bytes));
  request.set_for_raft_peer(to == role::raft_peer);
  dispatch_later();
}

void peer_link::dispatch_later() {
  if (std::exchange(dispatch_is_due_, true))
    return;
  home().post([this, keep = caf::strong_actor_ptr(ctrl())] {
    dispatch_is_due_ = false;
    dispatch();
  });
}

void peer_link::dispatch() {
  if (needs_.options.seen != nullptr)
    needs_.options.seen->describe(needs_.server.datacenter(), server_history_,
                                  *parcel_.mutable_seen());
  if (channel_ && (parcel_.requests_size() > 0 || parcel_.ping()))
    channel_->send(parcel_);
  // A cleared message keeps its room, which is welcome but for large ones.
  if (parcel_bytes_ > messages::limits::link_parcel_bytes_max)
    m::LinkFrame().Swap(&parcel_);
  parcel_.Clear();
  parcel_bytes_ = 0;
}

// -- from the other node ------------------------------------------------------------------

void peer_link::note_state(const m::ServerState& state) {
  server_history_ = {state.cluster_id(), state.generation()};
  if (needs_.options.seen != nullptr)
    needs_.options.seen->note(needs_.server.datacenter(), state, needs_.server.id());
}

// A client's knowledge must not count as outdated only because this link asks rarely.
void peer_link::vouch(bool has_heard) {
  const auto due = core_.next_ping();
  if (needs_.options.seen == nullptr || needs_.own.server() || (!has_heard && due >= vouched_for_))
    return;
  vouched_for_ = due;
  needs_.options.seen->expect_report(needs_.server.id(), delay_until(due, now()));
}

void peer_link::on_frame(const m::LinkFrame& frame) {
  note_state(frame.state());  // before anybody sees a response
  if (const auto& holder = frame.identity_holder();
      std::exchange(is_taken_for_clone_, !holder.empty()) || !holder.empty())
    report_node_conflict(needs_.own.node(), needs_.own.gossip_address(), holder);
  if (const time_point pinged{nanoseconds{frame.pinged_at_ns()}};
      pinged > time_point{} && pinged <= now())
    core_.on_round_trip(now() - pinged);
  window_.set_leaderless(std::chrono::milliseconds(frame.state().lag_ms()) >
                         messages::limits::outdated_after);
  for (const auto& answer : frame.answers())
    on_answer(answer);
  if (frame.drained()) {
    for (auto& request : window_.drain()) {
      const bool may_have_run = request.sent && is_repeatable(*request.held.kind);
      request.held.promise.deliver(to_caf(may_have_run ? connection_lost() : shutting_down()));
    }
    lose(shutting_down().detail);
    return carry_out();
  }
  if (is_taken_for_clone_ && needs_.options.is_own_address &&
      needs_.options.is_own_address(frame.identity_holder())) {
    needs_.own.set_gossip_address(frame.identity_holder());
    lose("the server knows this node by another of its addresses");
    return carry_out();
  }
  if (frame.pong() || frame.answers_size() > 0)  // a pong may be behind large responses
    core_.on_pong(now(), window_.most_urgent_use());
  vouch(true);
  pump();
  carry_out();
}

void peer_link::on_answer(const m::LinkAnswer& answer) {
  if (on_confirmed(answer.ticket()))
    return;
  auto held = finish({answer.ticket()});
  if (!held)
    return;  // too late
  ++counted_.answers;
  respond(*held, answer);
}

void peer_link::respond(held_request& held, const m::LinkAnswer& answer) {
  if (answer.has_failure()) {
    const auto why = decode_failure(answer.failure());
    // A refusal with a reason, such as that the servers run Consul, has another remedy.
    const bool is_older = held.names_feature_level && why.code == messages::errc::unknown_request &&
                          why.reason == messages::error_reason::none;
    return held.promise.deliver(to_caf(is_older ? messages::needs_finalized_upgrade() : why));
  }
  caf::message content;
  if (!completes(fault_area::rpc, held.kind->name,
                 [&] { content = held.kind->answer_from_bytes(answer.content()); }))
    return held.promise.deliver(to_caf(internal_error()));
  if (content.empty())
    held.promise.deliver(to_caf(malformed_answer()));
  else
    held.promise.deliver(std::move(content));
}

// True: that was a message that nobody answers, handled or not.
bool peer_link::on_confirmed(std::uint64_t ticket) {
  if ((ticket & one_way_tickets) == 0)
    return false;
  if (const auto found = unconfirmed_.find(ticket); found != unconfirmed_.end()) {
    one_way_.on_confirmed(found->second);
    unconfirmed_.erase(found);
  }
  return true;
}

std::optional<peer_link::held_request> peer_link::finish(request_ticket ticket) {
  auto held = window_.finish(ticket);
  if (held && held->query != 0)
    queries_.erase(held->query);
  return held;
}

// -- connecting -------------------------------------------------------------------------

// Null: troupe's.
const foreign_protocol* peer_link::protocol() const {
  const bool is_raft_peer =
      needs_.own.server() && needs_.server.datacenter() == needs_.own.datacenter();
  return needs_.server.runs_consul() && !is_raft_peer ? needs_.options.consul.get() : nullptr;
}

void peer_link::scale_timing() {
  if (!needs_.options.pool_members)
    return;
  const auto usual = scaled_for_pool(needs_.options.core, needs_.options.pool_members());
  core_.set_options(protocol() == nullptr ? usual : protocol()->timing(usual));
}

void peer_link::move_to(const m::KnownServer& server) {
  const auto former = std::exchange(needs_.server, server);
  if (former.runs_consul() != server.runs_consul()) {
    lose("the server has switched between Consul and troupe");
    is_unreachable_ = false;
    return end_backoff();
  }
  // A leader checks a server at a new address over this link, so the former one must not respond.
  // Other links keep a working connection, since closing it would fail writes.
  if (!needs_.own.process().ends_with(raft_suffix) ||
      (former.address() == server.address() && former.port() == server.port()))
    return;
  lose("the server's address has changed");
  end_backoff();
}

void peer_link::end_backoff() {
  core_.end_backoff(now());
  carry_out();
}

dial_plan peer_link_needs::plan() const {
  return {.to = {server.address(), static_cast<std::uint16_t>(server.port())},
          .from_address = own_address,
          .own = own,
          .make_stream =
              options.stream_to ? options.stream_to(server.datacenter()) : options.dialled_stream};
}

void peer_link::dial_peer() {
  auto plan = needs_.plan();
  // The server would close a stalled connection that has the same name.
  plan.own.mutable_process()->insert(0, std::to_string(stalls_) + "/");
  plan.time = core_.dial_timeout();
  plan.connect_time = core_.connect_timeout();
  plan.on_connected = [this, attempt = ++attempt_](nanoseconds round_trip) {
    if (attempt != attempt_)
      return;
    core_.on_connected(round_trip);
    if (needs_.server.datacenter() != needs_.own.datacenter())
      path_allowance_ = std::min(path_allowance_round_trips * round_trip, path_allowance_max);
  };
  auto done = [this, attempt = attempt_,
               keep = caf::strong_actor_ptr(ctrl())](messages::result<connected> outcome) {
    if (!closed_ && attempt == attempt_)
      on_dialled(std::move(outcome));
  };
  if (protocol() != nullptr)
    protocol()->dial(home(), plan, std::move(done));
  else
    needs_.dial(home().context(), plan, std::move(done));
}

void peer_link::on_dialled(result<connected>&& outcome) {
  is_unreachable_ = !outcome;
  if (!outcome) {
    auto why = outcome.error().detail;
    if (needs_.server.runs_consul() && protocol() == nullptr &&
        is_handshake_rejection(outcome.error())) {
      why = fmt::format("server {} runs Consul: {}", m::go_quote(needs_.server.node()),
                        consul_is_incompatible);
      if (may_log_consul_peer(false))
        log::warn("rpc: {}", why);
    }
    lose(why, outcome.error().reason);
    return carry_out();
  }
  if (protocol() == nullptr && outcome->peer.node_id() != needs_.server.id()) {
    if (needs_.options.on_replaced && outcome->peer.node() == needs_.server.node())
      needs_.options.on_replaced(needs_.server.id());
    lose("a different node responded at this address: " + outcome->peer.node());
    return carry_out();
  }
  const auto keep = caf::strong_actor_ptr(ctrl());
  if (protocol() != nullptr)
    channel_ = protocol()->open(home(), needs_, std::move(outcome->stream));
  else
    channel_ = std::make_unique<frame_channel>(home().context(), std::move(outcome->stream),
                                               needs_.options.frames, link_channel::needs());
  channel_->set_handlers(
      {.on_frame = [this, keep](const m::LinkFrame& frame) { on_frame(frame); },
       .on_end =
           [this, keep](const std::string& why) {
             lose(why,
                  m::error_reason::server_silent);  // until a dial says more
             carry_out();
           },
       .on_progress = [this] { core_.on_pong(now(), window_.most_urgent_use()); }});
  ++counted_.connects;
  core_.on_up(now());
  pump();
  carry_out();
}

// -- the end of a connection --------------------------------------------------------------

void peer_link::close() {
  if (std::exchange(closed_, true))
    return;
  last_error_ = {.detail = "the server has left"};
  sweep_timer_.cancel();
  stalled_.clear();
  core_.on_lost(now());
  vouch(false);
  forget_connection();
  fail_all();
}

void peer_link::lose(const std::string& why, m::error_reason reason) {
  last_error_ = {.detail = why, .reason = reason};
  ++(core_.state() == link_state::up ? counted_.losses : counted_.dials_failed);
  core_.on_lost(now());
  forget_connection();
  fail_all();
}

void peer_link::forget_connection() {
  ++attempt_;
  channel_.reset();
  unconfirmed_.clear();
  parcel_.Clear();
  parcel_bytes_ = 0;
}

void peer_link::fail_all() {
  for (auto& request : window_.drain()) {
    ++counted_.failed;
    request.held.promise.deliver(to_caf(request.sent ? connection_lost() : unreachable()));
  }
  queries_.clear();
  counted_.one_way_dropped += one_way_.clear();
}

// New requests get a new connection: after a partition, TCP's backoff keeps this one silent.
void peer_link::set_stalled_connection_aside() {
  dispatch();
  stalled_connection::pending_writes writes;
  for (auto& request : window_.drain()) {
    if (request.sent && request.held.outlasts_stall) {
      auto& write = writes[request.ticket.value];
      write.deadline = request.deadline;
      write.respond = [held = std::move(request.held)](const m::LinkAnswer& answer) mutable {
        respond(held, answer);
      };
    } else {
      ++counted_.failed;
      request.held.promise.deliver(to_caf(request.sent ? connection_lost() : unreachable()));
    }
  }
  if (writes.empty())
    return;
  ++stalls_;
  if (stalled_.empty())
    tick_stalled_later();
  stalled_.emplace_back(std::move(channel_), std::move(writes),
                        [this](const m::ServerState& state) { note_state(state); });
}

void peer_link::tick_stalled_later() {
  // Often enough that a timeout reaches the caller before its own.
  home().post_after(
      messages::limits::patience_for_way_back / 2, [this, keep = caf::strong_actor_ptr(ctrl())] {
        for (auto& connection : stalled_)
          connection.tick(now());
        stalled_.remove_if([](const auto& connection) { return connection.is_done(); });
        core_.want(now(), link_use::background);  // no request waits for a dial meanwhile
        carry_out();
        if (!stalled_.empty())
          tick_stalled_later();
      });
}

failure peer_link::unreachable() const {
  auto why = no_connection(
      needs_.own_address == "0.0.0.0" || needs_.own_address == "::" ? "" : needs_.own_address,
      to_text({needs_.server.address(), static_cast<std::uint16_t>(needs_.server.port())}),
      last_error_.detail);
  why.reason = last_error_.reason;
  return why;
}

// -- time --------------------------------------------------------------------------------------

void peer_link::sweep() {
  const auto at = now();
  for (auto& [ticket, held] : window_.expire(at - path_allowance_)) {
    ++counted_.timeouts;
    messages::limit_reached<"link_request_timeout">();
    queries_.erase(held.query);
    held.promise.deliver(to_caf(no_answer()));
  }
  scale_timing();
  core_.tick(at, window_.most_urgent_use());
  pump();
  carry_out();
}

void peer_link::carry_out() {
  if (closed_)
    return;
  for (auto output = core_.take_output(); output.dial || output.ping || output.dial_is_late ||
                                          output.hang_up != link_output::reason::none;
       output = core_.take_output()) {
    switch (output.hang_up) {
      case link_output::reason::none:
        break;
      case link_output::reason::timed_out:
        is_unreachable_ = true;
        ++counted_.dials_failed;
        last_error_ = {.detail = "i/o timeout", .reason = m::error_reason::server_silent};
        break;
      case link_output::reason::missed_pings:
        ++counted_.losses;
        last_error_ = {.detail = "the server is not responding",
                       .reason = m::error_reason::server_silent};
        set_stalled_connection_aside();
        break;
      case link_output::reason::unused:
        break;
    }
    if (output.hang_up != link_output::reason::none) {
      forget_connection();
      fail_all();
    }
    if (output.dial_is_late) {
      last_error_ = {.detail = "i/o timeout", .reason = m::error_reason::server_silent};
      fail_all();
    }
    if (output.ping) {
      parcel_.set_ping(true);
      parcel_.set_pinged_at_ns(static_cast<std::uint64_t>(now().time_since_epoch().count()));
      dispatch_later();
    }
    if (output.dial)
      dial_peer();
  }
  vouch(false);
  const auto due =
      std::min(core_.next_deadline() - path_allowance_, window_.next_deadline()) + path_allowance_;
  sweep_timer_.fire_by(std::max(due, now() + shortest_sweep));
}

m::LinkStatus peer_link::status() const {
  m::LinkStatus status;
  *status.mutable_server() = needs_.server;
  status.set_state(std::string(name_of(core_.state())));
  status.set_connects(counted_.connects);
  status.set_losses(counted_.losses);
  status.set_dials_failed(counted_.dials_failed);
  status.set_requests(counted_.requests);
  status.set_answers(counted_.answers);
  status.set_timeouts(counted_.timeouts);
  status.set_shed(counted_.shed);
  status.set_failed(counted_.failed);
  status.set_one_way(counted_.one_way);
  status.set_one_way_dropped(counted_.one_way_dropped);
  status.set_in_flight(window_.in_flight() + window_.blocking());
  status.set_queued(window_.queued());
  status.set_last_error(last_error_.detail);
  return status;
}

spawned_connection spawn_peer_link(const node_context& node, peer_link_needs needs) {
  const caf::actor actor = node.system->spawn<peer_link>(node, std::move(needs));
  return {actor, static_cast<peer_link*>(caf::actor_cast<caf::abstract_actor*>(actor))};
}

}  // namespace troupe::actors::link
