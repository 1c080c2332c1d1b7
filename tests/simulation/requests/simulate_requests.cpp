// Runs seeds of the request simulation, each in a process of its own: see README.md.
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>

#include <fmt/core.h>
#include <spdlog/spdlog.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/simulation/requests/registrations.hpp"
#include "tests/simulation/requests/workload.hpp"

namespace troupe::simulation {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t server_patterns = 1U << 6U;
constexpr std::uint64_t all_patterns = 1U << 15U;

void wait(universe& world, duration time) {
  for (const auto end = world.now() + time; world.step(end);) {
  }
}

// Long enough to judge what follows the recovery time.
void endure(universe& world) {
  wait(world, recovery_time + between(world.random(), 2s, 4s));
}

// 64 consecutive seeds cut every subset of the links among the servers, and 512 combine each with
// every subset of the first client's.
void cut_by_seed(universe& world, cluster& agents, std::uint64_t seed) {
  constexpr auto enumerated = 8 * server_patterns;
  agents.cut_links((seed % enumerated) +
                   (below(world.random(), all_patterns / enumerated) * enumerated));
}

void add_random_fault(universe& world, cluster& agents) {
  auto& random = world.random();
  const auto victim = chance(random, 0.6) ? agents.leader().value_or(0) : below(random, servers);
  switch (below(random, 7)) {
    case 0:
      return agents.kill(victim);
    case 1:
      return agents.pause(victim);
    case 2:
      return agents.set_disk_time(victim, 1h);
    case 3:
      for (host each = 0; each < servers; ++each)
        agents.set_disk_time(each, each == victim ? duration{1h} : between(random, 10ms, 400ms));
      return;
    case 4:
      for (int times = 0; times < 4; ++times) {
        agents.reset_connections(servers + below(random, hosts - servers));
        wait(world, between(random, 0ms, 300ms));
      }
      return agents.reset_connections(victim);
    case 5:  // the link then takes it for overloaded, and waits longer for it
      agents.pause(victim);
      wait(world, between(random, 300ms, 600ms));
      agents.heal();
      wait(world, 1s);
      return agents.pause(agents.leader().value_or(victim));
    default:
      return agents.cut_links(random() & random() & (all_patterns - 1));
  }
}

[[noreturn]] void run_seed(std::uint64_t seed, const std::filesystem::path& folder,
                           bool is_verbose) {
  spdlog::set_level(is_verbose ? spdlog::level::info : spdlog::level::off);
  spdlog::set_pattern("         %v");
  universe world(seed, is_verbose);
  cluster agents(world, folder);
  workload clients(world, agents);
  registrations services(world, agents, clients.secret());
  wait(world, between(world.random(), 1s, 2s));
  cut_by_seed(world, agents, seed);
  endure(world);
  if (chance(world.random(), 0.7)) {
    agents.heal();
    wait(world, between(world.random(), 0s, 3s));
  }
  for (int faults = chance(world.random(), 0.7) ? 1 : 2; faults > 0; --faults) {
    wait(world, between(world.random(), 0s, 1s));
    add_random_fault(world, agents);
  }
  endure(world);
  agents.heal();
  wait(world, recovery_time + 1s);
  for (int spikes = seed % 4 == 0 ? 3 : 0; spikes > 0; --spikes) {
    agents.delay_packets(remote, 2s);
    wait(world, between(world.random(), 500ms, 4s));
  }
  clients.finish();
  services.finish();
  fmt::print("seed {} passed: {} requests judged, trace {:016x}\n", seed, clients.judged(),
             world.digest());
  (void)std::fflush(stdout);
  std::_Exit(0);
}

bool passes(std::uint64_t seed, bool is_verbose) {
  // In memory if possible: the servers sync every write.
  const auto parent =
      ::access("/dev/shm", W_OK) == 0 ? "/dev/shm" : std::filesystem::temp_directory_path();
  std::string folder = parent / "troupe-simulation-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) {
    std::perror(folder.c_str());
    return false;
  }
  const auto child = ::fork();
  if (child == 0)
    run_seed(seed, folder, is_verbose);
  int status = -1;
  if (child < 0 || ::waitpid(child, &status, 0) < 0 || !WIFEXITED(status))
    fmt::print("seed {} FAILED: it crashed or did not start, with status {}\n", seed, status);
  (void)std::fflush(stdout);
  std::filesystem::remove_all(folder);
  return status == 0;
}

bool parse(std::string_view text, std::uint64_t& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size();
}

}  // namespace
}  // namespace troupe::simulation

int main(int count, char** words) {
  using namespace troupe::simulation;
  std::uint64_t first = 0;
  std::uint64_t seeds = 1;
  if (count < 2 || count > 3 || !parse(words[1], first) ||
      (count == 3 && !parse(words[2], seeds))) {
    fmt::print(stderr,
               "usage: simulate_requests SEED           one run, with its trace\n"
               "       simulate_requests SEED COUNT     that many from SEED on, a line for each\n");
    return 2;
  }
  std::uint64_t failed = 0;
  for (auto seed = first; seed < first + seeds; ++seed)
    failed += passes(seed, count == 2) ? 0 : 1;
  return failed == 0 ? 0 : 1;
}
