#include "gateway/xds/resources/opaque_config.hpp"

#include <charconv>
#include <cmath>
#include <limits>

#include "messages/go_compat/go_duration.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using google::protobuf::Value;

std::string bare_key(std::string_view key) {
  auto bare = messages::folded(key);
  std::erase(bare, '_');
  return bare;
}

std::optional<std::int64_t> whole_number(const Value* value) {
  constexpr double largest = 9e18;
  if (value == nullptr)
    return std::nullopt;
  if (value->has_number_value()) {
    const double number = value->number_value();
    if (number >= 0 && number <= largest && number == std::floor(number))
      return static_cast<std::int64_t>(number);
    return std::nullopt;
  }
  const auto& text = value->string_value();
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0)
    return std::nullopt;
  return number;
}

}  // namespace

bool is_same_key(std::string_view one, std::string_view other) {
  return one == other || bare_key(one) == bare_key(other);
}

const Value* opaque_config::find(std::string_view key) const {
  const google::protobuf::Map<std::string, Value>::value_type* found = nullptr;
  for (const auto& field : fields_->fields()) {
    if (field.second.has_null_value() || !is_same_key(field.first, key))
      continue;
    if (field.first == key)
      return &field.second;
    // The order of the map varies, and the choice must not.
    if (found == nullptr || field.first > found->first)
      found = &field;
  }
  return found == nullptr ? nullptr : &found->second;
}

const std::string& opaque_config::text(std::string_view key) const {
  const auto* value = find(key);
  return (value == nullptr ? Value::default_instance() : *value).string_value();
}

std::optional<std::uint32_t> opaque_config::number(std::string_view key) const {
  const auto found = whole_number(find(key));
  if (!found || *found > std::numeric_limits<std::int32_t>::max())
    return std::nullopt;
  return static_cast<std::uint32_t>(*found);
}

std::optional<std::int64_t> opaque_config::duration(std::string_view key) const {
  constexpr std::int64_t millisecond = 1'000'000;
  auto nanoseconds = whole_number(find(key));
  if (const auto parsed = messages::parse_go_duration(text(key)))
    nanoseconds = parsed->count();
  // Less is a number that lacks its unit, and below Envoy's resolution.
  if (nanoseconds && *nanoseconds != 0 && *nanoseconds < millisecond)
    return std::nullopt;
  return nanoseconds;
}

std::optional<opaque_config> opaque_config::object(std::string_view key) const {
  const auto* value = find(key);
  if (value != nullptr && value->list_value().values_size() == 1)
    value = &value->list_value().values(0);
  if (value == nullptr || !value->has_struct_value())
    return std::nullopt;
  return opaque_config(value->struct_value());
}

std::string opaque_config::protocol() const {
  auto name = messages::folded(text("protocol"));
  if (name != "tcp" && name != "http" && name != "http2" && name != "grpc")
    name.clear();
  return name;
}

}  // namespace troupe::gateway::xds
