#include "actors/cluster_view/history/peer_history.hpp"

#include <array>
#include <random>

#include <gtest/gtest.h>

namespace troupe::actors::history::peer_cases {
namespace {

using namespace std::chrono_literals;

constexpr peer_history::time_point start{100s};
constexpr peer_position original{{7, 0}, 1, {100, 50, 5}};
// A recovered copy, a restored one, an old disk, and an old disk that has written more.
constexpr std::array<peer_position, 4> rivals{{{{7, 9}, 2, {100, 99, 6}},
                                               {{8, 0}, 2, {9000, 1, 6}},
                                               {{7, 0}, 1, {20, 19, 6}},
                                               {{7, 0}, 1, {9000, 19, 7}}}};

TEST(peer_history, admits_every_leader_of_a_live_cluster_at_once_and_no_rival) {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    auto live = original;
    peer_history history(original);
    for (auto now = start; now < start + 100s; now += 2s) {
      const auto action = random() % 4;
      if (action == 0)  // the importer's next leader has only the stored position
        history = peer_history(original);
      if (action == 1)
        live.log = {live.log.index + 1, live.log.index + 1, random()};
      ASSERT_FALSE(history.admit(rivals.at(random() % rivals.size()), action > 1, now)) << seed;
      ASSERT_TRUE(action > 1 || history.admit(live, random() % 2 == 0, now)) << seed;
      live.log.index += random() % 3;
      history.heard(live, now);
    }
  }
}

TEST(peer_history, follows_a_successor_and_returns_once_that_is_stopped) {
  for (const auto& successor : rivals) {
    peer_history history(original);
    EXPECT_FALSE(history.admit(successor, false, start));
    EXPECT_FALSE(history.admit(successor, false, start + 9s));
    EXPECT_FALSE(history.admit(successor, true, start + 10s));
    EXPECT_TRUE(history.admit(successor, false, start + 10s));
    if (continues(successor, original))
      continue;
    EXPECT_FALSE(history.admit(original, true, start + 20s));
    history.heard(successor, start + 40s);
    EXPECT_FALSE(history.admit(original, false, start + 41s));
    EXPECT_TRUE(history.admit(original, false, start + 50s));
  }
}

TEST(peer_history, one_that_ran_beside_the_peer_needs_an_adoption) {
  for (auto rival : rivals) {
    peer_history history(original);
    EXPECT_FALSE(history.admit(rival, true, start));
    history.heard(original, start + 2s);
    EXPECT_FALSE(history.admit(rival, false, start + 1h));
    ++rival.claim;
    EXPECT_FALSE(history.admit(rival, false, start + 1h));
    EXPECT_TRUE(history.admit(rival, false, start + 1h + 10s));
  }
}

TEST(peer_history, admits_a_peer_that_changes_to_or_from_an_older_release) {
  peer_history history(original);
  EXPECT_TRUE(history.admit({}, true, start));
  EXPECT_TRUE(history.admit(original, true, start));
}

}  // namespace
}  // namespace troupe::actors::history::peer_cases
