#include "deploy/agent/logging/log_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::agent {

namespace fs = std::filesystem;

messages::result<log_file> log_file::open(const log_file_options& options) {
  fs::path path = options.path;
  if (!path.has_filename())
    path /= "consul.log";
  log_file made(options, std::move(path));
  if (!made.reopen())
    return messages::failure{
        messages::errc::io, fmt::format("Failed to setup logging: open {}: {}", made.path_.string(),
                                        std::strerror(errno))};
  return made;
}

log_file::~log_file() {
  if (descriptor_ >= 0)
    ::close(descriptor_);
}

log_file::log_file(log_file&& other) noexcept
    : options_(std::move(other.options_)),
      path_(std::move(other.path_)),
      descriptor_(std::exchange(other.descriptor_, -1)),
      rotates_(other.rotates_),
      ends_mid_line_(other.ends_mid_line_),
      since_(other.since_),
      bytes_(other.bytes_) {}

bool log_file::reopen() {
  const auto mode = options_.mode.value_or(0640);
  const int opened = ::open(path_.c_str(), O_CREAT | O_APPEND | O_WRONLY | O_CLOEXEC, mode);
  if (opened < 0)
    return false;
  if (descriptor_ >= 0)
    ::close(descriptor_);
  descriptor_ = opened;
  bytes_ = 0;
  struct stat file {};
  if (::fstat(opened, &file) == 0)
    since_ = time_point(std::chrono::seconds(file.st_mtim.tv_sec));
  rotates_ = S_ISREG(file.st_mode) && path_.parent_path() != "/dev";
  // open() applies the umask, and leaves the mode of an existing file as it is.
  return !rotates_ || !options_.mode || (file.st_mode & 0777U) == mode ||
         ::fchmod(opened, mode) == 0;
}

std::error_code log_file::reopen_if_moved() {
  struct stat named {};
  struct stat held {};
  const bool is_in_place = ::stat(path_.c_str(), &named) == 0 && ::fstat(descriptor_, &held) == 0 &&
                           named.st_dev == held.st_dev && named.st_ino == held.st_ino;
  if (!rotates_ || is_in_place || reopen())
    return {};
  return {errno, std::generic_category()};
}

std::error_code log_file::write(std::string_view line, time_point now) {
  const bool is_full = options_.rotate_bytes > 0 && bytes_ >= options_.rotate_bytes;
  if (rotates_ && (is_full || now - since_ >= options_.rotate_duration))
    rotate(now);
  if (ends_mid_line_ && ::write(descriptor_, "\n", 1) == 1)
    ends_mid_line_ = false;
  while (!line.empty()) {
    const auto written = ::write(descriptor_, line.data(), line.size());
    if (written < 0 && errno == EINTR)
      continue;
    if (written <= 0)
      return {written < 0 ? errno : EIO, std::generic_category()};
    bytes_ += static_cast<std::uint64_t>(written);
    line.remove_prefix(static_cast<std::size_t>(written));
    ends_mid_line_ = !line.empty();
  }
  return {};
}

// Where that fails, the log goes on in the file that there is.
void log_file::rotate(time_point now) {
  const auto when = std::chrono::nanoseconds(now.time_since_epoch()).count();
  std::error_code failed;
  fs::rename(path_, rotated(std::to_string(when)), failed);
  remove_oldest();
  if (failed || !reopen())
    bytes_ = 0;
  since_ = now;
}

fs::path log_file::rotated(std::string_view when) const {
  const auto ending = path_.has_extension() ? path_.extension().string() : ".log";
  return path_.parent_path() / fmt::format("{}-{}{}", path_.stem().string(), when, ending);
}

void log_file::remove_oldest() const {
  if (options_.rotate_files_max == 0)
    return;
  const auto before = path_.stem().string() + "-";
  const auto ending = rotated("").extension().string();
  std::vector<fs::path> old;
  std::error_code ignored;
  const auto folder = path_.has_parent_path() ? path_.parent_path() : fs::path(".");
  for (fs::directory_iterator each(folder, ignored), end; !ignored && each != end;
       each.increment(ignored)) {
    const auto name = each->path().filename().string();
    if (name.size() <= before.size() + ending.size() || !name.starts_with(before) ||
        !name.ends_with(ending))
      continue;
    const auto when =
        std::string_view(name).substr(before.size(), name.size() - before.size() - ending.size());
    if (when.find_first_not_of("0123456789") == std::string_view::npos)
      old.push_back(each->path());
  }
  std::sort(old.begin(), old.end());
  const auto kept = static_cast<std::size_t>(std::max(options_.rotate_files_max, 0));
  for (std::size_t i = 0; i + kept < old.size(); ++i)
    fs::remove(old[i], ignored);
}

}  // namespace troupe::agent
