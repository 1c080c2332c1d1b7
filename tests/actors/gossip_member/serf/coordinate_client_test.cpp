// Coordinates against whole pools of known round trips, with the bars serf sets for its own.
#include "actors/gossip_member/serf/coordinate_client.hpp"

#include <algorithm>
#include <cmath>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <numbers>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace troupe::actors::gossip::serf::coordinate_client_cases {
namespace {

using std::chrono::nanoseconds;
using namespace std::chrono_literals;

using rtt_matrix = std::vector<std::vector<double>>;  // seconds

rtt_matrix matrix_of(std::size_t nodes, const std::function<double(int, int)>& rtt_s) {
  rtt_matrix truth(nodes, std::vector<double>(nodes));
  for (std::size_t i = 0; i < nodes; ++i) {
    for (std::size_t j = i + 1; j < nodes; ++j)
      truth[i][j] = truth[j][i] = rtt_s(static_cast<int>(i), static_cast<int>(j));
  }
  return truth;
}

nanoseconds to_rtt(double seconds) {
  return std::chrono::duration_cast<nanoseconds>(std::chrono::duration<double>{seconds});
}

struct relative_error {
  double average = 0;
  double worst = 0;
};

class pool {
 public:
  pool(rtt_matrix truth, vivaldi_settings settings, std::uint64_t seed)
      : random_(seed), truth_(std::move(truth)) {
    for (std::size_t i = 0; i < truth_.size(); ++i)
      clients_.emplace_back(random_, settings);
  }

  void run(int cycles) {
    std::uniform_int_distribution<std::size_t> any{0, clients_.size() - 1};
    for (int cycle = 0; cycle < cycles; ++cycle) {
      for (std::size_t i = 0; i < clients_.size(); ++i) {
        const std::size_t j = any(random_);
        if (i != j)
          clients_[i].update(latencies_[{i, j}], clients_[j].own(), to_rtt(truth_[i][j]));
      }
    }
  }

  relative_error error() const {
    relative_error found;
    int pairs = 0;
    for (std::size_t i = 0; i < clients_.size(); ++i) {
      for (std::size_t j = i + 1; j < clients_.size(); ++j, ++pairs) {
        const double estimate = distance_s(clients_[i].own(), clients_[j].own());
        const double error = std::abs(estimate - truth_[i][j]) / truth_[i][j];
        found.average += error;
        found.worst = std::max(found.worst, error);
      }
    }
    found.average /= pairs;
    return found;
  }

  const coordinate_client& client(std::size_t i) const { return clients_[i]; }

 private:
  std::mt19937_64 random_;
  rtt_matrix truth_;
  std::deque<coordinate_client> clients_;
  std::map<std::pair<std::size_t, std::size_t>, latency_filter> latencies_;
};

constexpr int cycles = 1000;

// serf's bars stand for one run of its generator; here the run at `quantile` of many seeds has to
// meet them, for some seeds fold the space and stay so.
void expect_within(const relative_error& bar, double quantile, vivaldi_settings settings,
                   const std::function<rtt_matrix(std::uint64_t)>& truth) {
  constexpr int seeds = 61;
  std::vector<double> averages;
  std::vector<double> worsts;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    pool all{truth(seed), settings, seed};
    all.run(cycles);
    averages.push_back(all.error().average);
    worsts.push_back(all.error().worst);
  }
  std::sort(averages.begin(), averages.end());
  std::sort(worsts.begin(), worsts.end());
  const auto place = static_cast<std::size_t>(quantile * seeds);
  EXPECT_LE(averages[place], bar.average);
  EXPECT_LE(worsts[place], bar.worst);
}

void expect_within(const relative_error& bar, const rtt_matrix& truth) {
  expect_within(bar, .5, {}, [&](std::uint64_t) { return truth; });
}

TEST(vivaldi_quality, members_on_a_line_find_their_distances) {
  expect_within({.0031, .0130}, matrix_of(10, [](int i, int j) { return (j - i) * .010; }));
}

TEST(vivaldi_quality, members_on_a_grid_find_their_distances) {
  const auto rtt = [](int i, int j) { return .010 * std::hypot(i % 5 - j % 5, i / 5 - j / 5); };
  expect_within({.0016, .0230}, matrix_of(25, rtt));
}

TEST(vivaldi_quality, two_datacenters_find_what_lies_between_them) {
  const auto rtt = [](int i, int j) { return (i <= 12) == (j <= 12) ? .001 : .011; };
  expect_within({.000060, .00048}, matrix_of(25, rtt));
}

// The others stand on a circle, which two dimensions hold exactly; the first is above its middle.
double rtt_to_the_circle_s(int i, int j) {
  if (i == 0)
    return .200;
  const double a = 2 * std::numbers::pi * i / 25;
  const double b = 2 * std::numbers::pi * j / 25;
  return .100 * std::hypot(std::cos(a) - std::cos(b), std::sin(a) - std::sin(b));
}

vivaldi_settings plane() {
  vivaldi_settings settings;
  settings.dimensions = 2;
  return settings;
}

