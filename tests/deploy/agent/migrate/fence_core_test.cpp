// The order in which `migrate save` stops servers.
#include "deploy/agent/migrate/fence_core.hpp"

#include <random>

#include <gtest/gtest.h>

namespace troupe::agent::migrate {

namespace {

// A cluster in which the other servers commit without the leader whenever they can.
struct fenced_cluster {
  fence_view view;
  bool has_rival = false;

  explicit fenced_cluster(unsigned followers) {
    for (unsigned i = 0; i < followers; ++i)
      view.running.insert(std::to_string(i));
    view.voters = view.running;
    view.running.insert("replica");
  }

  std::size_t running_voters() const {
    return std::ranges::count_if(view.running,
                                 [&](const auto& each) { return view.voters.contains(each); });
  }
  bool is_quorum(std::size_t count) const { return 2 * count > view.voters.size() + 1; }

  // Whether it ends as fenced. The operator stops one server at a time.
  bool run(std::mt19937& random, bool has_elections) {
    fence_core core(view);
    for (auto step = core.next(view); step; step = core.next(view)) {
      if (step->is_fenced())
        return true;
      if (step->confirms && (has_rival || !is_quorum(running_voters() + 1)))
        return false;
      if (step->confirms)
        core.on_confirmed();
      if (random() % 4 == 0 && has_elections && is_quorum(running_voters() + 1))  // autopilot
        std::erase_if(view.voters, [&](const auto& each) { return !view.running.contains(each); });
      if (random() % 4 == 0 && has_elections && is_quorum(running_voters() + 1)) {
        has_rival = true;
        view.last_log_term += is_quorum(running_voters()) ? 0 : 1;
      }
      if (!step->stop.empty())
        view.running.erase(step->stop[random() % step->stop.size()]);
    }
    return false;
  }
};

TEST(fence_core, no_other_leader_has_committed_once_it_is_fenced) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    fenced_cluster cluster(seed % 7);
    const bool is_fenced = cluster.run(random, true);
    ASSERT_TRUE(!is_fenced || (!cluster.has_rival && cluster.view.running.empty())) << seed;
    ASSERT_TRUE(fenced_cluster(seed % 7).run(random, false)) << seed;
  }
}

}  // namespace

}  // namespace troupe::agent::migrate
