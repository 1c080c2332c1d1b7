// What a row must be to stand in its table, for rows that come from outside.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

// Of the tables that hold the state; unset: there is none of that name.
std::optional<std::size_t> find_state_table(std::string_view name);

// Whether it can be read back, key and value as they are stored.
bool is_readable_row(std::size_t slot, std::string_view stored_key, std::string_view stored_value);

// The same bytes on every server for equal values: Protobuf writes maps in no fixed order. The
// result may point into `buffer`. An unreadable value is returned unchanged.
std::string_view canonical_value(std::size_t slot, std::string_view value, std::string& buffer);

// A readable one, for people.
std::string json_of_row(std::size_t slot, std::string_view stored_key,
                        std::string_view stored_value);

}  // namespace troupe::storage
