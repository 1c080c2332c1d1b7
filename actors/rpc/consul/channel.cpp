#include "actors/rpc/consul/channel.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "actors/rpc/consul/connection.hpp"
#include "actors/rpc/consul/dial.hpp"
#include "actors/rpc/consul/server_standing.hpp"
#include "actors/rpc/consul/transfers.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/transport/consul_peers.hpp"
#include "actors/rpc/transport/failures.hpp"
#include "actors/rpc/transport/link_failure.hpp"
#include "actors/rpc/transport/message_kinds.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"

namespace troupe::actors::consul {

namespace {

using namespace std::chrono_literals;

// Far rarer than to troupe's servers, because each costs a Consul server more.
constexpr auto busy_ping_interval = 1s;
constexpr auto quiet_ping_interval = 5s;
// A larger response is translated on a worker thread, since gossip shares this one.
constexpr std::size_t inline_response_bytes = std::size_t{1} << 20;

// Without service:read, a query for a service's proxies does not block, and its caller would spin.
bool lacks_index(const call_result& response) {
  return response && find_member(*response, "Index") == std::string_view("\0", 1);
}

struct open_request {
  open_request(boost::asio::io_context& io, exchange given) : calls(std::move(given)), timer(io) {}

  exchange calls;
  boost::asio::steady_timer timer;
  std::uint64_t ticket = 0;
  link::time_point arrived = steady_now();
  std::vector<std::uint64_t> callers;  // at the connection
  // These wait while a worker thread has `calls`.
  std::vector<std::pair<std::string, std::shared_ptr<const call_result>>> responses;
  bool is_wait_over = false;
  bool has_news = false;
  bool is_busy = false;
};

class translator : public std::enable_shared_from_this<translator> {
 public:
  translator(io_thread& home, local_agent agent, transfer_server server,
             std::function<bool()> has_troupe_server)
      : home_(home),
        agent_(std::move(agent)),
        server_(std::move(server)),
        has_troupe_server_(std::move(has_troupe_server)) {}

  void start(std::unique_ptr<net::byte_stream> stream) {
    connection_ = std::make_shared<connection>(home_.context(), std::move(stream));
    connection_->start({.on_received = [this](bool has_pong) { on_received(has_pong); },
                        .on_end = [this](const m::failure& why) { on_end(why); },
                        .on_restore = [this] { standing_.on_restore(standing_.epoch()); }});
  }

  void close() {
    connection_->close();
    requests_.clear();
    handlers = {};
  }

  void on_frame(const m::LinkFrame& frame) {
    if (frame.has_seen() && frame.seen().epoch() != standing_.epoch()) {
      // The router sends them again, without their index. Callers may bring old ones for a while.
      fail_watches(
          {m::errc::overloaded, "the servers' state was replaced", m::error_reason::overloaded},
          false);
      reads_first_until_ = steady_now() + 15s;
    }
    if (frame.has_seen())
      standing_.on_seen(frame.seen(), frame.seen().cluster_id() == 0 && has_troupe_server_());
    // Any recent response does as a pong.
    const bool needs_pong = !refresh_standing() && frame.ping();
    if (needs_pong && steady_now() < responded_ + busy_ping_interval)
      outgoing().set_pong(true);
    else if (needs_pong)
      connection_->ping();
    for (const auto& request : frame.requests()) {
      if (standing_.is_known())
        accept(request);
      else
        held_.push_back(request);
    }
  }

  link::link_channel::needs handlers;
  versions::release version = versions::oldest;

 private:
  using request_pointer = std::shared_ptr<open_request>;

  // -- the server's state -----------------------------------------------------------------

  bool refresh_standing() {
    const bool is_urgent = is_in_doubt_ || standing_.is_outdated() || !standing_.admit();
    const auto interval = is_urgent ? 250ms : quiet_ping_interval - 250ms;
    if (is_refreshing_ || (standing_.is_known() && steady_now() < refreshed_ + interval))
      return false;
    is_refreshing_ = true;
    standing_.on_probe();
    is_in_doubt_ = false;
    refreshed_ = steady_now();
    connection_->call({{}, "Status.RaftStats", object()}, {},
                      [this](const auto& response, bool) { on_stats(*response); });
    return true;
  }

