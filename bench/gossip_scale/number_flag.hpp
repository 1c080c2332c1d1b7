// A flag whose value is a number with a fraction.
#pragma once

#include <charconv>
#include <string>

#include <fmt/core.h>

#include "messages/result.hpp"

namespace troupe::gossip_scale {

inline messages::result<double> number_of(const char* flag, const std::string& text, double min,
                                          double max) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool is_in_range = value >= min && value <= max;  // a NaN is not
  if (error != std::errc{} || end != text.data() + text.size() || !is_in_range)
    return messages::failure{messages::errc::bad_request,
                             fmt::format("-{} must be a number from {} to {}", flag, min, max)};
  return value;
}

}  // namespace troupe::gossip_scale
