// Parsing for callers that must account for every member of a text, such as ACL rules.
#pragma once

#include <string_view>

#include "messages/hcl/value.hpp"
#include "messages/result.hpp"

namespace troupe::messages::hcl {

struct parse_options {
  // Members of the same name stay separate and in order, instead of being merged or replaced.
  bool keep_repeats = false;
  // Text after a bare CR in a line comment is part of the comment, instead of an error.
  bool allow_cr_in_comments = false;
};

result<value> parse_hcl(std::string_view text, parse_options options);
result<value> parse_json(std::string_view text, parse_options options);

}  // namespace troupe::messages::hcl
