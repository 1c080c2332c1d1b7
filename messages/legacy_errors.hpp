// Reasons for the errors of senders that give none: Consul, and troupe up to 0.11.0. No other file
// may decide by an error's text. Each function prefers the reason that was sent.
#pragma once

#include <cstdint>
#include <string_view>

#include "messages/error_reason.hpp"

namespace troupe::messages {

// Of a failure that arrived over RPC without a reason.
error_reason legacy_reason(const failure& why);

// Consul's RPC has neither codes nor reasons.
failure consul_rpc_failure(std::string_view text);

// Of an error in a command's, transaction's or login's result. `sent` is 0 if it has none.
error_reason result_reason(std::uint32_t sent, std::string_view text);

// Of a refused login, where a bare denial has a meaning of its own.
error_reason login_reason(const failure& why);

// Of an HTTP error. `sent` is its error_reason_header, or empty.
error_reason response_reason(std::string_view sent, int status, std::string_view body);

// Of a Problem in a proxy's configuration. `sent` is its ProblemReason, or empty.
error_reason problem_reason(std::string_view sent, std::string_view problem);

}  // namespace troupe::messages
