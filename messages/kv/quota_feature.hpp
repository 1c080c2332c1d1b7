// The feature level and error reasons of quotas.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::messages {

inline constexpr unsigned quota_feature_level = 10;

namespace reasons {

inline constexpr named_reason quota_exceeded{39, "quota_exceeded"};

inline constexpr named_reason of_quota[] = {quota_exceeded};

}  // namespace reasons

}  // namespace troupe::messages
