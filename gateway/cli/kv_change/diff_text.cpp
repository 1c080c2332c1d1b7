#include "gateway/cli/kv_change/diff_text.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::size_t shown_bytes_max = 1000;

// A line with its line feed, so a missing last one is a difference; or a part of a long line.
struct value_line {
  std::string_view text;
  std::size_t number = 0;
  std::size_t column = 0;  // 0: it is the whole line

  bool operator==(const value_line& other) const { return text == other.text; }
};
using value_lines = std::vector<value_line>;

std::string_view take_through(std::string_view& text, std::string_view separators) {
  const auto taken = text.substr(0, std::min(text.find_first_of(separators), text.size() - 1) + 1);
  text.remove_prefix(taken.size());
  return taken;
}

// A line that is too long to be shown, such as minified JSON, is split at its separators.
value_lines lines_of_value(std::string_view value) {
  value_lines lines;
  for (std::size_t number = 1; !value.empty(); ++number) {
    auto line = take_through(value, "\n");
    const auto length = line.size();
    if (length <= shown_bytes_max)
      lines.push_back({line, number});
    while (length > shown_bytes_max && !line.empty()) {
      const auto column = length - line.size() + 1;
      lines.push_back({take_through(line, ",;>"), number, column});
    }
  }
  return lines;
}

std::string quoted_value(std::string_view value) {
  if (value.size() > shown_bytes_max || !messages::is_utf8(value))
    return fmt::format("({} bytes)", value.size());
  return messages::go_quote(value);
}

std::string value_text(const messages::KvValue& value) {
  return value.unknown().empty() ? quoted_value(value.value())
                                 : fmt::format("({})", messages::kv_skip_text(value.unknown()));
}

std::string changed_line(char sign, const value_line& line) {
  return fmt::format("    {} {}{}: {}\n", sign, line.number,
                     line.column == 0 ? "" : fmt::format(":{}", line.column),
                     quoted_value(line.text));
}

// By their longest common subsequence. If that would take long, all lines between the first and the
// last difference count as changed.
std::string changed_lines(const value_lines& before, const value_lines& after) {
  constexpr std::size_t table_cells_max = 4'000'000;
  const auto head =
      static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  auto rows = before.size() - head;
  auto columns = after.size() - head;
  for (; rows > 0 && columns > 0 && before[head + rows - 1] == after[head + columns - 1]; --columns)
    --rows;
  const bool aligns = rows * columns <= table_cells_max;
  std::vector<std::uint16_t> table(aligns ? (rows + 1) * (columns + 1) : 0);
  const auto common = [&](std::size_t row, std::size_t column) -> std::uint16_t& {
    return table[row * (columns + 1) + column];
  };
  for (auto row = aligns ? rows : 0; row-- > 0;) {
    for (auto column = columns; column-- > 0;)
      common(row, column) = before[head + row] == after[head + column]
                                ? static_cast<std::uint16_t>(common(row + 1, column + 1) + 1)
                                : std::max(common(row + 1, column), common(row, column + 1));
  }
  std::string text;
  for (std::size_t row = 0, column = 0; row < rows || column < columns;) {
    const bool has_both = aligns && row < rows && column < columns;
    if (has_both && before[head + row] == after[head + column]) {
      ++row;
      ++column;
    } else if (has_both ? common(row + 1, column) >= common(row, column + 1) : row < rows) {
      text += changed_line('-', before[head + row]);
      ++row;
    } else {
      text += changed_line('+', after[head + column]);
      ++column;
    }
  }
  return text;
}

// What follows the key, with the line feed.
std::string values_text(const messages::KvDifference& each) {
  const auto& before = each.before().value();
  const auto& after = each.after().value();
  const bool is_update = each.has_before() && each.has_after();
  const bool is_known = each.before().unknown().empty() && each.after().unknown().empty();
  std::string flags;
  if (is_known && each.has_after() && each.before().flags() != each.after().flags())
    flags = fmt::format(" (flags {} -> {})", each.before().flags(), each.after().flags());
  if (is_known && is_update && before == after)
    return flags + (each.before().expires_at() == each.after().expires_at() ? "\n" : " (TTL)\n");
  const auto old_lines = lines_of_value(before);
  const auto new_lines = lines_of_value(after);
  if (is_known && std::max(old_lines.size(), new_lines.size()) > 1 && messages::is_utf8(before) &&
      messages::is_utf8(after))
    return flags + "\n" + changed_lines(old_lines, new_lines);
  if (is_update)
    return fmt::format(": {} -> {}{}\n", value_text(each.before()), value_text(each.after()),
                       flags);
  return fmt::format(": {}{}\n", value_text(each.has_after() ? each.after() : each.before()),
                     flags);
}

}  // namespace

std::string printable_key(const std::string& key) {
  auto quoted = messages::go_quote(key);
  return quoted.size() == key.size() + 2 && !key.empty() ? key : quoted;
}

std::string some_keys(const std::vector<std::string>& keys, std::size_t count) {
  constexpr std::size_t shown_max = 5;
  std::vector<std::string> shown;
  for (std::size_t i = 0; i < std::min(keys.size(), shown_max); ++i)
    shown.push_back(printable_key(keys[i]));
  return fmt::format("{}{}", fmt::join(shown, ", "),
                     count > shown.size() ? fmt::format(" and {} more", count - shown.size()) : "");
}

std::string diff_text(const difference_rows& differences, bool hides_values) {
  std::string text;
  for (const auto& each : differences) {
    const auto* kept_sign = each.has_after() ? "~ " : "- ";
    text += each.has_before() ? kept_sign : "+ ";
    text += printable_key(each.key()) + (hides_values ? "\n" : values_text(each));
  }
  return text;
}

void hide_values(difference_rows& differences) {
  for (auto& each : differences) {
    if (each.has_before())
      each.mutable_before()->clear_value();
    if (each.has_after())
      each.mutable_after()->clear_value();
  }
}

std::string diff_summary(const difference_rows& differences) {
  int created = 0;
  int deleted = 0;
  for (const auto& each : differences) {
    created += each.has_before() ? 0 : 1;
    deleted += each.has_after() ? 0 : 1;
  }
  return fmt::format("{} created, {} updated, {} deleted", created,
                     differences.size() - created - deleted, deleted);
}

}  // namespace troupe::gateway::cli
