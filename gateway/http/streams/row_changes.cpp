#include "gateway/http/streams/row_changes.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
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

std::string name_of(const json_part& row, row_names names) {
  if (names.empty())
    return std::string(row.value);
  std::string name = "{";
  for (const auto& each : names) {
    name.append(name.size() == 1 ? "\"" : ",\"").append(each.shown).append("\":");
    name.append(each.where.empty() ? row.name : member_at(row.value, each.where));
  }
  return name + "}";
}

std::string text_of(const json_part& row) {
  if (row.name.empty())
    return std::string(row.value);
  return "{" + std::string(row.name) + ":" + std::string(row.value) + "}";
}

}  // namespace

// A node, and what is on it, stays the same row of the catalog when it is spelled in another case.
std::string row_changes::key_of(const std::string& name) const {
  return !names_.empty() && names_.front().shown == "Node" ? messages::folded(name) : name;
}

void row_changes::take_one(std::string_view alone, bool is_gone, std::vector<change>& news) {
  json_parts rows(alone);
  if (!rows.next())
    return;
  known_row row{name_of(rows.part(), names_), std::hash<std::string_view>()(rows.part().value)};
  auto key = key_of(row.name);
  const auto before = known_.extract(key);
  if (before && (is_gone || before.mapped().name != row.name))
    news.push_back({.is_removal = true, .data = before.mapped().name});
  if (is_gone)
    return;
  if (!before || before.mapped() != row)
    news.push_back({.is_removal = false, .data = text_of(rows.part())});
  known_.emplace(std::move(key), std::move(row));
}

std::vector<row_changes::change> row_changes::take_in(std::string_view answer) {
  std::vector<change> written;
  decltype(known_) now;
  for (json_parts rows(answer); rows.next();) {
    known_row row{name_of(rows.part(), names_), std::hash<std::string_view>()(rows.part().value)};
    auto key = key_of(row.name);
    const auto before = known_.find(key);
    if (before == known_.end() || before->second != row)
      written.push_back({.is_removal = false, .data = text_of(rows.part())});
    now.emplace(std::move(key), std::move(row));
  }
  std::vector<change> changes;
  for (const auto& [key, row] : std::exchange(known_, std::move(now))) {
    const auto still = known_.find(key);
    if (still == known_.end() || still->second.name != row.name)
      changes.push_back({.is_removal = true, .data = row.name});
  }
  changes.insert(changes.end(), std::make_move_iterator(written.begin()),
                 std::make_move_iterator(written.end()));
  return changes;
}

}  // namespace troupe::gateway
