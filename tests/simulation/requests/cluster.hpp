// The agents of a run, the faults that they suffer, and who can still reach a quorum.
#pragma once

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string>

#include "tests/simulation/requests/agent.hpp"

namespace troupe::simulation {

// How long an agent may take to find a working route after the faults have changed.
inline constexpr duration recovery_time = std::chrono::seconds{5};

class cluster {
 public:
  cluster(universe& world, std::filesystem::path folder);

  agent& operator[](host at) { return *agents_[at]; }
  // The one with a lease.
  std::optional<host> leader() const;

  // -- faults: each lasts until heal(), and restarts the recovery time --

  // Bits 0 to 5 cut the links among the servers, and 6 to 14 those from the other hosts to them.
  // They count from the current leader.
  void cut_links(std::uint64_t pattern);
  void kill(host server);
  void pause(host server);
  void set_disk_time(host server, duration time);
  void reset_connections(host dialer);
  void heal();
  // Half a second in which packets take so much longer. Requests must succeed, but may wait.
  void delay_packets(host of, duration by);

  // Since when the faults have been the same.
  virtual_time stable_since() const { return stable_since_; }
  // Time limits count from then: later, after delayed packets.
  virtual_time calm_since() const { return std::max(stable_since_, delays_end_); }
  // Some majority is healthy, and connected in both directions.
  bool has_quorum() const;
  // It is, or can dial, the leader or a healthy follower that is connected to it. Between two
  // leaders, it must reach every server that might become one of these.
  bool reaches_quorum(host from) const;

 private:
  void trace_servers();
  void changed(const std::string& what);
  void start(host at);
  bool is_healthy(host server) const;
  bool are_connected(host one, host other) const;
  bool leads_quorum(host server) const;
  bool reaches_quorum_of(host leader, host from) const;

  universe& world_;
  std::filesystem::path folder_;
  network network_;
  std::array<agent*, hosts> agents_{};
  std::array<bool, hosts> is_paused_{};
  std::array<bool, hosts> is_stalled_{};
  std::array<std::string, servers> traced_;
  virtual_time stable_since_{};
  virtual_time delays_end_{};
  int starts_ = 0;
};

}  // namespace troupe::simulation
