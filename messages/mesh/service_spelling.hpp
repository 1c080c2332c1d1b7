// Discovery finds a service in any case. Its mesh identity is exact, because ACL rules are: a token
// for "DB" must not get a certificate that passes for "db".
#pragma once

#include <string>

#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages {

inline std::string spelling_mismatch(const std::string& written, const std::string& registered) {
  return "service " + go_quote(written) + " is registered as " + go_quote(registered) +
         "; mesh connections fail unless the case matches";
}

// The ProblemReason of a proxy's target with that mismatch. No request fails with it.
inline constexpr const char* spelling_reason = "case_mismatch";

}  // namespace troupe::messages
