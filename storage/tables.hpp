// What a table of the replicated state declares, and the two that belong to no feature.
//
//   name           on disk; never changes its meaning
//   slot           its place among all tables: the next free number, for good
//   feature_level  that every server needs before its rows may be restored (messages/version.hpp);
//                  an optional feature_level_of(row) raises it for single rows
//   value          the type of its rows
//
// Names that Consul looks up without regard to case are folded in keys (lmdb/key.hpp) and kept as
// given in rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "storage/lmdb/key.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

template <class... Tables>
struct table_list {};

// "format", "applied_index", "applied_term": numbers; "configuration": a RaftConfiguration and
// "configuration_index": the entry that set it; "leader": a node's name.
struct meta_table {
  static constexpr const char* name = "meta";
  static constexpr std::size_t slot = 0;
  static constexpr unsigned feature_level = 0;
  using value = std::string;
};

// The log index of the last change to a table, or to one service's instances ("service.<name>").
struct index_table {
  static constexpr const char* name = "indexes";
  static constexpr std::size_t slot = 1;
  static constexpr unsigned feature_level = 0;
  using value = std::uint64_t;
};

// Names of rows in index_table. Features declare theirs with their tables.
namespace index_names {

// When a saved state took the place of the one before: no index of a query is below it.
inline const std::string restored = "restored";

}  // namespace index_names

}  // namespace troupe::storage
