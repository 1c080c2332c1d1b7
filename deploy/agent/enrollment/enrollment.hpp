// How an agent that has no certificate yet comes by one, before it starts: it asks the servers that
// it was told of until one answers.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/ca/enrollment.pb.h"
#include "messages/ca/join_token.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

// Between two attempts. False: the agent is to end.
using enrollment_pause = std::function<bool(std::chrono::milliseconds)>;

// 0: the file holds no certificate.
std::int64_t certificate_end_unix_s(const std::filesystem::path& file);
// By this clock. Node certificates are backdated by a day, so ordinary skew does not matter.
bool is_certificate_current(const std::filesystem::path& file);
// Swaps a client's certificate with its predecessor if only that one is current, as after a renewal
// under a wrong clock. Returns whether it did.
bool restore_previous_certificate(const agent_config& config);

// Unset: it has none, or a JWT of another issuer.
std::optional<messages::certificates::join_token> configured_join_token(const agent_config& config);
// Whether the operator has given it an unexpired join token since it last enrolled.
bool has_unused_join_token(const agent_config& config);

// Whether it has to ask before it can start.
bool has_to_enroll(const agent_config& config);
// What enroll() refuses before it asks a server. errc::io: the token file cannot be read.
messages::result<void> check_enrollment(const agent_config& config);

// Asks the token's servers, without using it. errc::forbidden: they would refuse it.
messages::result<void> check_join_token(const std::string& token,
                                        const messages::certificates::join_token& claims,
                                        bool as_server);

// Whose certificate it is to be; without the request for it.
messages::EnrollRequest enrollment_request(const agent_config& config);

// Writes what it was given into the data directory, which the caller has locked. Fails with a line
// for the operator if the configuration cannot work, or if `wait` says that the agent is to end.
messages::result<void> enroll(const agent_config& config, const enrollment_pause& wait);
messages::result<void> enroll_once(const agent_config& config, const enrollment_pause& wait);

messages::result<void> keep_credentials(const std::filesystem::path& data_dir,
                                        const messages::OwnCredentials& credentials);

}  // namespace troupe::agent
