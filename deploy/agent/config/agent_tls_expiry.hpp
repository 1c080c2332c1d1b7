// Warns before the agent's own certificates expire, whether from files or enrolled.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/net/tls_context.hpp"
#include "actors/runtime/latest.hpp"

namespace troupe::agent {

// Pure. Warns in the last tenth of a certificate's lifetime, but at least one day and at most 30
// days ahead. Repeats hourly, and at once when the certificate expires or is replaced.
class certificate_expiry_warnings {
 public:
  std::optional<std::string> due(const actors::net::presented_certificate& certificate,
                                 std::int64_t now_unix_s);

 private:
  struct warning {
    std::int64_t at_unix_s = 0;
    std::int64_t not_after_unix_s = 0;
  };
  std::map<std::string, warning> last_;  // by file
};

// Each call of the result logs the warnings that are due, and returns the expiry time of the
// first context that has a certificate. For one thread.
std::function<std::optional<std::int64_t>()> watch_certificate_expiry(
    std::vector<std::shared_ptr<const actors::latest<actors::net::tls_context>>> contexts);

}  // namespace troupe::agent
