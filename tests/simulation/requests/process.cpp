#include "tests/simulation/requests/process.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <caf/scheduled_actor.hpp>
#include <fmt/core.h>

#include "actors/runtime/outside.hpp"

namespace troupe::simulation {

using namespace std::chrono_literals;

universe::universe(std::uint64_t seed, bool is_verbose)
    : virtual_world(seed), seed_(seed), is_verbose_(is_verbose) {
  installed = this;
}

void universe::post_after(actors::io_thread& home, duration delay, std::function<void()> work) {
  after(std::max(delay, duration{0}), [&home, owner = owners_.at(&home), work = std::move(work)] {
    home.post(work);
    owner->run();
  });
}

void universe::trace(std::string_view line) {
  digest_ = (digest_ * 31) + std::hash<std::string_view>{}(line) + now().count();
  if (is_verbose_)
    fmt::print("{:8.4f} {}\n", now() / 1.0s, line);
}

void universe::fail(std::string_view why) const {
  fmt::print("seed {} FAILED at {:.3f} s: {}\n", seed_, now() / 1.0s, why);
  (void)std::fflush(stdout);
  std::_Exit(1);
}

process::process(universe& world) : handoff_pool(system, 0), world_(world) {
  time().clock().current_time = actors::steady_now();
  for (std::size_t i = 0; i <= io_threads; ++i)
    world.add_thread(*threads_.emplace_back(std::make_unique<actors::io_thread>(system)).loop,
                     *this);
}

void process::schedule(caf::resumable* actor) {
  const std::string_view name = dynamic_cast<caf::scheduled_actor&>(*actor).name();
  raft_actors_.push_back({actor, world_.now(), name == "log_writer"});
}

void process::set_paused(bool is_so) {
  is_paused_ = is_so;
  run();
}

void process::run() {
  if (is_dead_ || is_paused_)
    return;
  auto& clock = time().clock();
  clock.advance_time(actors::steady_now() - clock.now());
  constexpr int rounds_max = 10'000;
  int rounds = 0;
  for (bool is_busy = true; is_busy; ++rounds) {
    if (rounds > rounds_max)
      world_.fail("a busy loop");
    is_busy = run_raft_actors();
    const auto first = below(world_.random(), threads_.size());
    for (std::size_t i = 0; i < threads_.size(); ++i)
      is_busy = run_thread(threads_[(first + i) % threads_.size()]) || is_busy;
    while (time().try_run_once())
      is_busy = true;
  }
  if (clock.has_pending_timeout())
    wake_at(world_.now() + (clock.schedule().begin()->first - clock.now()));
}

// A thread is sometimes preempted, so that the others overtake it.
bool process::run_thread(simulated_thread& thread) {
  if (world_.now() < thread.busy_until) {
    wake_at(thread.busy_until);
    return false;
  }
  if (thread.loop->context().poll() == 0)
    return false;
  if (chance(world_.random(), 0.02))
    thread.busy_until = world_.now() + between(world_.random(), 1ms, 40ms);
  return true;
}

bool process::run_raft_actors() {
  bool has_run = false;
  for (const auto& each : std::exchange(raft_actors_, {})) {
    if (each.writes_log && world_.now() < each.since + disk_time_) {
      raft_actors_.push_back(each);
      wake_at(std::min(each.since + disk_time_, world_.now() + 100ms));
      continue;
    }
    has_run = true;
    if (each.actor->resume(&gate_, 1) == caf::resumable::resume_later)
      schedule(each.actor);
    else
      caf::intrusive_ptr_release(each.actor);
  }
  return has_run;
}

void process::wake_at(virtual_time when) {
  if (when >= next_wake_)
    return;
  next_wake_ = when;
  world_.after(std::max(when - world_.now(), duration{0}), [this, when] {
    if (next_wake_ != when)
      return;
    next_wake_ = virtual_time::max();
    run();
  });
}

}  // namespace troupe::simulation
