// Every short sequence of actions on a cluster and on an old copy that leads under the same
// history.
#include <string>

#include <gtest/gtest.h>

#include "actors/cluster_view/history/history_core.hpp"

namespace troupe::actors::history::branch_cases {
namespace {

using namespace std::chrono_literals;

struct side {
  messages::log_mark log;
  bool is_up = false;
  std::uint64_t claim = 2;
};

struct world {
  instant now = 1000h;
  side original{{1000, 10, 1}, true};
  side copy{{20, 10, 1}};
  history_core agent = history_core();
  bool ran_beside = false;  // since the copy's start or adoption, and the agent's start

  void toggle(side& one) const {
    one.is_up = !one.is_up;
    if (one.is_up)
      one.log = {one.log.index + 1, one.log.index + 1, static_cast<std::uint64_t>(now.count())};
  }

  // The agent finds the copy by chance, and then decides whether to keep asking.
  void run() {
    for (int second = 0; second < 20; ++second, now += 1s) {
      const bool surveys = agent.wants_survey(now);
      for (const auto* one : {&copy, &original}) {
        report made{.of = {1, 0}, .claim = one->claim, .log = one->log};
        if (agent.known().log.index > one->log.index)
          made.refuted_epoch = agent.epoch();
        if (one->is_up && (one == &original || surveys || second == 0))
          agent.observe(made, now);
      }
      if (surveys)
        agent.on_survey(now, now);
    }
    if (original.is_up)
      ran_beside = copy.is_up;
  }

  void act(char action) {
    if (action == 'o' || action == 'c')
      return toggle(action == 'o' ? original : copy);
    if (action == 'a')
      ++copy.claim;
    else
      agent = history_core(agent.known());
    ran_beside = false;
  }
};

// Stop or start the original or the copy, adopt the copy, restart the agent.
void search(const world& from, const std::string& path, int& refusals) {
  for (const char action : {'o', 'c', 'a', 'r'}) {
    auto next = from;
    next.act(action);
    next.run();
    const bool is_alone = next.copy.is_up && !next.original.is_up;
    const bool follows_copy = next.agent.known().log == next.copy.log;
    ASSERT_EQ(follows_copy, is_alone && !next.ran_beside) << path << action;
    ASSERT_EQ(next.agent.epoch(), follows_copy ? 1U : 0U) << path << action;
    ASSERT_EQ(next.agent.refused(next.now).has_value(), is_alone && !follows_copy)
        << path << action;
    refusals += is_alone && !follows_copy;
    if (!follows_copy && path.size() < 7 && !testing::Test::HasFailure())
      search(next, path + action, refusals);
  }
}

TEST(branch_search, an_old_copy_is_a_rollback_only_without_the_original) {
  world start;
  start.run();
  int refusals = 0;
  search(start, "", refusals);
  EXPECT_GT(refusals, 0);
}

}  // namespace
}  // namespace troupe::actors::history::branch_cases