  void on_stats(const call_result& response) {
    is_refreshing_ = false;
    const auto stats = response ? m::msgpack::decoder(*response).next() : value();
    standing_.on_stats(stats ? *stats : value());
    outgoing().set_pong(true);
    for (const auto& request : std::exchange(held_, {}))
      accept(request);
    if (standing_.is_outdated())
      fail_watches(outdated_failure(), true);
  }

  void fail_watches(const m::failure& why, bool only_with_choice) {
    for (const auto& [ticket, request] : std::map(requests_)) {
      if (request->calls.options().min_index() > 0 &&
          (!only_with_choice || request->calls.context().needs_current()))
        respond(ticket, why);
    }
  }

  // -- requests ---------------------------------------------------------------------------

  void accept(const m::LinkRequest& sent) {
    if (m::CancelQuery cancel;
        sent.kind() == "CancelQuery" && cancel.ParseFromString(sent.content())) {
      if (const auto found = queries_.find(cancel.ticket()); found != queries_.end())
        forget(found->second);
      return respond(sent.ticket(), std::string());
    }
    // The name may include a feature level. The request table decides what Consul can do.
    const auto* kind = link::find_kind(sent.kind());
    const auto* type = kind == nullptr ? nullptr : find_request_type(std::string_view(kind->name));
    if (type == nullptr || sent.for_raft_peer())
      return respond(sent.ticket(), unsupported(sent.kind()));
    std::unique_ptr<Message> message(type->is.request->New());
    if (!message->ParseFromString(sent.content()))
      return respond(sent.ticket(),
                     m::failure{m::errc::bad_request, "the request has text that is not UTF-8"});
    if (auto admitted = admit(*type, *message); !admitted)
      return respond(sent.ticket(), admitted.error());
    if (const auto* archive = dynamic_cast<const m::ReadArchive*>(message.get()))
      return read_snapshot(
          home_.context(), server_, *archive,
          [alive = shared_from_this(),
           ticket = sent.ticket()](const m::result<m::ArchivePiece>& piece) {
            alive->respond(ticket, piece ? call_result(piece->SerializeAsString()) : piece.error());
          });
    const auto request = std::make_shared<open_request>(
        home_.context(), exchange(agent_, std::move(message), *type->is.response, version));
    request->ticket = sent.ticket();
    if (request->arrived < reads_first_until_)
      request->calls.read_first();
    requests_[request->ticket] = request;
    if (const auto query = request->calls.context().ticket(); query != 0)
      queries_[query] = request->ticket;
    advance(request);
  }

  m::result<void> admit(const request_type& type, const Message& request) const {
    if (auto admitted = standing_.admit(); !admitted)
      return admitted;
    if (type.context(request).needs_current() && standing_.is_outdated())
      return outdated_failure();
    if (connection_->is_full() && type.blocks(request))
      return link::shed();
    return {};
  }

  void advance(const request_pointer& request) {
    request->has_news = std::exchange(request->is_busy, true);
    if (request->has_news)
      return;
    for (auto& [key, response] : std::exchange(request->responses, {}))
      request->calls.on_response(key, std::move(response));
    if (request->is_wait_over)
      request->calls.end_wait();
    const auto step = std::make_shared<exchange::step>();
    const auto work = [&calls = request->calls, step] {
      if (!completes(fault_area::rpc, "a request to Consul", [&] { *step = calls.run(); }))
        step->outcome = internal_error();
    };
    const auto done = [alive = shared_from_this(), request, step] {
      alive->carry_out(request, *step);
    };
    if (request->calls.response_bytes() > inline_response_bytes)
      return home_.run_beside(work, done);
    work();
    done();
  }

