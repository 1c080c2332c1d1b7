#include "actors/telemetry/process_report.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

double seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

std::uint64_t count_open_files() {
  std::error_code failed;
  const std::filesystem::directory_iterator all("/proc/self/fd", failed);
  if (failed)
    return 0;
  const auto entries = std::distance(begin(all), end(all));
  return static_cast<std::uint64_t>(entries) - 1;  // one is the folder's own
}

double since_boot() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

void add(std::string& out, std::string_view name, std::string_view type, std::string_view help,
         double value) {
  out += fmt::format("# HELP {0} {2}\n# TYPE {0} {1}\n{0} {3}\n", name, type, help, value);
}

}  // namespace

process_stat parse_process_stat(std::string_view text) {
  // Behind the program's name, which may hold anything: fields 3 to 24.
  constexpr std::size_t first = 3;
  constexpr std::size_t last = 24;
  std::array<std::uint64_t, last + 1> fields{};
  const auto name_end = text.rfind(')');
  if (name_end == std::string_view::npos)
    return {};
  text.remove_prefix(name_end + 1);
  for (auto field = first; field <= last; ++field) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    const auto part = text.substr(0, text.find_first_of(" \n"));
    if (part.empty())
      return {};
    std::from_chars(part.data(), part.data() + part.size(), fields[field]);
    text.remove_prefix(part.size());
  }
  return {fields[22], fields[23], fields[24]};
}

process_facts read_process_facts(std::int64_t unix_now_ns) {
  process_facts facts;
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  facts.cpu_seconds = seconds(used.ru_utime) + seconds(used.ru_stime);
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  facts.open_files_max = files.rlim_cur;
  facts.open_files = count_open_files();
  std::ifstream file("/proc/self/stat");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  const auto stat = parse_process_stat(text);
  facts.virtual_bytes = stat.virtual_bytes;
  facts.resident_bytes = stat.resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const auto started =
      static_cast<double>(stat.start_ticks) / static_cast<double>(::sysconf(_SC_CLK_TCK));
  // Computed once: the clocks are read at different moments, and alerts take any change of this
  // value for a restart.
  static const double start_unix_s =
      static_cast<double>(unix_now_ns) / 1e9 - (since_boot() - started);
  facts.start_unix_s = start_unix_s;
  return facts;
}

std::string to_prometheus(const process_facts& facts) {
  std::string out;
  add(out, "process_cpu_seconds_total", "counter", "Total user and system CPU time, in seconds.",
      facts.cpu_seconds);
  add(out, "process_max_fds", "gauge", "Maximum number of open file descriptors.",
      static_cast<double>(facts.open_files_max));
  add(out, "process_open_fds", "gauge", "Number of open file descriptors.",
      static_cast<double>(facts.open_files));
  add(out, "process_resident_memory_bytes", "gauge", "Resident memory size, in bytes.",
      static_cast<double>(facts.resident_bytes));
  add(out, "process_start_time_seconds", "gauge", "Start time of the process, in Unix time.",
      facts.start_unix_s);
  add(out, "process_virtual_memory_bytes", "gauge", "Virtual memory size, in bytes.",
      static_cast<double>(facts.virtual_bytes));
  return out;
}

}  // namespace troupe::actors
