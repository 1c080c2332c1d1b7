// Agent processes on one thread, in virtual time. The seed decides which of their threads runs
// next.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "actors/runtime/handoff_pool.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/pool_gate.hpp"
#include "actors/runtime/virtual_clock.hpp"
#include "tests/simulation/virtual_world.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::simulation {

class process;

// One for each run. Nothing of a run is destroyed: it ends with its Unix process.
class universe final : public virtual_world, public actors::virtual_clock {
 public:
  universe(std::uint64_t seed, bool is_verbose);

  duration monotonic_time() const override { return std::chrono::hours{1000} + now(); }
  duration unix_time() const override { return std::chrono::seconds{1'800'000'000} + now(); }
  std::uint64_t random_seed() override { return random()(); }
  void post_after(actors::io_thread& home, duration delay, std::function<void()> work) override;

  void add_thread(const actors::io_thread& thread, process& owner) { owners_[&thread] = &owner; }
  // Adds a line to the trace, whose digest identifies the run.
  void trace(std::string_view line);
  std::uint64_t digest() const { return digest_; }
  // Prints the violation, and exits.
  [[noreturn]] void fail(std::string_view why) const;

 private:
  std::map<const actors::io_thread*, process*> owners_;
  std::uint64_t seed_;
  std::uint64_t digest_ = 0;
  bool is_verbose_;
};

class process final : private tests::virtual_system, public actors::handoff_pool {
 public:
  static constexpr std::size_t io_threads = 2;  // and the control thread

  explicit process(universe& world);

  caf::actor_system& actors() { return system; }
  actors::io_thread& thread(std::size_t number) { return *threads_.at(number).loop; }
  actors::io_thread& control_thread() { return thread(io_threads); }
  void schedule(caf::resumable* actor) override;

  // Until nothing is left to do at this moment.
  void run();
  void kill() { is_dead_ = true; }
  bool is_dead() const { return is_dead_; }
  void set_paused(bool is_so);
  // How long a write of the Raft log takes from now on.
  void set_disk_time(duration time) { disk_time_ = time; }

 private:
  struct simulated_thread {
    std::unique_ptr<actors::io_thread> loop;
    virtual_time busy_until{};
  };
  struct runnable {
    caf::resumable* actor;
    virtual_time since;
    bool writes_log;
  };

  bool run_thread(simulated_thread& thread);
  bool run_raft_actors();
  void wake_at(virtual_time when);

  universe& world_;
  std::vector<simulated_thread> threads_;
  std::vector<runnable> raft_actors_;
  actors::pool_gate gate_{system};
  virtual_time next_wake_ = virtual_time::max();
  duration disk_time_ = std::chrono::milliseconds{1};
  bool is_paused_ = false;
  bool is_dead_ = false;
};

}  // namespace troupe::simulation
