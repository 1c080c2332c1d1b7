// TCP between simulated hosts: ordered streams with latency, retransmission, resets and firewalls.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "actors/rpc/transport/handshake.hpp"
#include "tests/simulation/requests/process.hpp"

namespace troupe::actors::link {
class peer_links;
}

namespace troupe::simulation {

// The hosts of dc1, and the only server of dc2.
using host = std::size_t;
inline constexpr host servers = 3;
inline constexpr host clients_end = 5;
inline constexpr host remote = 5;
inline constexpr host hosts = 6;
inline constexpr std::uint16_t first_port = 8300;  // plus the host

class network {
 public:
  using dial_handler = std::function<void(messages::result<actors::link::connected>)>;
  struct connection;

  explicit network(universe& world) : world_(world) {}

  void attach(host at, process& running, actors::link::peer_links& acceptor);
  void dial(host from, const actors::link::dial_plan& plan, dial_handler done);

  // No packet of a connection that `first` has dialed to `second` passes, in either direction.
  std::set<std::pair<host, host>> cut;
  // Added to the latency of what is sent from now on.
  std::array<duration, hosts> delay{};

  // As the kernel does when a process dies.
  void close_all(host of);
  // Only the dialing side is told, as by a NAT gateway that has lost its state.
  void reset_dialed(host by);
  void send(const std::shared_ptr<connection>& over, std::size_t side, std::string bytes);

 private:
  struct attached {
    process* running = nullptr;
    actors::link::peer_links* acceptor = nullptr;
  };
  struct attempt;

  duration latency(host from, host to);
  void send_syn(const std::shared_ptr<attempt>& dialing);
  void greet(const std::shared_ptr<attempt>& dialing);
  void finish(attempt& dialing, messages::result<actors::link::connected> outcome);
  void deliver(const std::shared_ptr<connection>& over, std::size_t side, duration retransmit);

  universe& world_;
  std::array<attached, hosts> hosts_;
  std::vector<std::weak_ptr<connection>> connections_;
};

}  // namespace troupe::simulation
