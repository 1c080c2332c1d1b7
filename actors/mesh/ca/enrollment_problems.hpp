// What keeps new hosts from enrolling, or soon will, as conditions for the problem list.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/telemetry/conditions.hpp"
#include "messages/ca/enrollment.pb.h"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors {

// Several times the pause between the attempts of a refused agent.
inline constexpr std::chrono::minutes refused_enrollment_lifetime{2};

// The peer is not authenticated, so it chooses only among fixed subjects.
condition refused_enrollment(const messages::EnrollRequest& request, std::string_view why);

// Servers store only a token's ID, expiry and uses so far, and all versions must store the same.
// So the ID of a reusable token that lasts a day or more ends with its limits: ".USES.SECONDS".
std::string join_token_id(std::string random_id, std::uint32_t uses, std::chrono::seconds ttl);

// For such a token, near its expiry or its last use. Pure.
std::optional<condition> join_token_condition(std::string_view id,
                                              const messages::JoinTokenUses& uses,
                                              std::int64_t now_ns);
// Of the tokens that have been used and not revoked.
std::vector<condition> join_token_conditions(const storage::environment& state,
                                             std::int64_t now_ns);

}  // namespace troupe::actors
