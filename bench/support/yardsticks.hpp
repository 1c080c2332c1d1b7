// What the benchmarks of real agents share: a place for data, and a figure with what it costs.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "bench/support/child_process.hpp"
#include "bench/support/load_client.hpp"

namespace troupe::bench {

// In the current directory, so on the disk that is to be measured; removed at the end.
class scratch_directory {
 public:
  scratch_directory();
  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;
  ~scratch_directory();
  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

// Ends the program: the figure would be worth nothing.
[[noreturn]] void give_up(const std::string& why);

double ms_since(std::chrono::steady_clock::time_point began);
double median(std::vector<double> figures);

struct measured {
  load_report load;
  double cpu_us;  // of all servers together, a request
};

measured measure(const std::vector<const child*>& servers, const std::function<load_report()>& run);
// Of run_load().
measured measure(const std::vector<const child*>& servers, const load_options& options,
                 const std::function<std::string(std::uint64_t)>& request);

// One line of the table.
void print(const char* what, const measured& m);

// What main() does of `PROGRAM AGENT [BEFORE [NUMBER]]`: runs the other build first, each with a
// place for its data.
int compare_builds(int argc, char** argv, int number,
                   const std::function<void(const std::string& agent,
                                            const std::filesystem::path& home, int number)>& run);

}  // namespace troupe::bench
