// Which version this is, and which version of Consul's API it speaks.
#pragma once

#include <string_view>

#include "messages/release_version.hpp"  // generated from deploy/helm/troupe/Chart.yaml

namespace troupe::messages {

inline constexpr std::string_view troupe_version = TROUPE_VERSION;

// The latest_feature_level. Not a constant here, so that a new level recompiles few files.
extern const unsigned log_vocabulary;

// What clients are told: they choose by it what they may send.
inline constexpr std::string_view consul_version = "1.22.7";

}  // namespace troupe::messages