  void carry_out(const request_pointer& request, exchange::step& step) {
    request->is_busy = false;
    if (!requests_.contains(request->ticket))
      return;
    if (static log_limit limit; !step.warning.empty() && limit.may_tell())
      log::warn("rpc: {}", step.warning);
    if (step.outcome)
      return respond(request->ticket, *std::move(step.outcome));
    const auto wait = arm_timer(request);
    for (auto& call : step.calls) {
      auto then = [this, weak = std::weak_ptr(request), key = call.key, min_index = call.min_index](
                      auto response, bool is_full_wait) {
        const auto waiting = weak.lock();  // forget() abandons its calls
        if (min_index == 1 && !waiting->is_busy && lacks_index(*response)) {
          waiting->calls.limit_wait(agent_.token_ttl);
          arm_timer(waiting);
          return;
        }
        waiting->responses.emplace_back(key, std::move(response));
        waiting->is_wait_over = waiting->is_wait_over || (min_index != 0 && is_full_wait);
        advance(waiting);
      };
      request->callers.push_back(connection_->call(std::move(call), wait, std::move(then)));
    }
    if (request->has_news)
      advance(request);
  }

  // Ends a wait that no call of its own ends. Returns what is left of it.
  link::nanoseconds arm_timer(const request_pointer& request) {
    const auto& options = request->calls.options();
    if (options.min_index() == 0 || request->is_wait_over)
      return 1ms;
    const auto wait = std::min<std::chrono::milliseconds>(query_time(options.wait_ms()),
                                                          request->calls.wait_max());
    const auto elapsed = steady_now() - request->arrived;
    request->timer.expires_after(with_most_jitter(wait) + 50ms - elapsed);
    request->timer.async_wait(
        [this, weak = std::weak_ptr(request)](const boost::system::error_code& canceled) {
          if (const auto waiting = canceled ? nullptr : weak.lock()) {
            waiting->is_wait_over = true;
            advance(waiting);
          }
        });
    return std::max<link::nanoseconds>(wait - elapsed, 1ms);
  }

  void forget(std::uint64_t ticket) {
    const auto ended = requests_.extract(ticket);
    if (!ended)
      return;
    queries_.erase(ended.mapped()->calls.context().ticket());
    for (const auto caller : ended.mapped()->callers)
      connection_->abandon(caller);
  }

  // -- to the link --------------------------------------------------------------------------

  void respond(std::uint64_t ticket, call_result outcome) {
    forget(ticket);
    auto& response = *outgoing().add_answers();
    response.set_ticket(ticket);
    if (outcome)
      return response.set_content(*std::move(outcome));
    const auto& why = outcome.error();
    is_in_doubt_ = is_in_doubt_ || why.code == m::errc::no_leader;
    // A token's denial does not carry this text to its caller.
    if (static log_limit limit; why.code == m::errc::forbidden &&
                                why.reason == m::error_reason::servers_not_upgraded &&
                                limit.may_tell())
      log::warn("rpc: denying access: {}", why.detail);
    const bool lacks_method =
        why.code == m::errc::unknown_request && why.reason == m::error_reason::none;
    link::encode_failure(lacks_method ? unsupported("this request (" + why.detail + ")") : why,
                         *response.mutable_failure());
  }

  // Delivered in a later turn, because the link may close this channel in response.
  m::LinkFrame& outgoing() {
    if (!std::exchange(is_delivery_due_, true))
      home_.post([this, alive = shared_from_this()] {
        is_delivery_due_ = false;
        auto frame = std::exchange(outgoing_, {});
        *frame.mutable_state() = standing_.state();
        if (const auto deliver = handlers.on_frame)
          deliver(frame);
      });
    return outgoing_;
  }

  void on_received(bool has_pong) {
    if (!has_pong)
      responded_ = steady_now();
    if (has_pong)
      outgoing().set_pong(true);
    else if (handlers.on_progress)
      handlers.on_progress();
  }

