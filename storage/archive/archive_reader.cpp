#include <array>
#include <cerrno>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fcntl.h>

#include "messages/json/json_codec.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/digest.hpp"
#include "storage/archive/packed_file.hpp"
#include "storage/archive/table_rows.hpp"
#include "storage/archive/tar_header.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::storage {

using messages::ArchiveFacts;
using messages::errc;
using messages::failure;
using messages::result;
using messages::StoredRows;

namespace {

constexpr std::size_t small_member_bytes_max = std::size_t{1} << 20;
constexpr std::size_t verify_bytes = std::size_t{1} << 20;

failure unreadable(const std::string& why) {
  return {errc::failed, "failed to read snapshot file: " + why};
}

failure is_of_consul() {
  return {errc::failed,
          "this is a Consul snapshot, which only Consul can read: migrate the keys with `consul kv "
          "export` there and `consul kv import` here"};
}

std::size_t number_of(std::string_view bytes) {
  std::size_t number = 0;
  for (const char each : bytes)
    number = number << 8U | static_cast<unsigned char>(each);
  return number;
}

}  // namespace

struct archive_reader::parts {
  explicit parts(int opened) : file(opened), in(opened) {}

  owned_descriptor file;
  unpacking_file in;
  ArchiveFacts facts;
  std::string sums;  // as SHA256SUMS must say them
  running_digest sum;
  std::uint64_t left = 0;  // of the present member
  std::size_t padding = 0;

  // Where in the state it is.
  std::optional<std::size_t> slot;
  int table = -1;  // its place among the facts
  std::uint64_t rows = 0;
  std::string last_key;
  std::optional<messages::StoredRow> held;  // it was too large for the last answer
  bool is_over = false;

  result<void> read(char* into, std::size_t size);
  result<std::string> take(std::size_t size);
  result<void> begin(std::string_view name);
  result<void> end(std::string_view name);
  result<std::string> read_whole(std::string_view name);
  result<void> begin_state();
  result<void> begin_table(const std::string& name);
  result<void> end_table();
  result<std::optional<messages::StoredRow>> next_row();
  result<void> finish();
};

// Of the present member.
result<void> archive_reader::parts::read(char* into, std::size_t size) {
  if (size > left)
    return unreadable("an archive member is truncated");
  const auto count = in.read(into, size);
  if (!count)
    return count.error();
  if (*count < size)
    return unreadable("unexpected EOF");
  left -= size;
  sum.add({into, size});
  return {};
}

result<std::string> archive_reader::parts::take(std::size_t size) {
  if (size > messages::limits::log_entry_bytes_max)
    return unreadable("a row exceeds the maximum size");
  std::string bytes(size, '\0');
  if (auto done = read(bytes.data(), size); !done)
    return done.error();
  return bytes;
}

result<void> archive_reader::parts::begin(std::string_view name) {
  std::array<char, tar_block_bytes> block{};
  const auto count = in.read(block.data(), block.size());
  if (!count)
    return count.error();
  const auto member = read_tar_header({block.data(), *count});
  if (!member)
    return unreadable("not a tar archive, or damaged");
  if (member->name != name)
    return unreadable("missing archive member " + std::string(name));
  left = member->size;
  padding = tar_padding(left);
  sum = {};
  return {};
}

result<void> archive_reader::parts::end(std::string_view name) {
  if (left > 0)
    return unreadable(std::string(name) + " has trailing data");
  sums += sum.text() + "  " + std::string(name) + "\n";
  std::array<char, tar_block_bytes> rest{};
  const auto count = in.read(rest.data(), padding);
  if (!count)
    return count.error();
  return *count == padding ? result<void>() : unreadable("unexpected EOF");
}

result<std::string> archive_reader::parts::read_whole(std::string_view name) {
  if (auto begun = begin(name); !begun)
    return begun.error();
  if (left > small_member_bytes_max)
    return unreadable(std::string(name) + " is too large");
  auto content = take(static_cast<std::size_t>(left));
  if (!content)
    return content;
  if (auto ended = end(name); !ended)
    return ended.error();
  return content;
}

result<void> archive_reader::parts::begin_state() {
  const auto head = read_whole(archive_words::facts_name);
  if (!head)
    return head.error();
  if (auto read = messages::from_json(*head, facts, {.ignore_unknown = true}); !read)
    return unreadable("meta.json: " + read.error().detail);
  if (facts.format().empty())
    return is_of_consul();
  if (facts.format() != archive_words::format || facts.version() != archive_words::version)
    return unreadable("troupe " + facts.written_by() +
                      " wrote it in a format that this version does not know");
  if (auto begun = begin(archive_words::state_name); !begun)
    return begun;
  const auto magic = take(archive_words::state_magic.size());
  if (!magic)
    return magic.error();
  return *magic == archive_words::state_magic ? result<void>()
                                              : unreadable("state.bin has an invalid header");
}

