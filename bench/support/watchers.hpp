// Many blocking queries for one thing, each on a connection of its own, and what it takes to tell
// all of them of a change.
#pragma once

#include <functional>
#include <string>

#include "bench/support/child_process.hpp"

namespace troupe::bench {

struct watch_options {
  int port = 0;
  int watchers = 0;
  std::string target;                            // ends with ? or &
  std::function<std::string(int round)> change;  // the request that wakes them
};

// Medians of some rounds, from the change to the last answer.
struct watch_report {
  double told_ms;
  double cpu_us;  // of `agent`, a watcher
  std::size_t answer_bytes;
};

watch_report watch(const child& agent, const watch_options& options);

// The yardstick: a server that does nothing but write so many bytes to each.
watch_report watch_bare_server(int watchers, std::size_t answer_bytes);

}  // namespace troupe::bench
