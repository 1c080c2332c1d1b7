#include "actors/rpc/transport/handshake.hpp"

#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include "actors/net/async_stream.hpp"
#include "actors/net/listener.hpp"
#include "actors/net/tls_stream.hpp"
#include "actors/rpc/transport/connect_from.hpp"
#include "actors/rpc/transport/consul_peers.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/rpc/transport/handshake_queue.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/go_words.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/error_reason.hpp"
#include "messages/limit_reached.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::link {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

// Handshakes that run at a time. One that takes longer than slow_handshake waits for its peer, not
// for the CPU, and no longer counts.
constexpr std::size_t running_handshakes = 32;
constexpr std::chrono::milliseconds slow_handshake{500};

// A peer that gave up while it was queued is not worth a signature.
bool has_hung_up(int socket) {
  pollfd watched{.fd = socket, .events = POLLRDHUP, .revents = 0};
  return ::poll(&watched, 1, 0) > 0;
}

// The kernel notices a peer that is gone even when nobody pings over this connection.
void watch_over(int socket) {
  const auto set = [socket](int level, int option, int value) {
    ::setsockopt(socket, level, option, &value, sizeof(value));
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 15);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 5);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, 30'000);
}

// One connection until it carries frames: a greeting each way, one deadline for all of it. Ends
// exactly once, by release() or fail().
class exchange : public std::enable_shared_from_this<exchange> {
 public:
  exchange(asio::io_context& io, std::function<void(failure)> on_failed)
      : io_(io), timer_(io), on_failed_(std::move(on_failed)) {}

  void arm(std::chrono::nanoseconds time, bool is_inbound = false) {
    timer_.expires_after(time);
    timer_.async_wait([self = shared_from_this(), is_inbound](const error_code& cancelled) {
      if (cancelled || self->over_)
        return;
      if (is_inbound)
        messages::limit_reached<"link_handshake_timeout">();
      self->fail("i/o timeout", messages::error_reason::server_silent);
    });
  }

  void begin(std::unique_ptr<net::byte_stream> stream) {
    watch_over(stream->descriptor());
    stream_.emplace(io_, std::move(stream));
  }
  const net::peer_identity& peer() const { return (**stream_).peer(); }

  void send(std::string frame, std::function<void()> then) {
    outgoing_ = std::move(frame);
    asio::async_write(
        *stream_, asio::buffer(outgoing_),
        [self = shared_from_this(), then = std::move(then)](const error_code& why, std::size_t) {
          if (why)
            self->fail(go_words(why), net::handshake_reason(why));
          else if (!self->over_)
            then();
        });
  }

  void receive(std::function<void(std::string_view body)> then) {
    incoming_.resize(greeting_header_bytes);
    asio::async_read(*stream_, asio::buffer(incoming_),
                     [self = shared_from_this(), then = std::move(then)](const error_code& why,
                                                                         std::size_t) mutable {
                       if (why)
                         return self->fail(go_words(why), net::handshake_reason(why));
                       const auto length = greeting_body_length(self->incoming_);
                       if (!length)
                         return self->fail(length.error().detail,
                                           messages::error_reason::handshake_failed);
                       self->receive_body(*length, std::move(then));
                     });
  }

