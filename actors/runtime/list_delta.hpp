// What the sender and the receiver of a delta agree on: a list's rows, its digest, and which rows
// two versions have in common. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "actors/runtime/shared_row.hpp"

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

}  // namespace troupe::actors
