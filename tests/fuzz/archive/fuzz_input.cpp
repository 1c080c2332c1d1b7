// The first byte selects the layer that the rest stands for. The layers around it are built here
// with correct checksums, which a fuzzer would never guess.
//   'g'    the gzip file
//   't'    the tar archive
//   'h'    one tar header
//   'm'    meta.json, a zero byte, state.bin
//   other  rows: table, key size, value size (1, 1 and 2 bytes), key, value
#include "tests/fuzz/fuzz_input.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/stubs/logging.h>
#include <unistd.h>

#include "messages/cluster/restore.pb.h"
#include "messages/ensure.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_scanner.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/table_rows.hpp"
#include "storage/archive/tar_header.hpp"
#include "storage/assembly/tables.hpp"
#include "tests/fuzz/archive/archive_file.hpp"

namespace troupe::tests::fuzz {

namespace {

using messages::ensure;

// By table slot and key.
using archive_rows = std::map<std::size_t, std::map<std::string, std::string>>;

// What `snapshot inspect` and the state check do with an accepted row.
void check_archive_row(std::size_t slot, const messages::StoredRow& row) {
  const auto json = storage::json_of_row(slot, row.key(), row.value());
  const auto scanned = messages::json::scan_value(json);
  ensure(scanned && scanned->size() == json.size());
  std::string first;
  std::string second;
  const auto canonical = storage::canonical_value(slot, row.value(), first);
  ensure(storage::canonical_value(slot, canonical, second) == canonical);
}

// Unset if the reader rejects the file.
std::optional<archive_rows> read_archive_file(int file) {
  constexpr std::size_t batch_bytes = 100;
  const auto reader = storage::archive_reader::open(descriptor_path(file));
  if (!reader)
    return std::nullopt;
  archive_rows rows;
  for (;;) {
    const auto batch = (*reader)->next(batch_bytes);
    if (!batch)
      return std::nullopt;
    if (!*batch)
      break;
    const auto slot = storage::find_state_table((*batch)->table());
    ensure(slot && (rows.empty() || *slot >= rows.rbegin()->first));
    std::size_t bytes = 0;
    for (const auto& row : (*batch)->rows()) {
      auto& table = rows[*slot];
      ensure(table.empty() || row.key() > table.rbegin()->first);
      table[row.key()] = row.value();
      bytes += row.key().size() + row.value().size();
      check_archive_row(*slot, row);
    }
    ensure(bytes > 0 && (bytes <= batch_bytes || (*batch)->rows_size() == 1));
  }
  for (const auto& table : (*reader)->facts().tables()) {
    const auto slot = storage::find_state_table(table.name());
    ensure(slot && table.count() == (rows.contains(*slot) ? rows[*slot].size() : 0));
  }
  return rows;
}

std::optional<archive_rows> read_tar_archive(std::string_view tar) {
  return read_archive_file(gzip_file_of(tar));
}

void check_tar_header(std::string_view bytes) {
  std::string block(bytes);
  block.resize(storage::tar_block_bytes);
  constexpr std::size_t checksum_at = 148;
  block.replace(checksum_at, 8, 8, ' ');
  unsigned checksum = 0;
  for (const char byte : block)
    checksum += static_cast<unsigned char>(byte);
  for (std::size_t digit = 6; digit-- > 0; checksum /= 8)
    block[checksum_at + digit] = static_cast<char>('0' + checksum % 8);
  const auto member = storage::read_tar_header(block);
  if (!member)
    return;
  const auto reread = storage::read_tar_header(storage::tar_header(*member, 0));
  ensure(reread && reread->name == member->name && reread->size == member->size);
  block.front() ^= 1;
  ensure(!storage::read_tar_header(block));
}

archive_rows archive_rows_from(std::string_view bytes) {
  archive_rows rows;
  const auto take = [&](std::size_t size) {
    const auto taken = bytes.substr(0, size);
    bytes.remove_prefix(taken.size());
    return taken;
  };
  while (bytes.size() > 4) {
    const auto head = take(4);
    const auto number = [&](std::size_t at) { return static_cast<unsigned char>(head[at]); };
    const std::size_t slot = 1 + number(0) % (storage::state_tables.size() - 1);
    const std::string key(take(std::max<std::size_t>(number(1), 1)));
    rows[slot][key] = take(number(2) * std::size_t{256} + number(3));
  }
  return rows;
}

void append_state_record(std::string& state, std::string_view key, std::string_view value) {
  for (const std::size_t size : {key.size(), value.size()}) {
    for (const unsigned shift : {24U, 16U, 8U, 0U})
      state.push_back(static_cast<char>(size >> shift));
  }
  state.append(key).append(value);
}

void check_archive_round_trip(const archive_rows& rows) {
  messages::ArchiveFacts facts;
  facts.set_format(std::string(words::format));
  facts.set_version(words::version);
  std::string state(words::state_magic);
  bool all_readable = true;
  for (const auto& [slot, table] : rows) {
    auto& listed = *facts.add_tables();
    listed.set_name(storage::state_tables[slot]);
    listed.set_count(table.size());
    append_state_record(state, {}, listed.name());
    for (const auto& [key, value] : table) {
      append_state_record(state, key, value);
      all_readable = all_readable && storage::is_readable_row(slot, key, value);
    }
  }
  const auto meta = messages::to_json(facts);
  auto tar = tar_archive_of(meta, state);
  const auto read = read_tar_archive(tar);
  ensure(all_readable ? read == rows : !read);
  if (!read)
    return;
  // A flipped bit in the state must be noticed although gzip's checksum is correct.
  tar[tar_entry(words::facts_name, meta).size() + storage::tar_block_bytes + state.size() - 1] ^= 1;
  ensure(!read_tar_archive(tar));
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  const google::protobuf::LogSilencer no_utf8_warnings;
  if (bytes.empty())
    return;
  const auto rest = bytes.substr(1);
  if (bytes.front() == 'g') {
    const int file = emptied_archive_file();
    ensure(::write(file, rest.data(), rest.size()) == static_cast<ssize_t>(rest.size()));
    read_archive_file(file);
  } else if (bytes.front() == 't') {
    read_tar_archive(rest);
  } else if (bytes.front() == 'h') {
    check_tar_header(rest);
  } else if (bytes.front() == 'm') {
    const auto meta = rest.substr(0, rest.find('\0'));
    read_tar_archive(tar_archive_of(meta, rest.substr(std::min(meta.size() + 1, rest.size()))));
  } else {
    check_archive_round_trip(archive_rows_from(rest));
  }
}

}  // namespace troupe::tests::fuzz
