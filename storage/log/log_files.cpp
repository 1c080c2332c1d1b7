#include "storage/log/log_files.hpp"

#include <cerrno>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/disk_reserve.hpp"

namespace troupe::storage {

using messages::result;

namespace {

constexpr int log_file_mode = 0600;  // the log holds secrets

class disk_file final : public log_file {
 public:
  disk_file(int descriptor, std::filesystem::path path)
      : descriptor_(descriptor), path_(std::move(path)) {}

  result<std::uint64_t> size() const override {
    struct ::stat now {};
    if (::fstat(descriptor_.value(), &now) != 0)
      return file_failure(errno, "reading", path_);
    return static_cast<std::uint64_t>(now.st_size);
  }

  result<std::string> read(std::uint64_t offset, std::size_t bytes) const override {
    std::string found(bytes, '\0');
    std::size_t done = 0;
    while (done < bytes) {
      const ssize_t got = ::pread(descriptor_.value(), found.data() + done, bytes - done,
                                  static_cast<off_t>(offset + done));
      if (got < 0 && errno == EINTR)
        continue;
      if (got < 0)
        return file_failure(errno, "reading", path_);
      if (got == 0)
        break;
      done += static_cast<std::size_t>(got);
    }
    found.resize(done);
    return found;
  }

  result<void> write(std::uint64_t offset, std::string_view bytes) override {
    while (!bytes.empty()) {
      const ssize_t written =
          ::pwrite(descriptor_.value(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (written < 0 && errno == EINTR)
        continue;
      if (written <= 0) {
        const int error = written < 0 ? errno : ENOSPC;
        if ((error == ENOSPC || error == EDQUOT) && process_disk_reserve().make_room())
          continue;
        return file_failure(error, "writing", path_);
      }
      bytes.remove_prefix(static_cast<std::size_t>(written));
      offset += static_cast<std::uint64_t>(written);
    }
    return {};
  }

  result<void> sync() override {
    if (::fdatasync(descriptor_.value()) != 0)
      return file_failure(errno, "syncing", path_);
    return {};
  }

 private:
  owned_descriptor descriptor_;
  std::filesystem::path path_;
};

class disk_files final : public log_files {
 public:
  explicit disk_files(std::filesystem::path directory) : directory_(std::move(directory)) {}

  std::filesystem::path path_of(const std::string& name) const override {
    return directory_ / name;
  }

  result<std::vector<std::string>> list() const override {
    std::vector<std::string> names;
    std::error_code error;
    std::filesystem::directory_iterator each(directory_, error);
    for (; !error && each != std::filesystem::directory_iterator(); each.increment(error))
      names.push_back(each->path().filename().string());
    if (error)
      return file_failure(error.value(), "reading", directory_);
    return names;
  }

  result<std::shared_ptr<log_file>> create(const std::string& name) override {
    return process_disk_reserve().retry_while_full([&] { return open(name, O_CREAT | O_TRUNC); });
  }
  result<std::shared_ptr<log_file>> open(const std::string& name) override { return open(name, 0); }

  result<void> rename(const std::string& from, const std::string& to) override {
    if (::rename(path_of(from).c_str(), path_of(to).c_str()) != 0)
      return file_failure(errno, "renaming", path_of(from));
    return {};
  }

  result<void> remove(const std::string& name) override {
    if (::unlink(path_of(name).c_str()) != 0)
      return file_failure(errno, "removing", path_of(name));
    return {};
  }

  result<void> sync_names() override { return sync_directory(directory_); }

 private:
  result<std::shared_ptr<log_file>> open(const std::string& name, int flags) {
    const auto path = path_of(name);
    const int descriptor = ::open(path.c_str(), O_RDWR | O_CLOEXEC | flags, log_file_mode);
    if (descriptor < 0)
      return file_failure(errno, "opening", path);
    return std::shared_ptr<log_file>(std::make_shared<disk_file>(descriptor, path));
  }

  std::filesystem::path directory_;
};

}  // namespace

std::shared_ptr<log_files> open_log_files(const std::filesystem::path& directory) {
  return std::make_shared<disk_files>(directory);
}

result<std::string> read_log_file(log_files& files, const std::string& name) {
  const auto file = files.open(name);
  if (!file)
    return file.error();
  const auto size = (*file)->size();
  return size ? (*file)->read(0, *size) : result<std::string>(size.error());
}

result<std::shared_ptr<log_file>> create_durably(log_files& files, const std::string& name,
                                                 std::string_view content) {
  const auto unready = name + std::string(unready_suffix);
  auto file = files.create(unready);
  if (!file)
    return file;
  if (auto written = (*file)->write(0, content); !written)
    return written.error();
  if (auto synced = (*file)->sync(); !synced)
    return synced.error();
  if (auto renamed = files.rename(unready, name); !renamed)
    return renamed.error();
  if (auto synced = files.sync_names(); !synced)
    return synced.error();
  return files.open(name);  // so that a failure later on names the file as it is called
}

}  // namespace troupe::storage
