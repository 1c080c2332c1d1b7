// The feature level of OIDC logins, and of the operator's own policy templates.
#pragma once

namespace troupe::messages {

inline constexpr unsigned oidc_feature_level = 10;
inline constexpr unsigned policy_template_feature_level = 10;

}  // namespace troupe::messages
