// What a leader needs to know of a command before it proposes it. Each declares that in its
// command_traits.
#pragma once

#include <cstdint>

#include "messages/proposal.pb.h"

namespace troupe::storage {

// Whether it may use the disk's reserve, and so also exceed the state's limit.
enum class on_full_disk : std::uint8_t {
  refused,
  accepted_from_agents,  // their own writes keep health and the cluster's records true
  accepted,              // it deletes or revokes
};

// For one that may not, while the disk has room.
enum class at_state_limit : std::uint8_t {
  refused,  // unless write_growth shows that it adds nothing
  accepted_if_small,
  accepted,
};

struct space_policy {
  on_full_disk disk;
  at_state_limit limit = at_state_limit::refused;
};

space_policy space_policy_of(const messages::Command& command);
bool has_author(const messages::Command& command);

}  // namespace troupe::storage