  void on_end(const m::failure& why) {
    static log_limit limit;
    if (why.code != m::errc::maybe_done && limit.may_tell())
      log::warn("rpc: closed the connection to the Consul server {}: {}", to_text(server_.plan.to),
                why.detail);
    for (const auto& request : std::exchange(held_, {}))
      respond(request.ticket(), m::failure{m::errc::not_sent, why.detail});
    while (!requests_.empty())
      respond(requests_.begin()->first, m::failure{m::errc::maybe_done, why.detail});
    home_.post([alive = shared_from_this(), why] {
      if (const auto report = alive->handlers.on_end)
        report(why.detail);
    });
  }

  io_thread& home_;
  local_agent agent_;
  transfer_server server_;
  std::function<bool()> has_troupe_server_;
  std::shared_ptr<connection> connection_;
  server_standing standing_;
  link::time_point refreshed_;
  link::time_point responded_;
  link::time_point reads_first_until_;
  std::vector<m::LinkRequest> held_;                   // until the standing is known
  std::map<std::uint64_t, request_pointer> requests_;  // by the link's ticket
  std::map<std::uint64_t, std::uint64_t> queries_;     // those tickets, by CancelQuery's
  m::LinkFrame outgoing_;
  bool is_delivery_due_ = false;
  bool is_refreshing_ = false;
  bool is_in_doubt_ = false;
};

class consul_channel final : public link::link_channel {
 public:
  // The link keeps `server` current, and outlives its channel.
  consul_channel(std::shared_ptr<translator> state, const m::KnownServer& server)
      : state_(std::move(state)), server_(server) {}
  ~consul_channel() override { state_->close(); }
  consul_channel(const consul_channel&) = delete;
  consul_channel& operator=(const consul_channel&) = delete;

  void set_handlers(needs what) override { state_->handlers = std::move(what); }
  void send(m::LinkFrame& frame) override {
    state_->version = servers_version(server_.consul_version());
    state_->on_frame(frame);
  }

 private:
  std::shared_ptr<translator> state_;
  const m::KnownServer& server_;
};

class consul_protocol final : public link::foreign_protocol {
 public:
  consul_protocol(local_agent agent, bool uses_tls, handshake_observer on_handshake)
      : agent_(std::move(agent)), uses_tls_(uses_tls), on_handshake_(std::move(on_handshake)) {}

  link::link_core_options timing(link::link_core_options usual) const override {
    usual.ping_interval = busy_ping_interval;
    usual.watch_ping_interval = usual.idle_ping_interval = quiet_ping_interval;
    return usual;
  }

  void dial(io_thread& home, const link::dial_plan& plan,
            std::function<void(m::result<link::connected>)> done) const override {
    consul::dial(home.context(), plan, connection_type::yamux, uses_tls_,
                 [done = std::move(done), report = on_handshake_](m::result<link::connected> made) {
                   if (made || link::is_handshake_rejection(made.error()))
                     report(made.has_value());
                   done(std::move(made));
                 });
  }

  std::unique_ptr<link::link_channel> open(
      io_thread& home, const link::peer_link_needs& needs,
      std::unique_ptr<net::byte_stream> stream) const override {
    auto agent = agent_;
    agent.datacenter = needs.server.datacenter();
    auto state = std::make_shared<translator>(
        home, std::move(agent), transfer_server{needs.plan(), uses_tls_}, needs.has_troupe_server);
    state->start(std::move(stream));
    return std::make_unique<consul_channel>(std::move(state), needs.server);
  }

 private:
  local_agent agent_;
  bool uses_tls_;
  handshake_observer on_handshake_;
};

}  // namespace

std::shared_ptr<const link::foreign_protocol> make_protocol(local_agent agent, bool uses_tls,
                                                            handshake_observer on_handshake) {
  agent.token_ttl = std::max<std::chrono::milliseconds>(agent.token_ttl, 1s);
  return std::make_shared<consul_protocol>(std::move(agent), uses_tls, std::move(on_handshake));
}

}  // namespace troupe::actors::consul
