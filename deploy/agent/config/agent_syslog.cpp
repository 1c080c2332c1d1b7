#include "deploy/agent/config/agent_syslog.hpp"

#include <strings.h>
#define SYSLOG_NAMES  // the header's own table
#include <syslog.h>

namespace troupe::agent {

std::optional<int> syslog_facility(const std::string& name) {
  for (const CODE* known = facilitynames; known->c_name != nullptr; ++known) {
    if (known->c_val != INTERNAL_MARK && strcasecmp(known->c_name, name.c_str()) == 0)
      return known->c_val;
  }
  return std::nullopt;
}

}  // namespace troupe::agent
