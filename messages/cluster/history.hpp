// Names one line of writes. Indexes are comparable only within a history.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <string>

#include "messages/cluster/cluster_id.hpp"

namespace troupe::messages {

// A sound leader is always a heartbeat and a batch behind its proof, and clients expect a lag of 0.
inline constexpr std::chrono::milliseconds leader_lag_ignored{500};

struct history_id {
  std::uint64_t cluster = 0;  // 0: none yet
  std::uint64_t generation = 0;

  auto operator<=>(const history_id&) const = default;
};

// A generation counts quorum recoveries, and its low bits tell two recoveries of the same data
// apart. Up to 0.12.0 it was the plain count.
inline constexpr std::uint32_t generation_step = 1U << 22U;

constexpr std::uint64_t recoveries(std::uint64_t generation) {
  return generation < generation_step ? generation : generation / generation_step;
}

constexpr std::uint32_t make_generation(std::uint64_t count, std::uint64_t nonce) {
  return static_cast<std::uint32_t>(count * generation_step + nonce % generation_step);
}

inline std::string history_text(history_id id) {
  constexpr std::size_t leading_zeros = 8;
  return cluster_id_text(id.cluster) +
         (id.generation == 0 ? "" : "-" + cluster_id_text(id.generation).substr(leading_zeros));
}

// A committed entry, and the first entry of its term with that entry's time. 0: unknown.
struct log_mark {
  std::uint64_t index = 0;
  std::uint64_t term_start = 0;
  std::uint64_t term_stamp = 0;

  auto operator<=>(const log_mark&) const = default;
};

// The access rules in a server's state.
struct access_rule_facts {
  std::uint64_t index = 0;    // of the last write that may have changed them
  bool has_policies = false;  // beyond the built-in ones
  bool has_intentions = false;
  bool has_denials = false;  // an intention that does more than allow
};

// What a server's state says about its history.
struct history_facts {
  // The time of the last bootstrap, recovery, restore or adoption, in Unix milliseconds. It only
  // rises. 1: unknown.
  std::uint64_t claim = 1;
  bool is_adopted = false;  // an operator has restored or adopted it
  bool has_data = true;     // which agents cannot register again
  access_rule_facts rules;
  log_mark log;
};

}  // namespace troupe::messages
