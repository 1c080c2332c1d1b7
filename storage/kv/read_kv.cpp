#include "storage/kv/read_kv.hpp"

#include <algorithm>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "storage/kv/kv_folders.hpp"
#include "storage/kv/tables.hpp"
#include "storage/meta.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

namespace {

std::uint64_t tombstone_index(const read_transaction& txn, std::string_view prefix) {
  std::uint64_t largest = 0;
  for (auto rows = txn.scan<kv_tombstone_table>(prefix); rows.next();)
    largest = std::max(largest, rows.value());
  return largest;
}

// A key up to the first separator behind the prefix; empty: there is none.
std::string_view folder_of(std::string_view key, std::string_view prefix,
                           std::string_view separator) {
  const auto at = separator.empty() ? std::string_view::npos : key.find(separator, prefix.size());
  return at == std::string_view::npos ? std::string_view() : key.substr(0, at + separator.size());
}

// The first key behind all that begin with `start`; empty: there is none.
std::string behind_all(std::string start) {
  while (!start.empty() && start.back() == '\xff')
    start.pop_back();
  if (!start.empty())
    ++start.back();
  return start;
}

}  // namespace

std::uint64_t keys_index(const read_transaction& txn) {
  return largest_index(txn, {index_names::kv, index_names::tombstones});
}

// A prefix without rows may have been emptied
// from above, by a removal whose tombstone does not stand under it: the table's index tells of
// every one.
std::uint64_t prefix_index(const read_transaction& txn, std::string_view prefix,
                           std::uint64_t largest) {
  if (prefix.empty() || largest == 0)
    return keys_index(txn);
  const auto kept = folder_index(txn, prefix);
  return kept ? *kept : std::max(largest, tombstone_index(txn, prefix));
}

std::uint64_t key_version(const read_transaction& txn, std::string_view key) {
  const auto stored = txn.get_raw<kv_table>(kv_table::key(key));
  return stored ? modify_index_of(*stored) : keys_index(txn);
}

// The prefix's own index would not do: it falls back when a tombstone is reaped.
std::uint64_t prefix_version(const read_transaction& txn, std::string_view prefix) {
  constexpr std::size_t looked_at_max = 512;
  if (prefix.empty())
    return keys_index(txn);
  if (const auto kept = folder_index(txn, prefix))
    return *kept;
  const auto is_cheap = [&txn, before = txn.rows_left()] {
    return before - txn.rows_left() < looked_at_max;
  };
  std::uint64_t largest = 0;
  for (auto rows = txn.scan<kv_table>(kv_table::key(prefix)); is_cheap() && rows.next();)
    largest = std::max(largest, modify_index_of(rows.raw()));
  if (largest == 0)
    return keys_index(txn);
  for (auto rows = txn.scan<kv_tombstone_table>(prefix); is_cheap() && rows.next();)
    largest = std::max(largest, rows.value());
  return is_cheap() ? std::max(largest, largest_index(txn, {index_names::forgotten_removals}))
                    : keys_index(txn);
}

std::uint64_t modify_index_of(std::string_view stored) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(stored.data()),
                                            static_cast<int>(stored.size()));
  while (const std::uint32_t tag = in.ReadTag()) {
    std::uint64_t number = 0;
    if (WireFormatLite::GetTagFieldNumber(tag) == messages::KvEntry::kModifyIndexFieldNumber &&
        in.ReadVarint64(&number))
      return number;
    if (!WireFormatLite::SkipField(&in, tag))
      break;
  }
  return 0;
}

kv_entry_at read_kv_entry(const read_transaction& txn, std::string_view key) {
  kv_entry_at found;
  found.entry = txn.get<kv_table>(kv_table::key(key));
  found.index = found.entry ? found.entry->modify_index() : keys_index(txn);
  return found;
}

bool has_kv_under(const read_transaction& txn, std::string_view prefix) {
  return txn.scan<kv_table>(kv_table::key(prefix)).next();
}

ended_keys read_ended_keys(const read_transaction& txn, std::int64_t unix_now_ns,
                           std::size_t keys_max) {
  ended_keys found;
  for (auto rows = txn.scan<kv_by_end_table>(); found.keys.size() < keys_max && rows.next();) {
    const auto end = kv_by_end_table::end_in(rows.key());
    if (end > unix_now_ns) {
      found.next = end;
      break;
    }
    found.keys.push_back({std::string(kv_by_end_table::key_in(rows.key())), rows.value()});
  }
  return found;
}

