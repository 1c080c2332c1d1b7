// Builds, writes and splits the MessagePack values of calls.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/msgpack/value.hpp"

namespace troupe::actors::consul {

using messages::msgpack::value;

inline constexpr std::string_view encoded_nil = "\xc0";

// Converts to a value, so that object() reads like a Go literal.
struct literal : value {
  literal(value given) : value(std::move(given)) {}
  literal(std::string text) {
    is = kind::bytes;
    bytes = std::move(text);
  }
  literal(std::string_view text) : literal(std::string(text)) {}
  literal(const char* text) : literal(std::string(text)) {}
  literal(double number);
  template <std::integral Number>
  literal(Number number) {
    bits = static_cast<std::uint64_t>(number);
    if constexpr (std::same_as<Number, bool>)
      is = kind::boolean;
    else
      is = std::cmp_less(number, 0) ? kind::negative : kind::natural;
  }
};

// Both leave out zero scalars and empty arrays. A key replaces an earlier one.
value object(std::initializer_list<std::pair<std::string_view, literal>> members = {});
void set(value& map, std::string_view key, literal member);

template <class Range>
value array(const Range& items) {
  value made;
  made.is = value::kind::array;
  for (const auto& item : items)
    made.items.push_back(literal(item));
  return made;
}

// Sorts keys, so that equal values have equal bytes.
std::string to_bytes(const value& from);
// All values in `bytes`, as an array.
messages::result<value> parse_values(std::string_view bytes);

// Finds the end of values that arrive in pieces, and looks at each byte once.
class value_scanner {
 public:
  explicit value_scanner(std::uint64_t values) : pending_(values) {}
  // `bytes` is all that has arrived. The size of the values; 0 until they are complete.
  messages::result<std::size_t> scan(std::string_view bytes, std::size_t size_max);

 private:
  std::uint64_t pending_;
  std::size_t at_ = 0;
};

// Removes the first value from `bytes`, which a scanner has accepted, and returns it.
std::string_view take_value(std::string_view& bytes);
// The encoded members of an encoded map.
std::map<std::string_view, std::string_view> split_map(std::string_view map);
// Empty: it has none.
std::string_view find_member(std::string_view map, std::string_view key);

}  // namespace troupe::actors::consul
