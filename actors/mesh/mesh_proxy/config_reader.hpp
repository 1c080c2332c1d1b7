// Typed access to an opaque Config of a proxy or an upstream. Pure.
#pragma once

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <google/protobuf/struct.pb.h>

#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::mesh_proxy {

inline constexpr std::int64_t config_number_max = 2'147'483'647;
inline constexpr std::int64_t port_max = 65'535;

inline std::optional<std::int64_t> parse_whole(std::string_view text, std::int64_t max,
                                               int base = 10) {
  std::int64_t number = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number, base);
  if (read.ec != std::errc{} || read.ptr != end || number < 0 || number > max)
    return std::nullopt;
  return number;
}

// Consul reads max_connections and MaxConnections alike.
inline std::string folded_key(std::string_view key) {
  auto folded = messages::folded(key);
  std::erase(folded, '_');
  return folded;
}

// Reads an opaque Config. A value of the wrong type reads as absent and adds a line to `errors`.
class config_reader {
 public:
  using object_type = google::protobuf::Struct;

  config_reader(const object_type& config, std::string prefix, std::vector<std::string>& errors)
      : config_(config), prefix_(std::move(prefix)), errors_(errors) {}

  const google::protobuf::Value* find(const std::string& key) const {
    auto found = config_.fields().find(key);
    if (found == config_.fields().end())
      found = std::find_if(config_.fields().begin(), config_.fields().end(),
                           [wanted = folded_key(key)](const auto& field) {
                             return folded_key(field.first) == wanted;
                           });
    const bool is_set = found != config_.fields().end() && !found->second.has_null_value();
    return is_set ? &found->second : nullptr;
  }

  std::optional<std::int64_t> number(const std::string& key, std::int64_t max = config_number_max) {
    const auto* value = find(key);
    if (value == nullptr)
      return std::nullopt;
    const double given = value->number_value();
    if (value->has_number_value() && given >= 0 && given <= static_cast<double>(max) &&
        given == std::floor(given))
      return static_cast<std::int64_t>(given);
    if (const auto parsed = parse_whole(value->string_value(), max))
      return parsed;
    reject(key, fmt::format("a whole number from 0 to {}", max));
    return std::nullopt;
  }

  // Zero selects the default, as in Consul.
  void timeout(const std::string& key, std::chrono::milliseconds& into) {
    if (const auto given = number(key).value_or(0); given > 0)
      into = std::chrono::milliseconds(given);
  }

  // Such as "30s", or nanoseconds. Zero selects the default.
  void duration(const std::string& key, std::chrono::nanoseconds& into) {
    constexpr std::chrono::nanoseconds longest = std::chrono::hours(24 * 365);
    const auto* value = find(key);
    if (value == nullptr)
      return;
    auto text = value->has_number_value() ? fmt::format("{:.0f}", value->number_value())
                                          : value->string_value();
    if (parse_whole(text, INT64_MAX))
      text += "ns";
    const auto given = messages::parse_go_duration(text);
    if (given && *given >= std::chrono::milliseconds(1))
      into = std::min(*given, longest);
    else if (!given || given->count() != 0)
      reject(key, "a duration of at least 1ms");
  }

  std::string text(const std::string& key) {
    const auto* value = find(key);
    if (value != nullptr && !value->has_string_value())
      reject(key, "a string");
    return value == nullptr ? "" : value->string_value();
  }

  bool flag(const std::string& key) {
    const auto* value = find(key);
    if (value == nullptr || value->has_bool_value())
      return value != nullptr && value->bool_value();
    const auto parsed = messages::parse_go_bool(value->string_value());
    if (!parsed)
      reject(key, "true or false");
    return parsed.value_or(false);
  }

  // An HCL block arrives as a list of one object.
  const object_type& object(const std::string& key) {
    const auto* value = find(key);
    if (value == nullptr)
      return object_type::default_instance();
    if (value->list_value().values_size() == 1)
      value = &value->list_value().values(0);
    if (!value->has_struct_value())
      reject(key, "an object");
    return value->struct_value();
  }

  void reject(const std::string& key, std::string_view wanted) {
    errors_.push_back(fmt::format("{}{} must be {}", prefix_, key, wanted));
  }

 private:
  const object_type& config_;
  std::string prefix_;
  std::vector<std::string>& errors_;
};

}  // namespace troupe::actors::mesh_proxy