result<void> archive_reader::parts::end_table() {
  if (table >= 0 && facts.tables(table).count() != rows)
    return unreadable("rows of table " + facts.tables(table).name() + " are missing");
  rows = 0;
  last_key.clear();
  return {};
}

result<void> archive_reader::parts::begin_table(const std::string& name) {
  if (auto ended = end_table(); !ended)
    return ended;
  if (++table >= facts.tables_size() || facts.tables(table).name() != name)
    return unreadable("table " + name + " is unexpected at this position");
  const auto found = find_state_table(name);
  if (!found)
    return unreadable("it holds a table that this version does not know (" + name +
                      "): use troupe " + facts.written_by());
  if (slot && *found <= *slot)
    return unreadable("its tables are out of order");
  slot = found;
  return {};
}

// Unset: there are no more.
result<std::optional<messages::StoredRow>> archive_reader::parts::next_row() {
  constexpr std::size_t number_bytes = 4;
  while (left > 0) {
    const auto head = take(2 * number_bytes);
    if (!head)
      return head.error();
    auto key = take(number_of(std::string_view(*head).substr(0, number_bytes)));
    if (!key)
      return key.error();
    auto value = take(number_of(std::string_view(*head).substr(number_bytes)));
    if (!value)
      return value.error();
    if (key->empty()) {
      if (auto begun = begin_table(*value); !begun)
        return begun.error();
      continue;
    }
    if (!slot || *key <= last_key || !is_readable_row(*slot, *key, *value))
      return unreadable("a row is damaged");
    last_key = *key;
    ++rows;
    messages::StoredRow row;
    row.set_key(*std::move(key));
    row.set_value(*std::move(value));
    return std::optional(std::move(row));
  }
  return std::optional<messages::StoredRow>();
}

result<void> archive_reader::parts::finish() {
  if (auto ended = end_table(); !ended)
    return ended;
  if (table + 1 != facts.tables_size())
    return unreadable("tables are missing");
  if (auto ended = end(archive_words::state_name); !ended)
    return ended;
  const auto expected = sums;
  const auto written = read_whole(archive_words::sums_name);
  if (!written)
    return written.error();
  if (*written != expected)
    return unreadable("the archive is damaged: checksum mismatch");
  // What packed it ends with a sum of its own.
  std::vector<char> rest(2 * tar_block_bytes + 1);
  const auto count = in.read(rest.data(), rest.size());
  if (!count)
    return count.error();
  is_over = true;
  return {};
}

archive_reader::archive_reader(std::unique_ptr<parts> made) : parts_(std::move(made)) {}
archive_reader::~archive_reader() = default;

result<std::unique_ptr<archive_reader>> archive_reader::open(const std::filesystem::path& file) {
  const int opened = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
  if (opened < 0)
    return failure{errc::io, "open " + file.string() + ": " + std::strerror(errno)};
  auto made = std::make_unique<parts>(opened);
  if (auto begun = made->begin_state(); !begun)
    return begun.error();
  return std::unique_ptr<archive_reader>(new archive_reader(std::move(made)));
}

const ArchiveFacts& archive_reader::facts() const {
  return parts_->facts;
}

result<std::optional<StoredRows>> archive_reader::next(std::size_t bytes_max) {
  StoredRows out;
  std::size_t bytes = 0;
  while (!parts_->is_over) {
    if (!parts_->held) {
      auto row = parts_->next_row();
      if (!row)
        return row.error();
      parts_->held = std::move(*row);
    }
    if (!parts_->held) {
      if (auto finished = parts_->finish(); !finished)
        return finished.error();
      break;
    }
    const auto& name = parts_->facts.tables(parts_->table).name();
    const auto size = parts_->held->key().size() + parts_->held->value().size();
    const bool has_room = out.rows().empty() || (out.table() == name && bytes + size <= bytes_max);
    if (!has_room)
      break;
    bytes += size;
    out.set_table(name);
    *out.add_rows() = *std::exchange(parts_->held, std::nullopt);
  }
  return out.rows().empty() ? std::optional<StoredRows>() : std::optional(std::move(out));
}

result<ArchiveFacts> verify_archive(const std::filesystem::path& file) {
  auto reader = archive_reader::open(file);
  if (!reader)
    return reader.error();
  for (;;) {
    const auto rows = (*reader)->next(verify_bytes);
    if (!rows)
      return rows.error();
    if (!*rows)
      return (*reader)->facts();
  }
}

}  // namespace troupe::storage
