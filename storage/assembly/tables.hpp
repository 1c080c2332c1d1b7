// The tables of all features, for code that handles the state as a whole.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "storage/acl/tables.hpp"
#include "storage/ca/tables.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/cluster/tables.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/intention/tables.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/tables.hpp"
#include "storage/kv_quota/tables.hpp"
#include "storage/peering/tables.hpp"
#include "storage/prepared_query/tables.hpp"
#include "storage/session/tables.hpp"
#include "storage/timeline/tables.hpp"

namespace troupe::storage {

template <class... Some, class... More>
constexpr table_list<Some..., More...> operator+(table_list<Some...> /*some*/,
                                                 table_list<More...> /*more*/) {
  return {};
}

inline constexpr auto all_tables = table_list<meta_table, index_table>{} + acl_tables{} +
                                   ca_tables{} + catalog_tables{} + cluster_tables{} +
                                   config_entry_tables{} + intention_tables{} + kv_tables{} +
                                   kv_history_tables{} + kv_quota_tables{} + peering_tables{} +
                                   prepared_query_tables{} + session_tables{} + timeline_tables{};

// `of.template operator()<Table>()` of each table, by slot.
template <class Of, class... Tables>
constexpr auto by_slot(table_list<Tables...> /*tables*/, Of of) {
  std::array<decltype(of.template operator()<meta_table>()), sizeof...(Tables)> all{};
  ((all.at(Tables::slot) = of.template operator()<Tables>()), ...);
  return all;
}

inline constexpr auto state_tables = by_slot(all_tables, []<class Table>() { return Table::name; });
inline constexpr auto table_feature_levels =
    by_slot(all_tables, []<class Table>() { return Table::feature_level; });

// An empty table that 0.12.0 lacks stays out of snapshots and the state hash, which that release
// then still accepts.
inline bool is_unused_table(const transaction& txn, std::size_t slot) {
  return table_feature_levels.at(slot) > messages::feature_level_of_0_12_0 && !txn.has_rows(slot);
}

// The next two are of the set that the transaction is in, which has all but the meta table.
inline void clear_tables(write_transaction& txn) {
  for (std::size_t slot = meta_table::slot + 1; slot < state_tables.size(); ++slot)
    txn.clear(slot);
}

inline std::uint64_t bytes_of_tables(const transaction& txn) {
  std::uint64_t bytes = 0;
  for (std::size_t slot = meta_table::slot + 1; slot < state_tables.size(); ++slot)
    bytes += txn.table_bytes(slot);
  return bytes;
}

static_assert(std::ranges::count(state_tables, nullptr) == 0, "two tables share a slot");
static_assert(std::ranges::all_of(state_tables,
                                  [](std::string_view name) {
                                    return std::ranges::count(state_tables, name) == 1;
                                  }),
              "two tables share a name");

}  // namespace troupe::storage
