#include "actors/system/nameless_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "actors/runtime/side_threads.hpp"
#include "messages/error_reason.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits.hpp"

namespace troupe::actors {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr int private_mode = 0600;

struct open_files {
  std::mutex mutex;
  std::set<int> descriptors;
};

// Never destroyed, since a side thread may close a file while the process exits.
open_files& nameless_files() {
  static auto& all = *new open_files;
  return all;
}

// For a file system that makes none without a name.
int make_and_unlink(const std::filesystem::path& in) {
  std::string name = (in / "unnamed.XXXXXX").string();
  const int made = ::mkostemp(name.data(), O_CLOEXEC);
  if (made >= 0)
    ::unlink(name.c_str());
  return made;
}

}  // namespace

result<nameless_file> nameless_file::make(const std::filesystem::path& in) {
  int made = ::open(in.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, private_mode);
  if (made < 0)
    made = make_and_unlink(in);
  if (made < 0)
    return failure{errc::io, "failed to create a temporary file in " + in.string() + ": " +
                                 std::strerror(errno)};
  const std::lock_guard lock(nameless_files().mutex);
  nameless_files().descriptors.insert(made);
  return nameless_file(made);
}

nameless_file::nameless_file(nameless_file&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)) {}

// Closing frees its blocks, which waits for the disk.
nameless_file::~nameless_file() {
  if (descriptor_ < 0)
    return;
  run_disk_work([descriptor = descriptor_] {
    {
      const std::lock_guard lock(nameless_files().mutex);
      nameless_files().descriptors.erase(descriptor);
    }
    ::close(descriptor);
  });
}

std::uint64_t nameless_bytes_beside(const std::filesystem::path& folder) {
  constexpr std::uint64_t block_bytes = 512;
  std::uint64_t bytes = 0;
  const std::lock_guard lock(nameless_files().mutex);
  for (const int descriptor : nameless_files().descriptors) {
    struct ::stat home {};
    struct ::stat file {};
    if (::stat(folder.c_str(), &home) == 0 && ::fstat(descriptor, &file) == 0 &&
        file.st_dev == home.st_dev)
      bytes += static_cast<std::uint64_t>(file.st_blocks) * block_bytes;
  }
  return bytes;
}

std::filesystem::path nameless_file::path() const {
  return "/proc/self/fd/" + std::to_string(descriptor_);
}

result<void> check_space(int descriptor) {
  struct ::statvfs space {};
  if (::fstatvfs(descriptor, &space) != 0)
    return {};
  const auto free = std::uint64_t{space.f_bavail} * space.f_frsize;
  if (free >= std::min<std::uint64_t>(messages::limits::disk_free_bytes_min,
                                      std::uint64_t{space.f_blocks} * space.f_frsize / 16))
    return {};
  messages::limit_reached<"disk_free_bytes_min">();
  return failure{errc::io, "no space left on the disk, apart from the agent's reserve",
                 messages::error_reason::disk_full};
}

}  // namespace troupe::actors
