// Who holds a lock of several holders, as Consul's clients write it down:
//
//   {"Limit":2,"Holders":{"<session>":true}}
//
// Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::gateway::cli {

struct lock_slots {
  std::int64_t limit = 0;
  std::set<std::string> holders{};  // their sessions

  bool is_full() const { return static_cast<std::int64_t>(holders.size()) >= limit; }
  // Whoever is not among these sessions holds nothing any more.
  void keep_only(const std::set<std::string>& alive);
};

std::string to_json(const lock_slots& slots);
// Fails with errc::corrupt.
messages::result<lock_slots> parse_lock_slots(std::string_view json);

// `name` below a prefix, whatever slashes the prefix has at its ends or between two names.
std::string key_below(std::string_view prefix, std::string_view name);

}  // namespace troupe::gateway::cli
