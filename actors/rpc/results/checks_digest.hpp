// The value of NodeChecksQuery.known_checks.
#pragma once

#include <string>

namespace troupe::messages {
class HealthChecks;  // NOLINT(readability-identifier-naming)
}

namespace troupe::actors {

// Covers the rows, not the meta. Two versions that serialize differently only cause a response.
std::string digest_of_checks(const messages::HealthChecks& response);

}  // namespace troupe::actors
