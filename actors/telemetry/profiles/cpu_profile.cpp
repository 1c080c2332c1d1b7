#include "actors/telemetry/profiles/cpu_profile.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>

#include <sys/time.h>
#include <ucontext.h>

#include "actors/system/crash/stack.hpp"
#include "actors/telemetry/profiles/process_facts.hpp"

namespace troupe::actors::profiles {

namespace {

constexpr std::uint64_t period_us = 10'000;
constexpr std::size_t samples_max = 65'536;  // eleven minutes of one core

// What the signal's handler writes: nothing else is safe there.
std::array<std::atomic<std::uintptr_t>, samples_max> samples;
std::atomic<std::size_t> sample_count{0};
std::atomic<bool> is_running{false};

void on_signal(int /*signal*/, siginfo_t* /*info*/, void* interrupted) {
  if (!is_running.load(std::memory_order_relaxed))
    return;
  const auto at = sample_count.fetch_add(1, std::memory_order_relaxed);
  if (at < samples_max)
    samples[at].store(crash::program_counter(*static_cast<const ucontext_t*>(interrupted)),
                      std::memory_order_relaxed);
}

void set_timer(std::uint64_t every_us) {
  const timeval period{0, static_cast<suseconds_t>(every_us)};
  const itimerval timer{period, period};
  ::setitimer(ITIMER_PROF, &timer, nullptr);
}

void add_words(std::string& out, std::initializer_list<std::uint64_t> words) {
  for (const auto word : words)
    out.append(reinterpret_cast<const char*>(&word), sizeof word);
}

}  // namespace

void take_over_profiling_signal() {
  struct sigaction action {};
  action.sa_sigaction = on_signal;
  action.sa_flags = SA_SIGINFO | SA_RESTART;
  ::sigaction(SIGPROF, &action, nullptr);
}

std::unique_ptr<cpu_profile> cpu_profile::begin() {
  if (is_running.exchange(true))
    return nullptr;
  sample_count = 0;
  set_timer(period_us);
  return std::unique_ptr<cpu_profile>(new cpu_profile);
}

cpu_profile::~cpu_profile() {
  set_timer(0);
  is_running = false;
}

// Words of the machine: a head, then how often each place was met, and behind them what is mapped
// where.
std::string cpu_profile::text() const {
  std::map<std::uintptr_t, std::uint64_t> met;
  const auto count = std::min(sample_count.load(), samples_max);
  for (std::size_t i = 0; i < count; ++i)
    ++met[samples[i].load()];
  std::string out;
  add_words(out, {0, 3, 0, period_us, 0});
  for (const auto& [place, times] : met)
    add_words(out, {times, 1, place});
  add_words(out, {0, 1, 0});
  return out + mapped_files();
}

}  // namespace troupe::actors::profiles
