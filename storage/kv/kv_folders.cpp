#include "storage/kv/kv_folders.hpp"

#include <string>
#include <vector>

#include <zlib.h>

#include "storage/kv/read_kv.hpp"
#include "storage/kv/tables.hpp"

namespace troupe::storage {

namespace {

constexpr unsigned keys_a_chosen_one = 128;
constexpr int indexed_depth_max = 16;  // what a key of nothing but slashes may cost

bool is_chosen(std::string_view key) {
  return crc32_z(0, reinterpret_cast<const Bytef*>(key.data()), key.size()) % keys_a_chosen_one ==
         0;
}

// From the outermost, as long as `visit` says true.
template <class Visit>
void for_each_folder(std::string_view key, Visit visit) {
  auto end = key.find('/');
  for (int depth = 0; depth < indexed_depth_max && end != std::string_view::npos; ++depth) {
    if (!visit(key.substr(0, end + 1)))
      return;
    end = key.find('/', end + 1);
  }
}

void raise_folders(write_transaction& txn, std::string_view key, std::uint64_t index,
                   bool makes_large) {
  for_each_folder(key, [&](std::string_view folder) {
    const auto known = folder_index(txn, folder);
    if (known ? *known < index : makes_large)
      txn.put<index_table>(index_names::folder(folder), index);
    return known || makes_large;
  });
}

}  // namespace

std::optional<std::uint64_t> folder_index(const transaction& txn, std::string_view prefix) {
  return prefix.ends_with('/') ? txn.get<index_table>(index_names::folder(prefix)) : std::nullopt;
}

void note_written_key(write_transaction& txn, std::string_view key, std::uint64_t index) {
  raise_folders(txn, key, index, is_chosen(key));
}

void note_removed_key(write_transaction& txn, std::string_view key, std::uint64_t index) {
  for_each_folder(key, [&](std::string_view folder) {
    if (!folder_index(txn, folder))
      return false;
    if (txn.scan<kv_table>(folder).next())
      txn.put<index_table>(index_names::folder(folder), index);
    else
      txn.erase<index_table>(index_names::folder(folder));
    return true;
  });
}

void note_removed_tree(write_transaction& txn, std::string_view prefix, std::uint64_t index) {
  std::vector<std::string> gone;
  for (auto rows = txn.scan<index_table>(index_names::folder(prefix)); rows.next();)
    gone.emplace_back(rows.key());
  for (const auto& name : gone)
    txn.erase<index_table>(name);
  note_removed_key(txn, prefix, index);
}

// Twice: keys may stand before the one that makes their folder large.
void index_large_folders(write_transaction& txn) {
  for (int pass = 0; pass < 2; ++pass) {
    for (auto rows = txn.scan<kv_table>(); rows.next();)
      note_written_key(txn, std::string(rows.key()), modify_index_of(rows.raw()));
  }
  for (auto rows = txn.scan<kv_tombstone_table>(); rows.next();)
    raise_folders(txn, std::string(rows.key()), rows.value(), false);
}

}  // namespace troupe::storage