  // Looks at the first byte on the socket, which precedes Consul's TLS handshake too.
  void peek(std::function<void(char first)> then) {
    stream_->wait_to_read(
        [self = shared_from_this(), then = std::move(then)](const error_code& why) {
          if (why || self->over_)
            return self->fail(go_words(why), net::handshake_reason(why));
          char first = 0;
          ::recv((*self->stream_)->descriptor(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
          then(first);
        });
  }

  // Up to the end of the TLS handshake and of the connection's type.
  void accept_consul(char first, const decltype(greeter_needs::on_consul_rejected)& on_rejected,
                     std::function<void(consul_opening)> then) {
    using enum consul_connection_type;
    const consul_connection_type outer{first};
    const bool uses_tls = outer == tls || outer == auto_encrypt;
    on_failed_ = [=, address = peer().address, next = std::move(on_failed_)](failure why) {
      // Not a timeout or a closed connection, which the next attempt may not have.
      if (is_handshake_rejection(why) && why.reason != messages::error_reason::handshake_rejected)
        on_rejected(address, uses_tls ? "the TLS handshake failed: " + why.detail
                                      : "it does not use TLS, and verify_incoming is set");
      next(std::move(why));
    };
    if (uses_tls)
      ::recv((*stream_)->descriptor(), &first, 1, MSG_DONTWAIT);
    receive_body(1, [this, outer, uses_tls, then = std::move(then)](std::string_view next) {
      const consul_connection_type inner{next.front()};
      if (uses_tls && !peer().is_sealed) {
        log_rejected_consul_peer(peer().text(), "it uses TLS, and this server has no certificate");
        return fail("the server has no certificate", messages::error_reason::handshake_failed);
      }
      if (outer == auto_encrypt)
        return then({outer, std::string(next)});
      if (inner == yamux || inner == snapshot || inner == grpc)
        return then({inner});
      reject_consul(consul_is_incompatible);
    });
  }

  void reject_consul(std::string_view why) {
    log_rejected_consul_peer(peer().text(), why);
    fail("the peer runs Consul");
  }

  void fail(std::string why, messages::error_reason reason = {}) {
    if (std::exchange(over_, true))
      return;
    timer_.cancel();
    if (stream_)
      stream_->close();
    auto tell = std::exchange(on_failed_, nullptr);
    tell({errc::io, std::move(why), reason});
  }

  connected release(messages::LinkGreeting peer) {
    over_ = true;
    on_failed_ = nullptr;
    timer_.cancel();
    return {stream_->release(), std::move(peer)};
  }

  bool is_over() const { return over_; }

  void receive_body(std::size_t length, std::function<void(std::string_view)> then) {
    incoming_.resize(length);
    asio::async_read(
        *stream_, asio::buffer(incoming_),
        [self = shared_from_this(), then = std::move(then)](const error_code& why, std::size_t) {
          if (why)
            self->fail(go_words(why), net::handshake_reason(why));
          else if (!self->over_ &&
                   !completes(fault_area::rpc, "a handshake", [&] { then(self->incoming_); }))
            self->fail("internal error");
        });
  }

 private:
  asio::io_context& io_;
  asio::steady_timer timer_;
  std::function<void(failure)> on_failed_;
  std::optional<net::async_stream> stream_;
  std::string outgoing_;
  std::string incoming_;
  bool over_ = false;
};

result<tcp::endpoint> parse_endpoint(const socket_address& one) {
  error_code bad;
  const auto address = asio::ip::make_address(one.address, bad);
  if (bad)
    return failure{errc::io, "lookup " + one.address + ": no such host"};
  return tcp::endpoint(address, one.port);
}

// Unlike the time that connect() took, this leaves out lost SYNs and a busy thread.
std::chrono::nanoseconds tcp_round_trip(tcp::socket& socket) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  ::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
  return std::chrono::microseconds{info.tcpi_rtt};
}

void connect_and_send(asio::io_context& io, const dial_plan& plan,
                      const std::shared_ptr<exchange>& attempt, std::string first,
                      std::function<void()> then) {
  const auto target = parse_endpoint(plan.to);
  if (!target)
    return asio::post(io, [attempt, why = target.error().detail] { attempt->fail(why); });
  auto on_connected = [attempt, plan, first = std::move(first), then = std::move(then),
                       began = steady_now()](const error_code& why, tcp::socket socket) {
    if (why == asio::error::operation_aborted)
      return attempt->fail("i/o timeout", messages::error_reason::server_silent);
    if (why)
      return attempt->fail(go_connect_words(why));
    const auto round_trip = tcp_round_trip(socket);
    if (plan.on_connected)
      plan.on_connected(round_trip);
    attempt->arm(began + std::max(plan.time, messages::limits::link_dial_round_trips * round_trip) -
                 steady_now());
    error_code ignored;
    socket.set_option(tcp::no_delay(true), ignored);
    attempt->begin(plan.make_stream(net::connected_socket(std::move(socket))));
    if (first.empty())
      then();
    else
      attempt->send(first, then);
  };
  connect_from(io, plan.from_address, *target, std::min(plan.time, plan.connect_time),
               std::move(on_connected));
}

}  // namespace

