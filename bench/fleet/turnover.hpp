// Replaces and reboots hosts, and times how long DNS takes to show it.
#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <unistd.h>

#include "bench/fleet/hosts.hpp"

namespace troupe::bench {

inline constexpr auto step_timeout = std::chrono::seconds(300);

// For the periods that are measured, and between polls.
inline void let_pass(std::chrono::duration<double, std::micro> time) {
  usleep(static_cast<unsigned>(time.count()));
}

// The functions that return a bool fail if DNS does not show a change within step_timeout.
class turnover {
 public:
  turnover(hosts& agents, fleet_size size);

  // The port of the server that gets the lookups.
  void use_dns(int port) { dns_port_ = port; }

  // At even intervals the oldest host stops, every second one without a leave, and a new one
  // starts.
  bool replace(int count, std::chrono::duration<double> period);
  // Each host leaves, and starts again when it has exited and is out of DNS.
  bool reboot_all(std::size_t at_a_time);

  // Prints and forgets the times to DNS.
  void print_times();
  // Running hosts that DNS lacks, and stopped ones that it has.
  int wrong_in_dns() const;

 private:
  using clock = std::chrono::steady_clock;
  using handler = std::function<void()>;
  struct wait {
    std::function<bool()> is_over;
    handler then;
    clock::time_point began = clock::now();
  };

  void reboot(int number);
  void start(int number);
  void stop(int number, bool leaves, handler then);
  void await_dns(int number, const char* event, handler then);
  bool is_right_in_dns(int number) const;
  bool poll();

  hosts& hosts_;
  fleet_size size_;
  int dns_port_ = 0;
  std::set<int> running_;
  int next_number_;
  std::list<wait> waits_;
  std::map<std::string, std::vector<double>> times_;  // seconds, by event
};

}  // namespace troupe::bench
