// How servers turn exclusion on, and set its timing, for agents without those settings.
#pragma once

#include <optional>
#include <vector>

#include "actors/gossip_member/serf/serf_types.hpp"
#include "messages/gossip/exclusion_timing.hpp"

namespace troupe::actors::gossip::exclusion {

// The probe interval and the timeout, such as "300ms/750ms".
inline constexpr auto offer_tag = "troupe_exclude";

// If they differ, the one with the longest timeout. Unset: none has a valid one.
std::optional<messages::exclusion_timing> offer_of(const std::vector<serf::member>& servers);

// Replaces exclusion's tags in `tags`. Returns the timing in effect; unset: it is off.
std::optional<messages::exclusion_timing> apply_options(
    const messages::exclusion_options& options,
    const std::optional<messages::exclusion_timing>& offer, serf::tag_map& tags);

}  // namespace troupe::actors::gossip::exclusion
