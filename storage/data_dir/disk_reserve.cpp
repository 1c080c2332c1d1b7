#include "storage/data_dir/disk_reserve.hpp"

#include <algorithm>
#include <chrono>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::storage {

namespace {

constexpr std::uint64_t reserve_bytes_max = std::uint64_t{16} << 20U;
constexpr std::uint64_t capacity_per_reserve = 16;  // for small volumes
// In steps, because whatever has filled the disk may take what is freed.
constexpr std::uint64_t reserve_step_bytes = std::uint64_t{256} << 10U;
constexpr std::chrono::milliseconds space_retry_interval{200};

}  // namespace

std::optional<volume_space> measure_volume(const std::filesystem::path& directory) {
  std::error_code error;
  const auto space = std::filesystem::space(directory, error);
  if (error || space.capacity == 0)
    return std::nullopt;
  return volume_space{
      .available = ::geteuid() == 0 ? space.free : space.available,
      .reserve = std::min(reserve_bytes_max, space.capacity / capacity_per_reserve)};
}

void disk_reserve::open(const std::filesystem::path& directory) {
  {
    const std::lock_guard lock(mutex_);
    directory_ = directory;
    file_.emplace(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR));
    held_ = 0;
  }
  refresh();
}

void disk_reserve::close() {
  const std::lock_guard lock(mutex_);
  directory_.clear();
  file_.reset();
  closed_.notify_all();
}

void disk_reserve::refresh() {
  const std::lock_guard lock(mutex_);
  const auto space = file_ ? measure_volume(directory_) : std::nullopt;
  if (!space)
    return;
  const auto wanted = space->reserve;
  if (space->available + std::min(held(), wanted) < 2 * wanted)
    return;
  is_exhausted_ = false;
  // Where the file system cannot allocate ahead, the free space is the reserve.
  if (held_ < wanted && ::fallocate(file_->value(), 0, 0, static_cast<off_t>(wanted)) == 0)
    held_ = wanted;
}

bool disk_reserve::make_room() {
  std::unique_lock lock(mutex_);
  if (!file_)
    return false;
  is_exhausted_ = true;
  const auto rest = held() - std::min(held(), reserve_step_bytes);
  if (held_ > 0 && ::ftruncate(file_->value(), static_cast<off_t>(rest)) == 0)
    held_ = rest;
  else
    closed_.wait_for(lock, space_retry_interval);
  return true;
}

disk_reserve& process_disk_reserve() {
  static disk_reserve one;
  return one;
}

}  // namespace troupe::storage
