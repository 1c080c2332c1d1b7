#include "messages/text/byte_size.hpp"

#include <array>
#include <charconv>
#include <cmath>

#include <fmt/core.h>

#include "messages/text/ascii.hpp"

namespace troupe::messages {

namespace {

std::optional<double> unit_bytes(std::string_view unit) {
  if (unit.empty() || unit == "b")
    return 1;
  const auto power = std::string_view("kmgt").find(unit.front());
  unit.remove_prefix(1);
  if (power == std::string_view::npos ||
      (!unit.empty() && unit != "ib" && unit != "b" && unit != "i"))
    return std::nullopt;
  return std::pow(unit == "b" ? 1000 : 1024, power + 1);
}

}  // namespace

std::optional<std::uint64_t> parse_byte_size(std::string_view text) {
  constexpr double exact_max = 0x1p53;
  const auto number = text.substr(0, text.find_first_not_of("0123456789."));
  text.remove_prefix(number.size());
  if (text.starts_with(' '))
    text.remove_prefix(1);
  double count = 0;
  const auto* const end = number.data() + number.size();
  const auto read = std::from_chars(number.data(), end, count);
  const auto unit = unit_bytes(folded(text));
  if (read.ec != std::errc() || read.ptr != end || !unit || count * *unit > exact_max ||
      (*unit == 1 && count != std::floor(count)))
    return std::nullopt;
  return static_cast<std::uint64_t>(std::ceil(count * *unit));
}

std::string byte_size_text(std::uint64_t bytes) {
  constexpr std::array units{"B", "KiB", "MiB", "GiB", "TiB"};
  auto count = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; count >= 1024 && unit + 1 < units.size(); ++unit)
    count /= 1024;
  return fmt::format("{} {}", std::round(count * 10) / 10, units.at(unit));
}

}  // namespace troupe::messages
