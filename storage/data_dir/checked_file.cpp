#include "storage/data_dir/checked_file.hpp"

#include <charconv>
#include <sstream>

#include "messages/text/hex.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/lmdb/key.hpp"

namespace troupe::storage {

namespace {

constexpr std::string_view checksum_field = "checksum";

}  // namespace

std::string with_checksum_line(const checked_fields& fields) {
  std::string text;
  for (const auto& [name, value] : fields)
    text.append(name).append(" ").append(value).append("\n");
  const auto sum = sha256(text);
  const auto digits = messages::to_hex({reinterpret_cast<const char*>(sum.data()), sum.size()});
  text.append(checksum_field).append(" ").append(digits).append("\n");
  return text;
}

messages::result<void> write_checked_file(const std::filesystem::path& file,
                                          const checked_fields& fields) {
  return write_durably(file, with_checksum_line(fields));
}

std::optional<checked_fields> parse_checked_file(const std::string& text) {
  checked_fields fields;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const auto space = line.find(' ');
    if (space != std::string::npos && line.substr(0, space) != checksum_field)
      fields[line.substr(0, space)] = line.substr(space + 1);
  }
  if (with_checksum_line(fields) != text)
    return std::nullopt;
  return fields;
}

std::uint64_t number_field(const checked_fields& fields, std::string_view name, int base) {
  std::uint64_t number = 0;
  if (const auto found = fields.find(name); found != fields.end()) {
    const auto& text = found->second;
    std::from_chars(text.data(), text.data() + text.size(), number, base);
  }
  return number;
}

}  // namespace troupe::storage
