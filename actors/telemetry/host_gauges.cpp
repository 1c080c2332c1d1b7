#include "actors/telemetry/host_gauges.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <fstream>
#include <iterator>
#include <numeric>
#include <utility>

#include "actors/telemetry/host_facts.hpp"

namespace troupe::actors {

std::map<std::string, cpu_times> parse_cpu_times(std::string_view text) {
  // user, nice, system, idle, iowait, irq, softirq, steal; guests are counted among these.
  constexpr std::size_t columns = 8;
  std::map<std::string, cpu_times> all;
  while (!text.empty()) {
    auto line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const auto name = line.substr(0, line.find(' '));
    if (!name.starts_with("cpu") || name == "cpu")
      continue;
    line.remove_prefix(name.size());
    std::array<std::uint64_t, columns> ticks{};
    for (auto& each : ticks) {
      line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
      const auto read = std::from_chars(line.data(), line.data() + line.size(), each);
      line.remove_prefix(static_cast<std::size_t>(read.ptr - line.data()));
    }
    all[std::string(name)] = {.user = ticks[0] + ticks[1],
                              .system = ticks[2],
                              .idle = ticks[3],
                              .iowait = ticks[4],
                              .all = std::accumulate(ticks.begin(), ticks.end(), std::uint64_t{0})};
  }
  return all;
}

void host_gauges::update() {
  set_memory();
  set_disk();
  set_processors();
  timespec up{};
  ::clock_gettime(CLOCK_BOOTTIME, &up);
  set("host.uptime", "Host uptime, in seconds.", static_cast<double>(up.tv_sec));
}

void host_gauges::set(const char* path, const char* help, double value,
                      metric_labels labels) const {
  metrics_.gauge({path, std::move(labels)}, help).set(value);
}

void host_gauges::set_memory() const {
  const auto memory = read_memory();
  if (!memory)
    return;
  set("host.memory.total", "Total host memory, in bytes.", static_cast<double>(memory->total()));
  set("host.memory.available", "Available host memory, in bytes.",
      static_cast<double>(memory->available()));
  set("host.memory.free", "Free host memory, in bytes.", static_cast<double>(memory->free()));
  set("host.memory.used", "Used host memory, in bytes.", static_cast<double>(memory->used()));
  set("host.memory.used_percent", "Used host memory, in percent.", memory->used_percent());
}

void host_gauges::set_disk() const {
  const auto disk = read_disk(data_dir_);
  if (!disk)
    return;
  const metric_labels where{{"path", data_dir_}};
  set("host.disk.size", "Size of the file system, in bytes.", static_cast<double>(disk->total()),
      where);
  set("host.disk.used", "Used disk space, in bytes.", static_cast<double>(disk->used()), where);
  set("host.disk.available", "Available disk space, in bytes.", static_cast<double>(disk->free()),
      where);
  set("host.disk.used_percent", "Used disk space, in percent.", disk->used_percent(), where);
  set("host.disk.inodes_percent", "Inodes in use, in percent.", disk->inodes_used_percent(), where);
}

// Of the time since they were looked at last.
void host_gauges::set_processors() {
  std::ifstream file("/proc/stat");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  auto now = parse_cpu_times(text);
  for (const auto& [name, times] : now) {
    const auto before = before_.find(name);
    if (before == before_.end() || times.all <= before->second.all)
      continue;
    const auto& was = before->second;
    const auto share = [&](std::uint64_t cpu_times::*of) {
      return 100.0 * (static_cast<double>(times.*of) - static_cast<double>(was.*of)) /
             static_cast<double>(times.all - was.all);
    };
    const metric_labels which{{"cpu", name}};
    const auto idle = share(&cpu_times::idle);
    const auto iowait = share(&cpu_times::iowait);
    set("host.cpu.total", "Total CPU utilization, in percent.", 100 - idle - iowait, which);
    set("host.cpu.user", "User CPU time, in percent.", share(&cpu_times::user), which);
    set("host.cpu.system", "System CPU time, in percent.", share(&cpu_times::system), which);
    set("host.cpu.idle", "Idle CPU time, in percent.", idle, which);
    set("host.cpu.iowait", "CPU time waiting for I/O, in percent.", iowait, which);
  }
  before_ = std::move(now);
}

}  // namespace troupe::actors
