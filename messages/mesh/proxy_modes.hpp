// Checks the modes in a proxy's registration.
#pragma once

#include <string>

#include "messages/catalog/catalog.pb.h"
#include "messages/config_entry/kinds/setting_rules.hpp"

namespace troupe::messages {

// Describes the first invalid one; empty: there is none.
inline std::string unknown_mode_in(const ServiceProxy& proxy) {
  namespace rules = config_entries::settings;
  auto why =
      rules::first_error({rules::validate_one_of("Mode", proxy.mode(), {"direct", "transparent"}),
                          rules::validate_gateway_mode(proxy.mesh_gateway())});
  for (const auto& upstream : proxy.upstreams())
    why = rules::first_error({why, rules::validate_gateway_mode(upstream.mesh_gateway())});
  return why;
}

}  // namespace troupe::messages
