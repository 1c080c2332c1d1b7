// The finalized feature level, which limits what a leader may log (see latest_feature_level.hpp).
//
// It is part of the Raft configuration. So a new cluster has it from its first entry, raising it is
// ordered with membership changes, and an operator's restore leaves it alone.
#pragma once

#include <cstdint>

#include "messages/error_reason.hpp"

namespace troupe::messages {

// That of 0.11.0. Levels up to it need no finalization: they are used once all servers have them.
inline constexpr unsigned compatible_feature_level = 7;

// The last ones of these releases.
inline constexpr unsigned feature_level_of_0_12_0 = 8;
inline constexpr unsigned feature_level_of_0_14_0 = 10;

// Gossip tags since 0.12.0. Only servers have the second.
inline constexpr auto troupe_version_tag = "troupe_version";
inline constexpr auto feature_level_tag = "troupe_level";

// LogEntry.format of a configuration, at which a server below its level stops.
constexpr std::uint32_t configuration_format(unsigned finalized_level) {
  return finalized_level > compatible_feature_level ? finalized_level - compatible_feature_level
                                                    : 0;
}

inline failure needs_finalized_upgrade() {
  return {errc::conflict,
          "this request uses a feature that would prevent a rollback: upgrade all servers of the "
          "datacenter, then run `troupe operator upgrade finalize`",
          error_reason::upgrade_not_finalized};
}

}  // namespace troupe::messages
