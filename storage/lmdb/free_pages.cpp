#include "storage/lmdb/free_pages.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <memory>
#include <string_view>
#include <vector>

#include <fcntl.h>
#include <lmdb.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

using messages::result;

namespace {

constexpr std::uint64_t released_bytes_max = std::uint64_t{32} << 20U;
constexpr int holes_max = 256;
constexpr MDB_dbi free_list_table = 0;

// LMDB shows its readers only as lines of text, whose last column is a transaction ID or a dash.
int note_reader(const char* line, void* oldest) {
  std::string_view text(line);
  text.remove_prefix(text.rfind(' ') + 1);
  std::size_t id = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), id).ec == std::errc()) {
    auto& known = *static_cast<std::size_t*>(oldest);
    known = std::min(known, id);
  }
  return 0;
}

std::size_t word_at(const MDB_val& bytes, std::size_t place) {
  std::size_t number = 0;
  std::memcpy(&number, static_cast<const char*>(bytes.mv_data) + (place * sizeof number),
              sizeof number);
  return number;
}

// A record's key is the transaction that has freed its pages; its value is their count, then their
// numbers.
int mark_free_pages(MDB_env* env, std::vector<bool>& is_free) {
  MDB_txn* opened = nullptr;
  if (const int code = mdb_txn_begin(env, nullptr, MDB_RDONLY, &opened))
    return code;
  const std::unique_ptr<MDB_txn, decltype(&mdb_txn_abort)> txn(opened, &mdb_txn_abort);
  std::size_t oldest = mdb_txn_id(opened);
  if (mdb_reader_list(env, &note_reader, &oldest) < 0)
    return EINVAL;
  MDB_cursor* cursor = nullptr;
  if (const int code = mdb_cursor_open(opened, free_list_table, &cursor))
    return code;
  MDB_val key{};
  MDB_val data{};
  int code = mdb_cursor_get(cursor, &key, &data, MDB_FIRST);
  while (code == 0 && word_at(key, 0) <= oldest) {
    for (std::size_t place = word_at(data, 0); place > 0; --place)
      is_free.at(word_at(data, place)) = true;
    code = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
  }
  mdb_cursor_close(cursor);
  return code == MDB_NOTFOUND ? 0 : code;
}

}  // namespace

std::uint64_t allocated_bytes(const environment& env) {
  constexpr std::uint64_t block_bytes = 512;
  int file = -1;
  struct ::stat now {};
  if (mdb_env_get_fd(env.handle(), &file) != 0 || ::fstat(file, &now) != 0)
    return 0;
  return static_cast<std::uint64_t>(now.st_blocks) * block_bytes;
}

result<std::uint64_t> release_free_pages(environment& env, std::uint64_t first_page) {
  const auto writer = write_transaction::open(env);  // no page is reused meanwhile
  if (!writer)
    return writer.error();
  MDB_envinfo info{};
  MDB_stat counts{};
  int file = -1;
  mdb_env_info(env.handle(), &info);
  mdb_env_stat(env.handle(), &counts);
  mdb_env_get_fd(env.handle(), &file);
  std::vector<bool> is_free(info.me_last_pgno + 1);
  if (const int code = mark_free_pages(env.handle(), is_free))
    return lmdb_failure(code, "listing the free pages of", env.path());

  const auto offset_of = [&](std::uint64_t page) {
    return static_cast<off_t>(page * counts.ms_psize);
  };
  auto pages_left = released_bytes_max / counts.ms_psize;
  auto page = first_page;
  for (int holes = 0; holes < holes_max && pages_left > 0; ++holes) {
    while (page < is_free.size() && !is_free[page])
      ++page;
    const auto data = page < is_free.size() ? ::lseek(file, offset_of(page), SEEK_DATA) : -1;
    if (data < 0)
      return 0;
    page = static_cast<std::uint64_t>(data) / counts.ms_psize;
    const auto begin = page;
    for (; page < is_free.size() && is_free[page] && pages_left > 0; ++page)
      --pages_left;
    if (page > begin && ::fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                    offset_of(begin), offset_of(page - begin)) != 0)
      return lmdb_failure(errno, "releasing the free pages of", env.path());
  }
  return page;
}

}  // namespace troupe::storage
