#include "gateway/http/streams/row_changes.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <iterator>
#include <unordered_set>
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

  // A segment begins with a bracket or a comma, and only the last one ends with a bracket.
  json_parts(body_segments body, std::size_t at) : json_parts(*body[at]) {
    if (body.size() > 1)
      rest_ =
          std::string_view(*body[at]).substr(1, body[at]->size() - (at + 1 == body.size() ? 2 : 1));
  }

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

row_table::row_table(body_segments body, row_names names, const row_table* earlier)
    : serial_(++last_table_serial) {
  for (std::size_t at = 0; at < body.size(); ++at) {
    places_.emplace(body[at], at);
    if (segments_.emplace_back(earlier != nullptr ? earlier->find_segment(body[at]) : nullptr))
      continue;
    segment parsed{body[at], {}};
    for (json_parts parts(body, at); parts.next();) {
      auto row = known_row_of(parts.part(), names);
      auto key = key_of(row, names);
      const auto span = span_of(parts.part());
      parsed.rows.push_back({std::move(key), std::move(row),
                             static_cast<std::size_t>(span.data() - body[at]->data()),
                             span.size()});
    }
    segments_.back() = std::make_shared<const segment>(std::move(parsed));
  }
}

std::shared_ptr<const row_table::segment> row_table::find_segment(
    const std::weak_ptr<const std::string>& text) const {
  const auto found = places_.find(text);
  return found == places_.end() ? nullptr : segments_[found->second];
}

const std::unordered_map<std::string_view, const known_row*>& row_table::by_key() const {
  std::call_once(has_keys_, [this] {
    for (const auto& part : segments_) {
      for (const auto& each : part->rows)
        by_key_.emplace(each.key, &each.row);
    }
  });
  return by_key_;
}

const known_row* row_changes::find(std::string_view key) const {
  if (const auto changed = since_.find(key); changed != since_.end())
    return changed->second ? &*changed->second : nullptr;
  if (!table_)
    return nullptr;
  const auto found = table_->by_key().find(key);
  return found == table_->by_key().end() ? nullptr : found->second;
}

std::size_t row_changes::unchanged_bytes(body_segments body) const {
  std::size_t bytes = 0;
  for (const auto& text : body)
    bytes += serial() != 0 && table_->find_segment(text) ? text->size() : 0;
  return bytes;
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
  else if (table_ && table_->by_key().contains(key))
    since_[std::move(key)] = std::nullopt;
  else
    since_.erase(key);
}

std::vector<row_changes::change> row_changes::changes_to(const row_table& now,
                                                         body_segments body) const {
  // A segment that both tables have holds no change, unless single changes came between.
  const auto differs = [this](const row_table::segment& part, const row_table* other) {
    return !since_.empty() || other == nullptr || !other->find_segment(part.text);
  };
  std::map<std::string_view, const known_row*> removed;  // null: not removed, or already
  for (const auto& [key, row] : since_)
    removed.emplace(key, row ? &*row : nullptr);
  for (std::size_t at = 0; table_ && at < table_->segments().size(); ++at) {
    if (const auto& part = *table_->segments()[at]; differs(part, &now)) {
      for (const auto& each : part.rows)
        removed.emplace_hint(removed.end(), each.key, &each.row);
    }
  }
  std::vector<change> written;
  std::unordered_set<std::string_view> seen;
  for (std::size_t at = 0; at < body.size(); ++at) {
    if (!differs(*now.segments()[at], table_.get()))
      continue;
    const std::string_view text = *body[at];
    for (const auto& each : now.segments()[at]->rows) {
      if (!seen.insert(each.key).second)
        continue;
      auto& before = removed[each.key];
      if (before == nullptr || *before != each.row)
        written.push_back({.data = text_of(text.substr(each.offset, each.bytes), text)});
      if (before != nullptr && before->name == each.row.name)
        before = nullptr;
    }
  }
  std::vector<change> changes;
  for (const auto& [key, row] : removed) {
    if (row != nullptr)
      changes.push_back({.is_removal = true, .data = row->name});
  }
  std::ranges::move(written, std::back_inserter(changes));
  return changes;
}

}  // namespace troupe::gateway
