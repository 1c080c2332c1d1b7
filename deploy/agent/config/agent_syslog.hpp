// Where syslog puts the lines of a program: "LOCAL0", "daemon".
#pragma once

#include <optional>
#include <string>

namespace troupe::agent {

// The number that syslog(3) takes; none: there is no such facility. In any case.
std::optional<int> syslog_facility(const std::string& name);

}  // namespace troupe::agent
