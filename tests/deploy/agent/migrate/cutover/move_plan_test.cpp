#include "deploy/agent/migrate/cutover/move_plan.hpp"

#include <functional>
#include <random>

#include <gtest/gtest.h>

namespace troupe::agent::migrate {
namespace {

// Servers that follow the plan, while commands are killed, servers are cut off, and whichever
// program can lead accepts writes.
class moving_servers {
 public:
  moving_servers(unsigned seed, std::size_t count, agent_program target)
      : random_(seed), target_(target) {
    server_status first{"", ""};
    first.program = opposite(target);
    first.is_running = true;
    servers_.assign(count, first);
  }

  void run_command(bool aborts, bool has_faults) {
    has_faults_ = has_faults;
    is_killed_ = false;
    cut_off_.clear();
    while (cut_off_.size() < servers_.size())
      cut_off_.push_back(has_faults && random_() % 8 == 0);
    auto action = next_action(seen(), target_);
    EXPECT_NE(action, move_action::mixed);
    if (aborts || action == move_action::start_over) {
      abort();
      action = aborts ? move_action::none : next_action(seen(), target_);
    }
    if (action == move_action::begin)
      begin();
    if (action == move_action::begin || action == move_action::resume)
      complete();
  }

  bool has_moved() const { return next_action(servers_, target_) == move_action::none; }
  int late_aborts = 0;

 private:
  std::vector<server_status> seen() const {
    auto all = servers_;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (cut_off_[i])
        all[i] = {"", "", "unreachable"};
    }
    return all;
  }

  std::size_t running(agent_program which) const {
    return std::ranges::count_if(
        servers_, [&](const auto& each) { return each.is_running && each.program == which; });
  }

  void pass_time() {
    if (2 * running(opposite(target_)) > servers_.size())
      is_snapshot_final_ = false;
    if (target_ == agent_program::consul) {
      for (auto& each : servers_)
        each.has_consul_log |= each.is_running && each.program == target_ && random_() % 2 == 0;
      const auto voters = std::ranges::count_if(
          servers_, [](const auto& each) { return each.is_running && each.has_consul_log; });
      has_new_writes_ |= 2 * voters > std::ssize(servers_);
    } else if (running(target_) == servers_.size() && random_() % 2 == 0) {
      servers_[random_() % servers_.size()].has_troupe_cluster = has_new_writes_ = true;
    }
  }

  // On each reachable server of a move, until the command is killed.
  void step(const std::function<void(server_status&)>& work, bool needs_move = true) {
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      is_killed_ = is_killed_ || (has_faults_ && random_() % (4 * servers_.size()) == 0);
      if (!is_killed_ && !cut_off_[i] && (!needs_move || servers_[i].is_moving()))
        work(servers_[i]);
      pass_time();
    }
  }

  void begin() {
    const auto id = std::to_string(random_());
    step(
        [&](auto& each) {
          each.phase = move_phase::prepared;
          each.move_id = id;
          each.target = target_;
        },
        false);
    step([](auto& each) {
      each.is_running = false;
      each.phase = move_phase::stopped;
    });
    if (!is_killed_)
      servers_.front().has_snapshot = is_snapshot_final_ = true;
  }

  void complete() {
    step([this](auto& each) {
      if (each.phase != move_phase::stopped)
        return;
      EXPECT_TRUE(is_snapshot_final_);
      each.program = target_;
      each.phase = move_phase::installed;
    });
    step([this](auto& each) {
      EXPECT_TRUE(is_snapshot_final_);
      each.is_running = true;
      each.phase = move_phase::started;
    });
    while (!is_killed_ && !has_new_writes_)
      pass_time();
    step([](auto& each) {
      each.phase = move_phase::none;
      each.has_snapshot = false;
    });
  }

  void abort() {
    if (may_abort(seen(), target_))
      step([](auto& each) {
        each.is_aborting = true;
        each.is_running = each.is_running && each.phase < move_phase::started;
      });
    if (!may_abort(seen(), target_)) {
      ++late_aborts;
      if (std::ranges::count(cut_off_, true) == 0)
        step([](auto& each) {
          each.is_aborting = false;
          each.is_running = each.is_running || each.phase == move_phase::started;
        });
      return;
    }
    step([this](auto& each) {
      EXPECT_FALSE(has_new_writes_);
      each = {"", ""};
      each.program = opposite(target_);
      each.is_running = true;
    });
  }

  std::mt19937 random_;
  agent_program target_;
  std::vector<server_status> servers_;
  std::vector<bool> cut_off_;
  bool has_faults_ = false;
  bool is_killed_ = false;
  bool is_snapshot_final_ = false;
  bool has_new_writes_ = false;
};

TEST(move_plan, loses_no_write_and_finishes_once_the_faults_end) {
  int late_aborts = 0;
  for (unsigned seed = 0; seed < 6000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    moving_servers cluster(seed, 1 + seed % 5,
                           seed % 2 == 0 ? agent_program::troupe : agent_program::consul);
    std::mt19937 random(seed);
    for (int command = 0; command < 12; ++command)
      cluster.run_command(random() % 3 == 0, true);
    cluster.run_command(false, false);
    EXPECT_TRUE(cluster.has_moved());
    late_aborts += cluster.late_aborts;
  }
  EXPECT_GT(late_aborts, 1000);
}

}  // namespace
}  // namespace troupe::agent::migrate
