// What an agent would lose by following another cluster, and whether that would allow more access.
// Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

#include "messages/cluster/history.hpp"

namespace troupe::actors::history {

// The part of an agent's configuration that the history rules use.
struct settings {
  std::optional<bool> disposable_data = {};
  bool acls_enabled = false;
  bool acls_deny = false;
  std::optional<bool> intentions_allow = {};  // unset: as the servers' ACL default
  // A server authorizes no connection by another datacenter's intentions.
  bool uses_intentions = true;
};

// The default stands for a cluster of which nothing is known.
struct stake {
  bool is_disposable = false;
  bool has_data = true;
  bool keeps_data = true;  // disposable_data is false
  bool acls_deny = false;
  bool has_policies = false;
  bool has_intentions = true;
  bool has_denials = false;

  auto operator<=>(const stake&) const = default;
};

// What a server reports.
stake stake_of(const messages::history_facts& facts, const settings& server);

// For RPC and the file seen-state. 0.13.0 has only 0 (data), 1 (none) and 2 (disposable), and takes
// any other value for data.
std::uint32_t encode_stake(const stake& at_stake);
stake decode_stake(std::uint64_t code);

// Why an agent needs an operator to go from `before` to `after`; empty: it does not. `may_be_copy`:
// the latter may hold an earlier state of the former.
std::string_view hold_cause(const stake& before, const stake& after, bool may_be_copy,
                            const settings& agent);

}  // namespace troupe::actors::history
