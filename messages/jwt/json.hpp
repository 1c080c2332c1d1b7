// JSON from identity providers. Unlike configuration files it is read strictly, and 64-bit integers
// stay exact: two account IDs must never compare equal.
#pragma once

#include <string>
#include <string_view>

#include "messages/hcl/value.hpp"
#include "messages/result.hpp"

namespace troupe::messages::jwt {

// Refuses duplicate keys. The error never quotes the text.
result<hcl::value> parse_object(std::string_view text);

// `path` is a JSON Pointer (RFC 6901) if it starts with '/', else a member's name. Null if the
// value is absent or JSON null.
const hcl::value* find(const hcl::value& root, std::string_view path);
// Empty unless the value is a string.
std::string text_at(const hcl::value& root, std::string_view path);

bool is_valid_path(std::string_view path);

}  // namespace troupe::messages::jwt
