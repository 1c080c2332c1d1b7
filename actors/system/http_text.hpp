// The little grammar that requests, answers and their URLs share (RFC 9110, section 5). ASCII.
#pragma once

#include <string>
#include <string_view>

#include "messages/text/ascii.hpp"

namespace troupe::actors {

using messages::folded;

// Without the blanks and line ends around it.
std::string_view trimmed(std::string_view text);

// All but letters, digits, "-_.~" and `kept` as codes: "/" becomes "%2F".
std::string percent_encoded(std::string_view text, std::string_view kept = {});

// "%2F" becomes "/"; what is no such code stays.
std::string percent_decoded(std::string_view text);

bool is_token(std::string_view text);
bool is_field_value(std::string_view text);

}  // namespace troupe::actors
