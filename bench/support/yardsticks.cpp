#include "bench/support/yardsticks.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <unistd.h>

namespace troupe::bench {

namespace {

namespace fs = std::filesystem;
using clock = std::chrono::steady_clock;

double cpu_seconds(const std::vector<const child*>& servers) {
  double sum = 0;
  for (const auto* each : servers)
    sum += each->cpu_seconds();
  return sum;
}

}  // namespace

scratch_directory::scratch_directory() {
  std::string name = (fs::current_path() / "bench.XXXXXX").string();
  if (mkdtemp(name.data()) == nullptr) {
    std::perror("mkdtemp");
    std::exit(1);
  }
  path_ = name;
}

scratch_directory::~scratch_directory() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

void give_up(const std::string& why) {
  std::fprintf(stderr, "%s\n", why.c_str());
  std::exit(1);
}

double ms_since(clock::time_point began) {
  return std::chrono::duration<double, std::milli>(clock::now() - began).count();
}

double median(std::vector<double> figures) {
  std::sort(figures.begin(), figures.end());
  return (figures[figures.size() / 2] + figures[(figures.size() - 1) / 2]) / 2;
}

measured measure(const std::vector<const child*>& servers, const load_options& options,
                 const std::function<std::string(std::uint64_t)>& request) {
  return measure(servers, [&] { return run_load(options, request); });
}

measured measure(const std::vector<const child*>& servers,
                 const std::function<load_report()>& run) {
  const double before = cpu_seconds(servers);
  auto load = run();
  const double cpu_us = (cpu_seconds(servers) - before) * 1e6 / static_cast<double>(load.answers);
  return {std::move(load), cpu_us};
}

void print(const char* what, const measured& m) {
  std::printf("%-34s %9.0f /s  %6.1f us CPU  p50 %5.0f us  p99 %6.0f us  errors %llu\n", what,
              m.load.rate(), m.cpu_us, m.load.percentile_us(0.5), m.load.percentile_us(0.99),
              static_cast<unsigned long long>(m.load.errors));
  std::fflush(stdout);
}

int compare_builds(int argc, char** argv, int number,
                   const std::function<void(const std::string& agent,
                                            const std::filesystem::path& home, int number)>& run) {
  if (argc > 3)
    number = std::atoi(argv[3]);
  const scratch_directory scratch;
  const auto home = fs::absolute(scratch.path());
  if (argc > 2)
    run(argv[2], home / "before", number);
  run(argv[1], home / "now", number);
  return 0;
}

}  // namespace troupe::bench
