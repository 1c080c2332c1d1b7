// What the sender and the receiver of a delta agree on: a list's rows, its digest, and which rows
// two versions have in common. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "actors/rpc/results/shared_row.hpp"

namespace troupe::actors {

struct split_list {
  std::string head;                    // all other fields
  std::vector<std::string_view> rows;  // into the message's bytes
};

// Splits a serialized message at the elements of one field. Unset: it is malformed.
std::optional<split_list> split_rows(std::string_view message, int field);
void append_row(std::string& message, int field, std::string_view row);

row_digest digest_of_row(std::string_view row);
std::string list_digest(int field, std::string_view head, std::span<const row_digest> rows);

// The first bytes of each digest. A collision makes a wrong delta, which list_digest() reveals.
using row_fingerprints = std::vector<std::uint64_t>;
row_fingerprints fingerprints_of(std::span<const row_digest> rows);

// As messages::CopiedRows.
struct row_range {
  std::uint32_t from;
  std::uint32_t to;
  std::uint32_t count;
};

// Ordered by `to`, and with no more rows than `base` has. Takes linear time.
std::vector<row_range> common_rows(const row_fingerprints& base, const row_fingerprints& next);

// Walks a delta's list in order: keep(from, count) for rows of the base, and add(row) for each one
// that was sent. False: its messages::CopiedRows do not fit.
bool walk_delta(const auto& copies, std::size_t base_rows, const split_list& sent, auto keep,
                auto add) {
  std::size_t kept = 0;
  std::size_t added = 0;
  for (const auto& copy : copies) {
    while (kept + added < copy.to() && added < sent.rows.size())
      add(sent.rows[added++]);
    const std::size_t count = copy.count();
    if (kept + added != copy.to() || copy.from() + count > base_rows || kept + count > base_rows)
      return false;
    keep(copy.from(), count);
    kept += count;
  }
  while (added < sent.rows.size())
    add(sent.rows[added++]);
  return true;
}

}  // namespace troupe::actors
