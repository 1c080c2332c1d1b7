// The client agents of a fleet, simulated or real. The main thread calls this interface.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "bench/fleet/fleet.hpp"

namespace troupe::bench {

class hosts {
 public:
  virtual ~hosts() = default;

  // The first hosts join the pool, then register, then watch services. Real agents join when they
  // register.
  virtual void join_all() {}
  virtual void register_all() = 0;
  virtual void watch_all() = 0;
  // Only simulated agents do this.
  virtual void drop_connections() {}

  // One host does all three. It keeps its name, ID and address if it has run before.
  virtual void start(int number) = 0;
  virtual void leave(int number) = 0;
  virtual void kill(int number) = 0;
  // Whether it has finished leaving.
  virtual bool has_exited(int) { return true; }

  // Of gossip, by running hosts that a server suspected. Only simulated agents count them.
  virtual int refutations() const { return 0; }
};

std::unique_ptr<hosts> make_simulated_hosts(fleet& all);
// `home` gets their data. `settings` is HCL for all of them.
std::unique_ptr<hosts> make_real_hosts(fleet& all, const std::string& binary,
                                       const std::filesystem::path& home,
                                       const std::string& settings);

}  // namespace troupe::bench
