// The number of a service's tags. The state machine counts each, and copies it into every check.
#pragma once

#include <string>

#include "messages/catalog/catalog.pb.h"
#include "messages/limit_reached.hpp"
#include "messages/result.hpp"

namespace troupe::messages {

inline constexpr int service_tags_max = 2048;

// For new writes only: what is stored already is loaded whatever it has.
inline result<void> check_tag_count(const NodeService& service) {
  if (service.tags_size() <= service_tags_max)
    return {};
  limit_reached<"service_tags_max">();
  return failure{errc::too_large, "A service can have at most " + std::to_string(service_tags_max) +
                                      " tags, not " + std::to_string(service.tags_size())};
}

}  // namespace troupe::messages
