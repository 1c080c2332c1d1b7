// Which rows of an answer are others than in the one before. Pure; it keeps a fingerprint a row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/streams/row_names.hpp"

namespace troupe::gateway {

struct known_row {
  std::string name;  // as it was told
  std::size_t fingerprint = 0;
  bool operator==(const known_row&) const = default;
};

// The rows of one response. It never changes, so all streams that got that response share it.
class row_table {
 public:
  struct entry {
    known_row row;
    std::size_t offset = 0;  // in the response
    std::size_t bytes = 0;
  };
  using by_key = std::map<std::string, entry, std::less<>>;

  // `body`: a list or an object as the API writes it, compact.
  row_table(std::string_view body, row_names names);

  const by_key& rows() const { return rows_; }
  // No other table of this process has it; never 0.
  std::uint64_t serial() const { return serial_; }

 private:
  by_key rows_;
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
  std::vector<change> changes_to(const row_table& now, std::string_view body) const;
  void reset_to(std::shared_ptr<const row_table> now);
  // `alone`: a response with one row, which is so now, or gone. Adds what is news of it.
  void take_one(std::string_view alone, bool is_gone, std::vector<change>& news);

  row_names names() const { return names_; }
  // Of the table, if the client has exactly that; else 0.
  std::uint64_t serial() const { return table_ && since_.empty() ? table_->serial() : 0; }

 private:
  const known_row* find(std::string_view key) const;

  row_names names_;
  std::shared_ptr<const row_table> table_;                              // null: no rows
  std::map<std::string, std::optional<known_row>, std::less<>> since_;  // unset: removed
};

}  // namespace troupe::gateway