std::uint64_t read_kv_tree(const read_transaction& txn, std::string_view prefix,
                           google::protobuf::RepeatedPtrField<messages::KvEntry>& out,
                           const key_filter& keys) {
  std::uint64_t largest = 0;
  for (auto rows = txn.scan<kv_table>(kv_table::key(prefix)); rows.next();) {
    if (keys.hides(rows.key())) {
      largest = std::max(largest, modify_index_of(rows.raw()));
      continue;
    }
    auto* entry = out.Add();
    if (!decode_value(rows.raw(), *entry)) {
      txn.fail_damaged(kv_table::name, rows.key());
      break;
    }
    largest = std::max(largest, entry->modify_index());
  }
  return prefix_index(txn, prefix, largest);
}

namespace {

// A tree above may have gone as a whole. To look for each start of a long prefix would take as long
// as its square: those are found among the keys that begin like it.
void add_deleted_above(const read_transaction& txn, std::string_view prefix, std::uint64_t after,
                       messages::KvChanges& out) {
  const auto head = prefix.substr(0, stored_head_bytes);
  for (std::size_t length = 1; length <= head.size() && length < prefix.size(); ++length) {
    const auto above = prefix.substr(0, length);
    if (txn.get<kv_tombstone_table>(kv_tombstone_table::key(above)).value_or(0) > after)
      out.add_deleted(std::string(above));
  }
  if (head.size() == prefix.size())
    return;
  for (auto rows = txn.scan<kv_tombstone_table>(head); rows.next();) {
    const auto key = rows.key();
    if (key.size() > head.size() && key.size() < prefix.size() && prefix.starts_with(key) &&
        rows.value() > after)
      out.add_deleted(std::string(key));
  }
}

}  // namespace

std::uint64_t read_kv_changes(const read_transaction& txn, std::string_view prefix,
                              std::uint64_t after, messages::KvChanges& out) {
  std::uint64_t largest = 0;
  for (auto rows = txn.scan<kv_table>(kv_table::key(prefix)); rows.next();) {
    const auto modified = modify_index_of(rows.raw());
    largest = std::max(largest, modified);
    if (modified > after && !decode_value(rows.raw(), *out.add_entries())) {
      txn.fail_damaged(kv_table::name, rows.key());
      break;
    }
  }
  for (auto rows = txn.scan<kv_tombstone_table>(prefix); rows.next();) {
    if (rows.value() > after)
      out.add_deleted(std::string(rows.key()));
  }
  add_deleted_above(txn, prefix, after, out);
  return prefix_index(txn, prefix, largest);
}

std::uint64_t read_kv_keys(const read_transaction& txn, std::string_view prefix,
                           std::string_view separator,
                           google::protobuf::RepeatedPtrField<std::string>& out,
                           const key_filter& keys) {
  const bool is_index_known = prefix.empty() || folder_index(txn, prefix);
  std::uint64_t largest = 0;
  for (auto rows = txn.scan<kv_table>(kv_table::key(prefix)); rows.next();) {
    largest = std::max(largest, modify_index_of(rows.raw()));
    if (keys.hides(rows.key()))
      continue;
    const auto folder = folder_of(rows.key(), prefix, separator);
    const auto name = folder.empty() ? rows.key() : folder;
    // Keys with one start stand together, so a repeat is the one before.
    if (!out.empty() && out[out.size() - 1] == name)
      continue;
    out.Add(std::string(name));
    if (folder.empty() || folder.size() > stored_head_bytes ||
        (keys.needs_rest && keys.needs_rest(folder)))
      continue;
    // A folder's other keys are looked at only for the index.
    if (const auto index = is_index_known ? largest : folder_index(txn, folder)) {
      largest = std::max(largest, *index);
      const auto behind = behind_all(std::string(folder));
      if (behind.empty())
        break;
      rows.skip_to(behind);
    }
  }
  return prefix_index(txn, prefix, largest);
}

std::uint64_t read_locked_keys(const read_transaction& txn, std::string_view session,
                               std::string_view prefix, messages::KvKeyNames& out) {
  const auto of_session = kv_by_session_table::of_session(session);
  for (auto rows = txn.scan<kv_by_session_table>(of_session); rows.next();) {
    const auto key = rows.key().substr(of_session.size());
    if (key.starts_with(prefix))
      out.add_keys(std::string(key));
  }
  return keys_index(txn);
}

// -- pages -------------------------------------------------------------------------

namespace {

bool is_full(int shown, const messages::KvPage& page) {
  return page.limit() != 0 && static_cast<std::uint32_t>(shown) >= page.limit();
}

bool is_full(int shown, std::size_t bytes, const messages::KvPage& page) {
  return is_full(shown, page) || (page.bytes_max() != 0 && bytes >= page.bytes_max());
}

}  // namespace

