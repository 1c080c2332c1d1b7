#include "gateway/http/streams/row_changes.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <utility>

#include "messages/json/json_scanner.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

namespace {

// An element of a list, or a member of an object with its name in quotes.
struct json_part {
  std::string_view name;
  std::string_view value;
};

// Of what the API has written itself: without blanks.
class json_parts {
 public:
  explicit json_parts(std::string_view whole)
      : is_object_(whole.starts_with('{')),
        rest_(is_object_ || whole.starts_with('[') ? whole.substr(1, whole.size() - 2)
                                                   : std::string_view()) {}

  bool next() {
    if (rest_.empty())
      return false;
    part_.name = is_object_ ? take_value() : std::string_view();
    part_.value = take_value();
    return true;
  }
  const json_part& part() const { return part_; }

 private:
  // With the colon or comma behind it.
  std::string_view take_value() {
    const auto value = rest_.substr(0, messages::json::value_bytes(rest_));
    rest_.remove_prefix(std::min(rest_.size(), value.size() + 1));
    return value;
  }

  bool is_object_;
  std::string_view rest_;
  json_part part_;
};

// "Service.ID": the member of a member; null if it is not there.
std::string_view member_at(std::string_view object, std::string_view path) {
  while (!path.empty()) {
    if (!object.starts_with("{"))
      return "null";
    const auto name = path.substr(0, path.find('.'));
    path.remove_prefix(std::min(path.size(), name.size() + 1));
    std::string_view found = "null";
    for (json_parts members(object); found == "null" && members.next();) {
      const auto& each = members.part();
      if (each.name.substr(1, each.name.size() - 2) == name)
        found = each.value;
    }
    if (found == "null")
      return found;
    object = found;
  }
  return object;
}

std::string row_key(const json_part& row, row_names names) {
  if (names.empty())
    return std::string(row.value);
  std::string name = "{";
  for (const auto& each : names) {
    name.append(name.size() == 1 ? "\"" : ",\"").append(each.shown).append("\":");
    name.append(each.where.empty() ? row.name : member_at(row.value, each.where));
  }
  return name + "}";
}

// Of a member, with its name.
std::string_view span_of(const json_part& row) {
  return row.name.empty() ? row.value : std::string_view(row.name.begin(), row.value.end());
}

std::string text_of(std::string_view span, std::string_view whole) {
  return whole.starts_with('{') ? "{" + std::string(span) + "}" : std::string(span);
}

known_row known_row_of(const json_part& row, row_names names) {
  return {row_key(row, names), std::hash<std::string_view>()(row.value)};
}

// A node, and what is on it, stays the same row of the catalog when it is spelled in another case.
std::string key_of(const known_row& row, row_names names) {
  return !names.empty() && names.front().shown == "Node" ? messages::folded(row.name) : row.name;
}

std::atomic<std::uint64_t> last_table_serial{0};

}  // namespace

row_table::row_table(std::string_view body, row_names names) : serial_(++last_table_serial) {
  for (json_parts parts(body); parts.next();) {
    auto row = known_row_of(parts.part(), names);
    auto key = key_of(row, names);
    const auto span = span_of(parts.part());
    rows_.emplace_hint(
        rows_.end(), std::move(key),
        entry{std::move(row), static_cast<std::size_t>(span.data() - body.data()), span.size()});
  }
}

const known_row* row_changes::find(std::string_view key) const {
  if (const auto changed = since_.find(key); changed != since_.end())
    return changed->second ? &*changed->second : nullptr;
  if (!table_)
    return nullptr;
  const auto found = table_->rows().find(key);
  return found == table_->rows().end() ? nullptr : &found->second.row;
}

void row_changes::reset_to(std::shared_ptr<const row_table> now) {
  table_ = std::move(now);
  since_.clear();
}

void row_changes::take_one(std::string_view alone, bool is_gone, std::vector<change>& news) {
  json_parts parts(alone);
  if (!parts.next())
    return;
  auto row = known_row_of(parts.part(), names_);
  auto key = key_of(row, names_);
  const auto* before = find(key);
  if (before != nullptr && (is_gone || before->name != row.name))
    news.push_back({.is_removal = true, .data = before->name});
  if (!is_gone && (before == nullptr || *before != row))
    news.push_back({.is_removal = false, .data = text_of(span_of(parts.part()), alone)});
  if (!is_gone)
    since_[std::move(key)] = std::move(row);
  else if (table_ && table_->rows().contains(key))
    since_[std::move(key)] = std::nullopt;
  else
    since_.erase(key);
}

std::vector<row_changes::change> row_changes::changes_to(const row_table& now,
                                                         std::string_view body) const {
  std::vector<change> changes;
  const auto remove_unless_kept = [&](const std::string& key, const known_row& row) {
    const auto still = now.rows().find(key);
    if (still == now.rows().end() || still->second.row.name != row.name)
      changes.push_back({.is_removal = true, .data = row.name});
  };
  if (table_) {
    for (const auto& [key, each] : table_->rows()) {
      if (!since_.contains(key))
        remove_unless_kept(key, each.row);
    }
  }
  for (const auto& [key, row] : since_) {
    if (row)
      remove_unless_kept(key, *row);
  }
  std::vector<std::pair<std::size_t, std::size_t>> written;
  for (const auto& [key, each] : now.rows()) {
    if (const auto* before = find(key); before == nullptr || *before != each.row)
      written.emplace_back(each.offset, each.bytes);
  }
  std::ranges::sort(written);
  for (const auto& [offset, bytes] : written)
    changes.push_back({.is_removal = false, .data = text_of(body.substr(offset, bytes), body)});
  return changes;
}

}  // namespace troupe::gateway
