#include "actors/system/crash/saved_reports.hpp"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <ctime>
#include <functional>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/system/crash/fixed_text.hpp"
#include "actors/system/crash/standard_error.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::actors::crash {

namespace {

constexpr std::size_t reports_kept = 5;

constinit fixed_text<PATH_MAX> reports_directory;
constinit fixed_text<PATH_MAX> copies_directory;

// Newest first.
messages::result<std::vector<std::filesystem::path>> report_files() {
  std::vector<std::filesystem::path> files;
  std::error_code error;
  for (std::filesystem::directory_iterator each(reports_directory.view(), error), end;
       !error && each != end; each.increment(error)) {
    const auto extension = each->path().extension();
    std::error_code gone;
    if ((extension == ".new" || extension == ".txt") && is_regular_file(each->symlink_status(gone)))
      files.push_back(each->path());
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return storage::file_failure(error.value(), "reading", reports_directory.view());
  std::sort(files.begin(), files.end(), std::greater());
  return files;
}

void save_in(const fixed_text<PATH_MAX>& directory, std::string_view text) {
  if (directory.view().empty())
    return;
  fixed_text<PATH_MAX> path;
  // The names order the reports. Within a second, PIDs would not: they wrap around.
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  path.add("{}/{}.{:09}-{}.new", directory.view(), now.tv_sec, now.tv_nsec, ::getpid());
  ::mkdir(directory.c_str(), S_IRWXU);
  const storage::owned_descriptor file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (file.value() >= 0 && storage::write_all(file.value(), text))
    return;
  fixed_text<PATH_MAX> failure;
  failure.add("==> cannot save the report as {}: {}\n", path.view(), ::strerrordesc_np(errno));
  write_standard_error(failure.view());
}

}  // namespace

void save_reports_in(const std::filesystem::path& data_dir) {
  std::error_code ignored;
  reports_directory = {};
  reports_directory.add("{}", std::filesystem::absolute(data_dir / "crashes", ignored).string());
  const auto files = report_files();
  for (auto i = reports_kept; files && i < files->size(); ++i)
    std::filesystem::remove((*files)[i], ignored);
}

void copy_reports_to(const std::filesystem::path& directory) {
  std::error_code ignored;
  copies_directory.add("{}", std::filesystem::absolute(directory, ignored).string());
}

void save_report(std::string_view text) {
  save_in(reports_directory, text);
  save_in(copies_directory, text);
}

void log_new_reports() {
  const auto files = report_files();
  if (!files)
    return log::warn("agent: cannot look for crash reports: {}", files.error().detail);
  for (const auto& file : *files) {
    if (file.extension() != ".new")
      continue;
    const auto text = storage::read_small_file(file);
    const auto logged = std::filesystem::path(file).replace_extension(".txt");
    std::error_code error;
    std::filesystem::rename(file, logged, error);
    log::error("agent: an earlier process crashed: report={} summary={:?}",
               (error ? file : logged).string(), text.substr(0, text.find("\n\n")));
  }
}

messages::result<std::string> read_saved_reports() {
  const auto files = report_files();
  if (!files)
    return files.error();
  std::string all;
  for (std::size_t i = 0; i < std::min(files->size(), reports_kept); ++i) {
    const auto text = read_file((*files)[i], {.bytes_max = report_capacity});
    if (!text)
      return text.error();
    all += *text + "\n";
  }
  return all;
}

}  // namespace troupe::actors::crash