std::string to_text(const socket_address& one) {
  return messages::host_port(one.address, one.port);
}

void dial(asio::io_context& io, const dial_plan& plan,
          std::function<void(result<connected>)> done) {
  auto shared_done = std::make_shared<std::function<void(result<connected>)>>(std::move(done));
  auto attempt = std::make_shared<exchange>(
      io, [shared_done](failure why) { (*shared_done)(std::move(why)); });
  const auto on_verdict = [attempt, shared_done, tell = plan.on_verdict](std::string_view body) {
    const auto verdict = parse_verdict(body);
    if (!verdict)
      return attempt->fail(verdict.error().detail, messages::error_reason::handshake_failed);
    if (tell)
      tell(*verdict);
    if (!verdict->accepted())
      return attempt->fail("refused: " + verdict->reason());
    (*shared_done)(attempt->release(verdict->from()));
  };
  connect_and_send(io, plan, attempt, frame_greeting(plan.own),
                   [attempt, on_verdict] { attempt->receive(on_verdict); });
}

void dial_raw(asio::io_context& io, const dial_plan& plan, std::string request,
              std::string expected, std::function<void(result<connected>)> done) {
  const auto attempt = std::make_shared<exchange>(io, done);
  const auto size = expected.size();
  const auto check = [attempt, expected = std::move(expected),
                      done = std::move(done)](std::string_view response) {
    if (response != expected)
      return attempt->fail("unexpected response to the handshake",
                           messages::error_reason::handshake_failed);
    done(attempt->release({}));
  };
  connect_and_send(io, plan, attempt, std::move(request), [attempt, size, check] {
    if (size == 0)
      check({});
    else
      attempt->receive_body(size, check);
  });
}

// -- listening ----------------------------------------------------------------------

struct greeter::parts : std::enable_shared_from_this<greeter::parts> {
  struct started {
    std::uint64_t number = 0;
    std::weak_ptr<exchange> handshake;
    asio::io_context* at = nullptr;
    std::chrono::steady_clock::time_point began;

    void abort() const {
      asio::post(*at, [weak = handshake] {
        if (const auto held = weak.lock())
          held->fail("the RPC handshake was aborted");
      });
    }
  };

  parts(asio::io_context& context, greeter_needs given)
      : io(context), needs(std::move(given)), pause(context) {}

  void on_accepted(std::unique_ptr<net::byte_stream> stream) {
    const auto address = stream->peer().address;
    if (needs.is_server(address))
      return greet(std::move(stream), io);
    queue.push(address, std::move(stream));
    if (queue.size() > std::clamp(needs.room(), running_handshakes, link_handshake_queue_max)) {
      messages::limit_reached<"link_handshake_queue_max">();
      queue.take_last();
      needs.on_refused();
    }
    schedule_next();
  }

  // One a turn of the event loop: accepting must outpace the handshakes, or a server's connection
  // would wait in the kernel's backlog.
  void schedule_next() {
    if (queue.empty() || std::exchange(is_next_due, true))
      return;
    asio::post(io, [self = shared_from_this()] {
      self->is_next_due = false;
      self->greet_next();
    });
  }

  void greet_next() {
    if (pending.size() >= running_handshakes) {
      const auto youngest = std::prev(pending.end(), static_cast<int>(running_handshakes));
      if (const auto free_at = youngest->began + slow_handshake; free_at > steady_now()) {
        pause.expires_at(free_at);
        return pause.async_wait([self = shared_from_this()](const error_code& cancelled) {
          if (!cancelled)
            self->schedule_next();
        });
      }
    }
    for (std::size_t skipped = 0; skipped < running_handshakes && !queue.empty(); ++skipped) {
      auto stream = queue.take_first();
      if (!has_hung_up(stream->descriptor())) {
        const auto& threads = needs.handshake_threads;
        greet(std::move(stream), threads.empty() ? io : *threads[last_number % threads.size()]);
        break;
      }
      needs.on_refused();
    }
    schedule_next();
  }

