// Which rows of an answer are others than in the one before. Pure; it keeps a fingerprint a row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "gateway/http/streams/row_names.hpp"

namespace troupe::gateway {

struct known_row {
  std::string name;  // as it was told
  std::size_t fingerprint = 0;
  bool operator==(const known_row&) const = default;
};

// A list or an object as the API writes it, compact: whole, or in the segments of a row_array.
using body_segments = std::span<const std::shared_ptr<const std::string>>;

// The rows of one response. It never changes, so all streams that got that response share it.
class row_table {
 public:
  struct entry {
    std::string key;
    known_row row;
    std::size_t offset = 0;  // in its segment
    std::size_t bytes = 0;
  };
  struct segment {
    std::weak_ptr<const std::string> text;  // only its identity
    std::vector<entry> rows;
  };

  // Parses only the segments that `earlier` lacks. That may be null.
  row_table(body_segments body, row_names names, const row_table* earlier);

  const std::vector<std::shared_ptr<const segment>>& segments() const { return segments_; }
  // Null: it has no segment of this very text.
  std::shared_ptr<const segment> find_segment(const std::weak_ptr<const std::string>& text) const;
  // Made at the first call, which visits all rows.
  const std::unordered_map<std::string_view, const known_row*>& by_key() const;
  // No other table of this process has it; never 0.
  std::uint64_t serial() const { return serial_; }

 private:
  std::vector<std::shared_ptr<const segment>> segments_;
  std::map<std::weak_ptr<const std::string>, std::size_t, std::owner_less<>> places_;
  mutable std::once_flag has_keys_;
  mutable std::unordered_map<std::string_view, const known_row*> by_key_;
  std::uint64_t serial_;
};

// What one stream's client has: a table, and the single changes since.
class row_changes {
 public:
  struct change {
    bool is_removal = false;
    std::string data;  // the row in JSON, or what names it
  };

  explicit row_changes(row_names names) : names_(names) {}

  // From what the client has to `now`, the table of `body`. Removals come first.
  std::vector<change> changes_to(const row_table& now, body_segments body) const;
  // Of the segments that need neither parsing nor comparing.
  std::size_t unchanged_bytes(body_segments body) const;
  void reset_to(std::shared_ptr<const row_table> now);
  // `alone`: a response with one row, which is so now, or gone. Adds what is news of it.
  void take_one(std::string_view alone, bool is_gone, std::vector<change>& news);

  std::shared_ptr<const row_table> table_of(body_segments body) const {
    return std::make_shared<const row_table>(body, names_, table_.get());
  }
  // Of the table, if the client has exactly that; else 0.
  std::uint64_t serial() const { return table_ && since_.empty() ? table_->serial() : 0; }

 private:
  const known_row* find(std::string_view key) const;

  row_names names_;
  std::shared_ptr<const row_table> table_;                              // null: no rows
  std::map<std::string, std::optional<known_row>, std::less<>> since_;  // unset: removed
};

}  // namespace troupe::gateway
