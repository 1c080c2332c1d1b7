// Connecting to another node, and being connected to, up to where frames begin: deadlines, and a
// greeting each way over the stream, so that one which seals what it carries seals the greeting
// too. Callbacks run on the thread of the io_context given. No CAF.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/net/byte_stream.hpp"
#include "actors/rpc/transport/consul_peers.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/limits.hpp"
#include "messages/limits/rpc.hpp"
#include "messages/result.hpp"

namespace boost::asio {
class io_context;
}

namespace troupe::actors::link {

struct socket_address {
  std::string address;  // an IP address; where a dial comes from: empty, whichever fits
  std::uint16_t port = 0;
};
std::string to_text(const socket_address& one);  // 127.0.0.1:8300, [::1]:8300

// Two nodes that know each other: what the peer says of itself, and what its stream knows of it.
struct connected {
  std::unique_ptr<net::byte_stream> stream;
  messages::LinkGreeting peer;
  std::optional<consul_opening> consul = {};  // if the peer has dialed with Consul's RPC
};

struct dial_plan {
  socket_address to;
  std::string from_address;  // preferred; see connect_from.hpp
  messages::LinkGreeting own;
  // For all of it. A long path extends it to link_dial_round_trips.
  std::chrono::nanoseconds time = messages::limits::link_dial_timeout;
  net::stream_maker make_stream = net::make_plain_stream;
  std::chrono::nanoseconds connect_time = std::chrono::nanoseconds::max();          // for TCP alone
  std::function<void(std::chrono::nanoseconds round_trip)> on_connected = nullptr;  // TCP has
  std::function<void(const messages::LinkVerdict&)> on_verdict = nullptr;
};

// Calls `done` exactly once, later. Fails with errc::io and the end of a sentence as its detail:
// "connect: connection refused", "i/o timeout".
void dial(boost::asio::io_context& io, const dial_plan& plan,
          std::function<void(messages::result<connected>)> done);

// The same for another protocol: in place of the greetings, sends `request` and receives
// `expected`.
void dial_raw(boost::asio::io_context& io, const dial_plan& plan, std::string request,
              std::string expected, std::function<void(messages::result<connected>)> done);

inline constexpr std::size_t link_handshake_queue_max = 16'384;

struct greeter_needs {
  // Says whether a greeting is welcome from that peer; `from` of the answer is this node's
  // greeting.
  std::function<messages::LinkVerdict(const messages::LinkGreeting&, const net::peer_identity&)>
      judge;
  // For a peer that speaks Consul's RPC, which has no greeting: what stands for one, if it is
  // accepted. Unset: none is.
  std::function<std::optional<messages::LinkGreeting>(const net::peer_identity&,
                                                      consul_connection_type)>
      admit_consul;
  // With admit_consul. Called on any thread, when such a peer's TLS does not match this server's.
  std::function<void(const std::string& address, const std::string& why)> on_consul_rejected;
  std::function<void(connected)> on_connected;
  std::function<void()> on_refused;  // not a greeting, not welcome, or too slow
  std::chrono::nanoseconds greeting_timeout = messages::limits::no_timeout;
  std::size_t pending_max = messages::limits::link_greetings_pending_max;
  net::stream_maker make_stream = net::make_plain_stream;
  // Whether a server has this address. Its connections skip the queue; it proves nothing.
  std::function<bool(const std::string& address)> is_server = [](const std::string&) {
    return false;
  };
  // Where queued connections do their TLS handshake; none: on the greeter's thread. These must
  // have stopped before the greeter's io_context is destroyed.
  std::vector<boost::asio::io_context*> handshake_threads;
  // How many more connections the process has file descriptors for.
  std::function<std::size_t()> room = [] { return link_handshake_queue_max; };
};

// Listens, and greets whoever connects, until it ends. Connections are accepted at once and queued.
// Few handshakes run at a time, so that each ends soon and the threads keep serving requests.
class greeter {
 public:
  greeter(boost::asio::io_context& io, greeter_needs needs);
  ~greeter();
  greeter(const greeter&) = delete;
  greeter& operator=(const greeter&) = delete;

  // Port 0: any. The port; fails with errc::io.
  messages::result<std::uint16_t> open(const socket_address& at);

 private:
  struct parts;
  std::shared_ptr<parts> parts_;
};

}  // namespace troupe::actors::link