TEST(vivaldi_quality, members_around_a_far_one_find_their_distances) {
  expect_within({.0028, .064}, .1, plane(),
                [](std::uint64_t) { return matrix_of(25, rtt_to_the_circle_s); });
}

TEST(vivaldi_quality, a_member_far_from_all_gets_a_height) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    pool all{matrix_of(25, rtt_to_the_circle_s), plane(), seed};
    all.run(cycles);
    EXPECT_GE(all.client(0).own().height, .095) << "seed " << seed;
    for (std::size_t i = 1; i < 25; ++i)
      EXPECT_LE(all.client(i).own().height, .005) << "seed " << seed << " member " << i;
  }
}

TEST(vivaldi_quality, round_trips_that_fit_no_space_are_borne) {
  expect_within({.075, .33}, .5, {}, [](std::uint64_t seed) {
    std::mt19937_64 random{seed};
    std::normal_distribution<double> any{.100, .010};
    return matrix_of(25, [&](int, int) { return any(random); });
  });
}

class one_client : public testing::Test {
 protected:
  std::mt19937_64 random_{7};
  coordinate_client client_{random_};
  latency_filter to_a_;
  latency_filter to_b_;
};

TEST_F(one_client, starts_at_the_origin_trusting_nothing) {
  EXPECT_EQ(client_.own(), coordinate{});
  EXPECT_EQ(client_.own().error, 1.5);
  EXPECT_EQ(client_.own().height, 10.0e-6);
}

TEST_F(one_client, refuses_what_is_no_round_trip_and_no_place) {
  coordinate nowhere;
  nowhere.vec[3] = std::numeric_limits<double>::quiet_NaN();
  EXPECT_FALSE(client_.update(to_a_, nowhere, 1ms));
  nowhere.vec[3] = std::numeric_limits<double>::infinity();
  EXPECT_FALSE(client_.update(to_a_, nowhere, 1ms));
  EXPECT_FALSE(client_.update(to_a_, coordinate{}, -1ns));
  EXPECT_FALSE(client_.update(to_a_, coordinate{}, 10s + 1ns));
  EXPECT_EQ(client_.own(), coordinate{});
  EXPECT_TRUE(client_.update(to_a_, coordinate{}, 10s));
  EXPECT_TRUE(client_.update(to_a_, coordinate{}, 0ns));
}

TEST_F(one_client, one_slow_answer_among_three_does_not_move_it_far) {
  coordinate other;
  other.vec[2] = .001;
  for (int i = 0; i < 50; ++i)
    client_.update(to_a_, other, 1ms);
  const coordinate before = client_.own();
  client_.update(to_a_, other, 5s);
  EXPECT_NEAR(distance_s(client_.own(), other), distance_s(before, other), .0005);
}

TEST_F(one_client, smooths_the_round_trips_of_each_member_by_themselves) {
  client_.update(to_a_, coordinate{}, 5s);
  client_.update(to_a_, coordinate{}, 5s);
  const double before_s = client_.own().adjustment;
  client_.update(to_b_, coordinate{}, 0ns);  // to_a_ would filter it out
  EXPECT_LT(client_.own().adjustment, before_s + .1);
}

TEST_F(one_client, begins_again_where_numbers_end) {
  coordinate far;
  far.vec.fill(1e300);  // finite, but its distance is not
  EXPECT_TRUE(client_.update(to_a_, far, 1ms));
  EXPECT_EQ(client_.resets(), 1U);
  EXPECT_EQ(client_.own(), coordinate{});
  EXPECT_EQ(distance(client_.own(), far), nanoseconds::max());
}

TEST_F(one_client, gravity_pulls_it_home) {
  const auto from_home_s = [&] { return raw_distance_s(client_.own(), coordinate{}); };
  for (int i = 0; i < 200; ++i)
    client_.update(to_a_, coordinate{}, 5s);
  const double before_s = from_home_s();
  ASSERT_GT(before_s, 1.0);
  for (int i = 0; i < 1000; ++i) {
    // Nothing but gravity moves it: what it measures is what it believes.
    const coordinate beside = client_.own();
    client_.update(to_b_, beside, to_rtt(distance_s(client_.own(), beside)));
  }
  EXPECT_LT(from_home_s(), before_s - 1000 * .5 * std::pow(1.0 / 150, 2));
}

TEST(coordinate, a_distance_counts_heights_and_adjustments_while_it_is_positive) {
  coordinate a;
  coordinate b;
  a.vec = {-.5, 1.3, 2.4};
  b.vec = {1.2, -2.3, 3.4};
  a.height = b.height = 0;
  EXPECT_NEAR(distance_s(a, b), 4.104875150354758, 1e-12);
  a.adjustment = -1.0e6;  // no distance is negative: left out
  EXPECT_NEAR(distance_s(a, b), 4.104875150354758, 1e-12);
  a.adjustment = .1;
  b.adjustment = .2;
  a.height = .7;
  b.height = .1;
  EXPECT_NEAR(distance_s(a, b), 4.104875150354758 + .8 + .3, 1e-12);
}

}  // namespace
}  // namespace troupe::actors::gossip::serf::coordinate_client_cases
