// When a service is answered by another datacenter.
#pragma once

#include <algorithm>

#include "messages/catalog/catalog.pb.h"

namespace troupe::messages {

inline bool has_usable_instance(const ServiceHealth& answer) {
  return std::ranges::any_of(answer.instances(), [](const CheckServiceNode& instance) {
    return std::ranges::none_of(instance.checks(),
                                [](const auto& check) { return check.status() == "critical"; });
  });
}

inline bool goes_elsewhere(const ServiceHealth& answer) {
  return !answer.elsewhere().empty() && !has_usable_instance(answer);
}

}  // namespace troupe::messages
