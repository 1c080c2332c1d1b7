// service-splitter: how a service's requests are divided by weight.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/service_splitter.pb.h"

namespace troupe::messages::config_entries {

// To the nearest 0.01 percent.
float rounded_weight(float weight);

// Whether two splits have the same destination, ignoring case. Releases before 0.14.0 refuse that.
bool repeats_destination(const ServiceSplitter& entry);

template <>
struct kind_traits<ServiceSplitter> {
  static constexpr const char* name = "service-splitter";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = service_of_that_name;
  static constexpr entry_permission write = service_of_that_name;
  static constexpr bool has_virtual_ip = true;
  static void normalize(ServiceSplitter& entry);
  static std::string validate(const ServiceSplitter& entry);
  static std::vector<std::string> referenced_services(const ServiceSplitter& entry);
};

}  // namespace troupe::messages::config_entries
