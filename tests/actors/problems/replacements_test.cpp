// Replaced instances, in fleets that a seed generates. An index is a second.
#include "actors/problems/replacements.hpp"

#include <map>
#include <random>
#include <vector>

#include <gtest/gtest.h>

namespace troupe::actors::problems {
namespace {

constexpr std::uint64_t window_seconds = replacement_window / 1s;

// A service's rows in the catalog, and a server that has followed them from the start.
class service_fleet {
 public:
  explicit service_fleet(std::size_t size) {
    while (alive.size() < size)
      add();
    wait();
  }

  std::string add(bool is_starting = false) {
    const auto key = std::to_string(++now_);
    alive.push_back(key);
    if (is_starting)
      starting_.insert(key);
    write(key, instance_life{now_, 0});
    return key;
  }
  void pass(const std::string& key) {
    starting_.erase(key);
    match(server);
  }
  // All in one log entry.
  void kill(std::size_t position, std::size_t count = 1) {
    for (++now_; count > 0; --count) {
      const auto key = take(position);
      write(key, instance_life{rows_.at(key).born, now_});
    }
  }
  void leave(std::size_t position) {
    ++now_;
    write(take(position), std::nullopt);
  }
  void revive(const std::string& key) {
    alive.push_back(key);
    write(key, instance_life{rows_.at(key).born, 0});
  }
  void wait() {
    now_ += window_seconds + 1;
    match(server);
  }

  replacements new_server(const replacement_mark& mark) {
    replacements made;
    for (const auto& [key, life] : rows_)
      made.set(key, life, now_, time());
    made.merge(mark);
    match(made);
    return made;
  }
  std::size_t missing_at(const replacements& one) const {
    return rows_.size() - alive.size() - one.replaced();
  }
  std::size_t missing() const { return missing_at(server); }

  std::vector<std::string> alive;
  replacements server;
  std::size_t lookups = 0;

 private:
  unix_time time() const { return std::chrono::seconds(now_); }
  std::string take(std::size_t position) {
    auto key = alive.at(position);
    alive.erase(alive.begin() + static_cast<std::ptrdiff_t>(position));
    return key;
  }
  void write(const std::string& key, std::optional<instance_life> life) {
    if (life)
      rows_[key] = *life;
    else
      rows_.erase(key);
    server.set(key, life, now_, time());
    match(server);
  }
  void match(replacements& one) {
    const auto window_start = [this](const instance_event&, std::uint64_t died) {
      ++lookups;
      return died - window_seconds;
    };
    const auto is_starting = [this](const std::string& key) {
      ++lookups;
      return starting_.contains(key);
    };
    one.match({window_start, is_starting}, time());
  }

  std::uint64_t now_ = window_seconds;
  std::map<std::string, instance_life> rows_;
  std::set<std::string> starting_;
};

// Returns how many instances the service then lacks. The cases from 5 on deregister one.
std::size_t change_fleet(service_fleet& fleet, std::size_t missing, std::size_t what,
                         std::size_t position) {
  switch (fleet.alive.size() < 4 ? 0 : what) {
    case 0:  // a late replacement, or a scale-out
      fleet.add();
      return missing - std::min<std::size_t>(missing, 1);
    case 1: {
      fleet.kill(position);
      const auto slow = fleet.add(true);
      EXPECT_EQ(fleet.missing(), missing + 1);
      fleet.pass(slow);
      return missing;
    }
    case 2:
      fleet.add();
      fleet.kill(position);
      return missing;
    case 3:  // a rack
      fleet.kill(0, 2);
      return missing + 2;
    case 4: {  // the replacements pass out of order
      fleet.kill(0, 2);
      const auto slow = fleet.add(true);
      fleet.add();
      EXPECT_EQ(fleet.missing(), missing + 1);
      fleet.pass(slow);
      return missing;
    }
    case 5:  // a scale-in
      fleet.leave(position);
      return missing;
    default:  // a restart
      fleet.leave(position);
      fleet.add();
      return missing;
  }
}

TEST(replacements, every_server_counts_exactly_the_unreplaced_deaths) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const bool deregisters = seed % 2 == 0;
    service_fleet fleet(2 + random() % 20);
    std::size_t missing = 0;
    for (int step = 0; step < 100; ++step) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", step " << step);
      const auto what = random() % 3 == 0 ? 0 : random() % (deregisters ? 7 : 5);
      missing = change_fleet(fleet, missing, what, random() % fleet.alive.size());
      ASSERT_EQ(fleet.missing(), missing);
      fleet.wait();
      ASSERT_EQ(fleet.missing(), missing) << "time has changed it";
      auto successor = fleet.new_server(deregisters ? fleet.server.mark() : replacement_mark{});
      ASSERT_EQ(fleet.missing_at(successor), missing);
      if (random() % 4 == 0)
        fleet.server = std::move(successor);
    }
  }
}

TEST(replacements, a_scale_in_revives_no_death_at_a_server_that_has_the_mark) {
  service_fleet fleet(2);
  fleet.kill(0);
  fleet.add();
  fleet.leave(1);
  EXPECT_EQ(fleet.missing(), 0U);
  EXPECT_EQ(fleet.missing_at(fleet.new_server(fleet.server.mark())), 0U);
  EXPECT_EQ(fleet.missing_at(fleet.new_server({})), 1U) << "unknown is not healthy";
}

TEST(replacements, an_instance_replaces_one_other_and_never_itself) {
  service_fleet fleet(1);
  fleet.add();
  fleet.kill(1);
  EXPECT_EQ(fleet.missing(), 1U);
  fleet.add();
  fleet.kill(0);
  EXPECT_EQ(fleet.missing(), 1U);
  fleet.kill(0);
  EXPECT_EQ(fleet.missing(), 2U);
}

TEST(replacements, a_replaced_host_that_returns_counts_again) {
  service_fleet fleet(2);
  const auto first = fleet.alive[0];
  fleet.kill(0);
  fleet.add();
  fleet.revive(first);
  EXPECT_EQ(fleet.server.replaced(), 0U);
  fleet.kill(2);
  EXPECT_EQ(fleet.missing(), 1U);
}

TEST(replacements, the_cost_of_a_replacement_does_not_grow) {
  service_fleet fleet(10'000);
  fleet.kill(0, 100);
  for (int count = 0; count < 20'000; ++count) {
    fleet.lookups = 0;
    fleet.kill(0);
    fleet.add();
    ASSERT_LE(fleet.lookups, 4U);
  }
  EXPECT_EQ(fleet.missing(), 100U);
}

}  // namespace
}  // namespace troupe::actors::problems
