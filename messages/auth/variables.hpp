// "${name}" in bind names, claim assertions and token names.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::messages::auth {

using variables = std::map<std::string, std::string>;

enum class unknown_variable { refuse, omit };

// Substituted values are not scanned again. With `omit` it cannot fail.
result<std::string> interpolate(std::string_view text, const variables& known,
                                unknown_variable unknown = unknown_variable::refuse);

}  // namespace troupe::messages::auth