  // TLS and the peer's greeting, on the thread of `at`. Nothing there touches this object.
  void greet(std::unique_ptr<net::byte_stream> stream, asio::io_context& at) {
    const auto finish = [weak = weak_from_this(), &home = io,
                         number = ++last_number](std::optional<connected> made) {
      asio::post(home, [weak, number, made = std::move(made)]() mutable {
        if (const auto self = weak.lock(); self && self->door)
          self->on_greeted(number, std::move(made));
      });
    };
    auto one = std::make_shared<exchange>(at, [finish](const failure&) { finish({}); });
    if (pending.size() >= needs.pending_max) {
      messages::limit_reached<"link_greetings_pending_max">();
      pending.front().abort();
      pending.pop_front();
    }
    pending.push_back({last_number, one, &at, steady_now()});
    asio::post(at, [one, finish, stream = std::move(stream), time = needs.greeting_timeout,
                    serves_consul = needs.admit_consul != nullptr,
                    on_rejected = needs.on_consul_rejected]() mutable {
      one->begin(std::move(stream));
      one->arm(time, true);
      one->peek([one, finish, serves_consul, on_rejected](char first) {
        if (is_consul_connection_type(first) && !serves_consul)
          return one->reject_consul(consul_is_incompatible);
        if (is_consul_connection_type(first))
          return one->accept_consul(first, on_rejected, [one, finish](consul_opening opening) {
            finish(connected{one->release({}).stream, {}, std::move(opening)});
          });
        one->receive([one, finish](std::string_view body) {
          auto greeting = parse_greeting(body);
          if (!greeting)
            return one->fail(greeting.error().detail);
          finish(one->release(*std::move(greeting)));
        });
      });
    });
  }

  void on_greeted(std::uint64_t number, std::optional<connected> made) {
    std::erase_if(pending, [number](const started& each) { return each.number == number; });
    schedule_next();
    if (!made)
      return needs.on_refused();
    if (made->consul) {
      const auto greeting = needs.admit_consul(made->stream->peer(), made->consul->type);
      return greeting ? needs.on_connected({std::move(made->stream), *greeting, made->consul})
                      : needs.on_refused();
    }
    const auto verdict = needs.judge(made->peer, made->stream->peer());
    auto one = std::make_shared<exchange>(io, [weak = weak_from_this()](const failure&) {
      if (const auto self = weak.lock(); self && self->door)
        self->needs.on_refused();
    });
    one->begin(std::move(made->stream));
    one->arm(needs.greeting_timeout, true);
    one->send(frame_greeting(verdict),
              [self = shared_from_this(), one, verdict, greeting = std::move(made->peer)] {
                if (!verdict.accepted() || !self->door)
                  return one->fail(verdict.reason());
                self->needs.on_connected(one->release(greeting));
              });
  }

  asio::io_context& io;
  greeter_needs needs;
  std::optional<net::listener> door;
  handshake_queue<std::unique_ptr<net::byte_stream>> queue;
  std::list<started> pending;  // oldest first
  asio::steady_timer pause;    // until a running handshake counts as slow
  bool is_next_due = false;
  std::uint64_t last_number = 0;
};

greeter::greeter(asio::io_context& io, greeter_needs needs)
    : parts_(std::make_shared<parts>(io, std::move(needs))) {}

greeter::~greeter() {
  parts_->door.reset();
  parts_->queue = {};
  parts_->pause.cancel();
  for (const auto& one : std::exchange(parts_->pending, {}))
    one.abort();
}

result<std::uint16_t> greeter::open(const socket_address& at) {
  const auto endpoint = parse_endpoint(at);
  if (!endpoint)
    return endpoint.error();
  auto& door = parts_->door.emplace(
      parts_->io,
      net::listener_settings{.make_stream = parts_->needs.make_stream,
                             .on_connected = [weak = parts_->weak_from_this()](auto stream) {
                               if (const auto self = weak.lock())
                                 self->on_accepted(std::move(stream));
                             }});
  if (const auto why = door.open(*endpoint))
    return failure{errc::io, "listen tcp " + to_text(at) + ": bind: " + go_words(why)};
  door.start();
  return door.local().port();
}

}  // namespace troupe::actors::link
