// Builds a snapshot file in memory, with correct checksums.
#pragma once

#include <string>
#include <string_view>

#include <sys/mman.h>
#include <unistd.h>

#include "messages/ensure.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/digest.hpp"
#include "storage/archive/packed_file.hpp"
#include "storage/archive/tar_header.hpp"

namespace troupe::tests::fuzz {

namespace words = storage::archive_words;

inline int emptied_archive_file() {
  static const int file = ::memfd_create("archive", MFD_CLOEXEC);
  messages::ensure(::ftruncate(file, 0) == 0 && ::lseek(file, 0, SEEK_SET) == 0);
  return file;
}

inline std::string tar_entry(const char* name, std::string_view content) {
  return storage::tar_header({name, content.size()}, 0) + std::string(content) +
         std::string(storage::tar_padding(content.size()), '\0');
}

inline std::string sha256sum_line(const char* name, std::string_view content) {
  storage::running_digest sum;
  sum.add(content);
  return sum.text() + "  " + name + "\n";
}

inline std::string tar_archive_of(std::string_view meta, std::string_view state) {
  return tar_entry(words::facts_name, meta) + tar_entry(words::state_name, state) +
         tar_entry(words::sums_name, sha256sum_line(words::facts_name, meta) +
                                         sha256sum_line(words::state_name, state)) +
         std::string(2 * storage::tar_block_bytes, '\0');
}

inline int gzip_file_of(std::string_view tar) {
  const int file = emptied_archive_file();
  storage::packing_file gzip(file, {});
  messages::ensure(gzip.write(tar) && gzip.finish());
  return file;
}

inline std::string descriptor_path(int file) {
  return "/proc/self/fd/" + std::to_string(file);
}

}  // namespace troupe::tests::fuzz
