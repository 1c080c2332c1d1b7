// What the state says of itself: the rows of meta_table. Part of state_machine and snapshot.
#pragma once

#include <cstdint>
#include <filesystem>

#include "messages/cluster/feature_level.hpp"
#include "messages/error_reason.hpp"
#include "storage/log/raft_log.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

// 2: the second set of tables is in use, which versions before 0.6.0 do not know.
// 3: other indexes, see state_migration.hpp.
// 4: as 3, at feature level 8. 0.11.0 would apply later commands differently.
// 5: with the tables of KV history, at feature level 9.
// 6: with the tables of quotas, watches and shadows, at feature level 10.
inline constexpr std::uint64_t state_format = 6;
// A state keeps this format until it needs the next, so that an upgrade can be rolled back.
inline constexpr std::uint64_t compatible_state_format = 3;
// Each feature level above the compatible one has a format of its own.
constexpr std::uint64_t state_format_at(unsigned feature_level) {
  return compatible_state_format + messages::configuration_format(feature_level);
}

namespace meta_rows {

inline constexpr std::string_view format = "format";
inline constexpr std::string_view applied_index = "applied_index";
inline constexpr std::string_view applied_term = "applied_term";
inline constexpr std::string_view configuration = "configuration";
inline constexpr std::string_view configuration_index = "configuration_index";
// A number; unset until every server has run 0.11.0 or later.
inline constexpr std::string_view cluster_id = "cluster_id";
// The name of the node that was elected last.
inline constexpr std::string_view leader = "leader";
// Which set of tables is in use, a number; unset: the first.
inline constexpr std::string_view tables = "tables";
// How far a restore has come: a RestoreProgress.
inline constexpr std::string_view restore = "restore";
// By how much the indexes that clients see are ahead of the log's, a number; unset: not at all.
inline constexpr std::string_view index_lead = "index_lead";
// As applied_index, by every version that keeps all of catalog_counts.hpp.
inline constexpr std::string_view catalog_counted = "catalog_counted";

}  // namespace meta_rows

// 0 if it is not there.
inline std::uint64_t meta_number(const transaction& txn, std::string_view row) {
  const auto raw = txn.get_raw<meta_table>(row);
  std::uint64_t number = 0;
  if (raw && !decode_value(*raw, number))
    txn.fail_damaged(meta_table::name, row);
  return number;
}

inline log_position applied_position(const transaction& txn) {
  return {{meta_number(txn, meta_rows::applied_index)},
          {meta_number(txn, meta_rows::applied_term)}};
}

// The applied index as clients see it.
inline std::uint64_t shown_index(const transaction& txn) {
  return meta_number(txn, meta_rows::applied_index) + meta_number(txn, meta_rows::index_lead);
}

inline void write_applied(write_transaction& txn, log_position position) {
  txn.put<meta_table>(meta_rows::applied_index, number_key(position.index.value));
  txn.put<meta_table>(meta_rows::applied_term, number_key(position.term.value));
  txn.put<meta_table>(meta_rows::catalog_counted, number_key(position.index.value));
}

// What a start goes by.
inline void write_tables_in_use(write_transaction& txn) {
  if (meta_number(txn, meta_rows::format) < compatible_state_format)
    txn.put<meta_table>(meta_rows::format, number_key(compatible_state_format));
  txn.put<meta_table>(meta_rows::tables, number_key(txn.tables()));
}
inline messages::result<void> use_right_tables(const environment& state) {
  const auto txn = read_transaction::open(state);
  if (!txn)
    return txn.error();
  state.use(meta_number(*txn, meta_rows::tables) == 0 ? 0 : 1, 0);
  return txn->failed() ? messages::result<void>(*txn->failed()) : messages::result<void>();
}

inline messages::result<void> check_state_format(const transaction& txn,
                                                 const std::filesystem::path& file) {
  const auto format = meta_number(txn, meta_rows::format);
  if (format == 0)
    return messages::failure{messages::errc::corrupt,
                             file.string() + " does not contain troupe state"};
  if (format > state_format)
    return messages::failure{
        messages::errc::corrupt,
        file.string() + " was written by a newer version (format " + std::to_string(format) + ")",
        messages::error_reason::version_mismatch};
  return {};
}

}  // namespace troupe::storage
