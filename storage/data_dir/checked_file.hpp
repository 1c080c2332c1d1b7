// Small text files of "name value" lines that end with a checksum line, so that damage is noticed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::storage {

using checked_fields = std::map<std::string, std::string, std::less<>>;

// Names hold no space, and neither names nor values a line end.
std::string with_checksum_line(const checked_fields& fields);
// Durably.
messages::result<void> write_checked_file(const std::filesystem::path& file,
                                          const checked_fields& fields);
// Unset: empty or damaged.
std::optional<checked_fields> parse_checked_file(const std::string& text);

// 0 if the field is absent.
std::uint64_t number_field(const checked_fields& fields, std::string_view name, int base = 10);

}  // namespace troupe::storage
