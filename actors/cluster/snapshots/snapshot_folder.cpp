#include "actors/cluster/snapshots/snapshot_folder.hpp"

#include <cerrno>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/cluster/snapshots/kept_files.hpp"
#include "storage/archive/archive.hpp"
#include "storage/consul_snapshot/verify.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::actors::snapshots {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;
using storage::file_failure;

namespace {

constexpr int private_mode = 0600;  // it holds secrets

result<void> fill(const fs::path& file, const fill_file& write) {
  const storage::owned_descriptor out(
      ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, private_mode));
  if (!out.valid())
    return file_failure(errno, "writing", file);
  if (auto written = write(out.value()); !written)
    return written.error();
  if (::fsync(out.value()) != 0)
    return file_failure(errno, "syncing", file);
  return {};
}

result<messages::ArchiveFacts> fill_and_verify(const fs::path& file, const fill_file& write,
                                               const snapshot_filter& filter) {
  if (filter.command.empty()) {
    const auto written = fill(file, write);
    return written ? storage::consul::verify_any_archive(file) : written.error();
  }
  const auto plain = nameless_file::make(filter.scratch);
  const auto written = plain ? write(plain->descriptor()) : plain.error();
  auto facts = written ? storage::consul::verify_any_archive(plain->path()) : written.error();
  const auto filtered =
      facts ? fill(file, [&](int into) { return run_filter(filter, plain->path(), into); })
            : facts.error();
  if (!filtered)
    return filtered.error();
  return facts;
}

// Under the systemd unit the bare errno would point at the disk.
failure folder_failure(int error, std::string_view doing, const fs::path& path) {
  auto why = file_failure(error, doing, path);
  if (error == EROFS)
    why.detail += " (under systemd, add the directory to the unit's ReadWritePaths=)";
  return why;
}

// Servers and snapshot agents may share a folder, and so the temporary file. False also if the
// previous holder has renamed the file since it was opened. Without lock support it goes unlocked.
bool lock_for_writing(int descriptor, const fs::path& file) {
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return false;
  struct ::stat opened {};
  struct ::stat named {};
  return ::fstat(descriptor, &opened) == 0 && ::lstat(file.c_str(), &named) == 0 &&
         opened.st_ino == named.st_ino;
}

}  // namespace

result<messages::ArchiveFacts> write_and_verify(const fs::path& file, const fill_file& write,
                                                const snapshot_filter& filter) {
  auto facts = fill_and_verify(file, write, filter);
  if (!facts) {
    std::error_code ignored;
    fs::remove(file, ignored);
  }
  return facts;
}

result<snapshot_store::saved> snapshot_folder::save(const fill_file& write,
                                                    const std::string& datacenter,
                                                    std::int64_t unix_now_s) {
  std::error_code error;
  fs::create_directories(path_, error);
  if (error)
    return folder_failure(error.value(), "creating", path_);
  const auto unfinished = path_ / ("troupe-" + datacenter + ".unverified");
  const storage::owned_descriptor lock(
      ::open(unfinished.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, private_mode));
  if (!lock.valid())
    return folder_failure(errno, "writing", unfinished);
  if (!lock_for_writing(lock.value(), unfinished))
    return failure{errc::conflict, "another process is writing " + unfinished.string()};
  auto facts = write_and_verify(unfinished, write, filter_);
  if (!facts)
    return facts.error();
  const auto name = saved_name(datacenter, unix_now_s, facts->index());
  fs::rename(unfinished, path_ / name, error);
  if (error) {
    ::unlink(unfinished.c_str());
    return folder_failure(error.value(), "writing", path_ / name);
  }
  if (auto synced = storage::sync_directory(path_); !synced)
    return synced.error();
  return saved{name, *std::move(facts)};
}

result<std::vector<std::string>> snapshot_folder::names() {
  std::vector<std::string> all;
  std::error_code error;
  fs::directory_iterator entry(path_, error);
  if (error == std::errc::no_such_file_or_directory)
    return all;  // the first save creates it
  for (; !error && entry != fs::directory_iterator(); entry.increment(error)) {
    std::error_code vanished;
    if (fs::is_regular_file(entry->symlink_status(vanished)))
      all.push_back(entry->path().filename().string());
  }
  if (error)
    return folder_failure(error.value(), "listing", path_);
  return all;
}

result<void> snapshot_folder::remove(const std::string& name) {
  const auto file = path_ / name;
  if (::unlink(file.c_str()) != 0 && errno != ENOENT)
    return folder_failure(errno, "deleting", file);
  return {};
}

}  // namespace troupe::actors::snapshots
