// Which keys a path may name. Pure.
#pragma once

#include <string_view>

#include "messages/result.hpp"

namespace troupe::gateway {

// Of reads and writes alike, unless disable_kv_key_validation is set. Fails with errc::failed.
messages::result<void> validate_key(std::string_view key);

}  // namespace troupe::gateway
