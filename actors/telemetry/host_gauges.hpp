// The machine as gauges, where telemetry.enable_host_metrics asks for them: memory, processors, the
// disk of the data directory.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors {

// What a processor has done since the machine's start, in ticks.
struct cpu_times {
  std::uint64_t user = 0;
  std::uint64_t system = 0;
  std::uint64_t idle = 0;
  std::uint64_t iowait = 0;
  std::uint64_t all = 0;
};

// Of /proc/stat: each processor by its name, "cpu0".
std::map<std::string, cpu_times> parse_cpu_times(std::string_view text);

class host_gauges {
 public:
  host_gauges(metrics_registry& metrics, std::string data_dir)
      : metrics_(metrics), data_dir_(std::move(data_dir)) {}

  void update();

 private:
  void set(const char* path, const char* help, double value, metric_labels labels = {}) const;
  void set_memory() const;
  void set_disk() const;
  void set_processors();

  metrics_registry& metrics_;
  std::string data_dir_;
  std::map<std::string, cpu_times> before_;
};

}  // namespace troupe::actors