std::uint64_t read_kv_tree(const read_transaction& txn, std::string_view prefix,
                           const messages::KvPage& page, messages::KvEntries& out,
                           const key_filter& keys) {
  auto rows = txn.scan<kv_table>(kv_table::key(prefix));
  rows.skip_to(page.after());
  std::size_t bytes = 0;
  while (!is_full(out.entries_size(), bytes, page) && rows.next()) {
    if ((!page.after().empty() && rows.key() <= page.after()) || keys.hides(rows.key()))
      continue;
    if (!decode_value(rows.raw(), *out.add_entries())) {
      txn.fail_damaged(kv_table::name, rows.key());
      break;
    }
    bytes += rows.raw().size();
  }
  if (is_full(out.entries_size(), bytes, page))
    out.set_last(out.entries(out.entries_size() - 1).key());
  return keys_index(txn);
}

// Merges the changed rows and the tombstones, in the order of their keys.
std::uint64_t read_kv_changes(const read_transaction& txn, std::string_view prefix,
                              std::uint64_t after, const messages::KvPage& page,
                              messages::KvChanges& out) {
  out.set_reached(shown_index(txn));
  out.set_incomplete(txn.get<index_table>(index_names::forgotten_removals).value_or(0) > after);
  if (out.incomplete())
    return out.reached();
  if (prefix_version(txn, prefix) <= after)
    return after;
  auto rows = txn.scan<kv_table>(kv_table::key(prefix));
  auto tombstones = txn.scan<kv_tombstone_table>(prefix);
  rows.skip_to(page.after());
  tombstones.skip_to(page.after());
  const auto next_row = [&] {
    while (rows.next()) {
      if (rows.key() > page.after() && modify_index_of(rows.raw()) > after)
        return true;
    }
    return false;
  };
  const auto next_tombstone = [&] {
    while (tombstones.next()) {
      if (tombstones.key() > page.after() && tombstones.value() > after &&
          !txn.contains<kv_table>(kv_table::key(tombstones.key())))
        return true;
    }
    return false;
  };
  int count = 0;
  std::size_t bytes = 0;
  for (bool has_row = next_row(), has_tombstone = next_tombstone(); has_row || has_tombstone;) {
    const bool is_row = has_row && (!has_tombstone || rows.key() < tombstones.key());
    const auto key = is_row ? rows.key() : tombstones.key();
    if (!is_row)
      out.add_deleted(std::string(key));
    else if (!decode_value(rows.raw(), *out.add_entries()))
      txn.fail_damaged(kv_table::name, key);
    bytes += is_row ? rows.raw().size() : key.size();
    if (is_full(++count, bytes, page)) {
      out.set_last(std::string(key));
      break;
    }
    if (is_row)
      has_row = next_row();
    else
      has_tombstone = next_tombstone();
  }
  return count > 0 ? out.reached() : after;
}

// A folder is passed over as a whole once it is named.
std::uint64_t read_kv_keys(const read_transaction& txn, std::string_view prefix,
                           std::string_view separator, const messages::KvPage& page,
                           messages::KvKeyNames& out, const key_filter& keys) {
  const auto& after = page.after();
  auto rows = txn.scan<kv_table>(kv_table::key(prefix));
  std::string from;  // behind the last folder that was named
  bool is_at_end = false;
  const auto pass_over = [&](const std::string& folder) {
    from = behind_all(folder);
    is_at_end = from.empty();
    // A longer folder begins where keys behind it are stored too: those are read one by one.
    if (folder.size() <= stored_head_bytes)
      rows.skip_to(from);
  };
  rows.skip_to(after);
  // The prefix itself is no folder of this list, even if it ends with the separator.
  if (const auto folder = folder_of(after, prefix, separator);
      after.starts_with(prefix) && !folder.empty())
    pass_over(std::string(folder));
  while (!is_at_end && !is_full(out.keys_size(), page) && rows.next()) {
    const std::string_view key = rows.key();
    if (key < from || (!after.empty() && key <= after) || keys.hides(key))
      continue;
    const std::string folder(folder_of(key, prefix, separator));
    out.add_keys(folder.empty() ? std::string(key) : folder);
    if (!folder.empty())
      pass_over(folder);
  }
  if (is_full(out.keys_size(), page))
    out.set_last(out.keys(out.keys_size() - 1));
  return keys_index(txn);
}

}  // namespace troupe::storage
