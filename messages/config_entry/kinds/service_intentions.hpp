// service-intentions: which services may connect to one destination.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/service_intentions.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<ServiceIntentions> {
  static constexpr const char* name = "service-intentions";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = intentions_of_that_name;
  static constexpr entry_permission write = intentions_of_that_name;
  static constexpr bool has_virtual_ip = true;
  static void normalize(ServiceIntentions& entry);
  static std::string validate(const ServiceIntentions& entry);
  static std::vector<std::string> referenced_services(const ServiceIntentions& entry);
};

// Whether the legacy intention API made it. Such an entry keeps its IDs when it is replicated.
bool has_legacy_ids(const ServiceIntentions& entry);
// Any other write ends that: the sources lose their IDs and times.
void drop_legacy_ids(ServiceIntentions& entry);

}  // namespace troupe::messages::config_entries
