// When the leader looks for keys that are over: a state of ends in virtual time.
#include "actors/kv_shard/expiry_core.hpp"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "messages/limits/kv.hpp"

namespace troupe::actors::expiry {
namespace {

using namespace std::chrono_literals;
namespace limits = messages::limits;

// Ends of keys as the state has them, and a leader who looks as expiry_core says.
class ends_world {
 public:
  void add(nanoseconds from_now, int count = 1) {
    for (int i = 0; i < count; ++i)
      ends_.insert(now_ + from_now);
    core_.changed(now_);
  }
  void lead() { core_.lead(now_); }
  void follow() { core_.follow(); }

  // Lets time pass; each deletion takes a millisecond.
  void run(nanoseconds duration) {
    const auto until = now_ + duration;
    while (true) {
      look();
      const auto next = under_way_ > 0 ? now_ + 1ms : core_.next_look();
      if (next > until)
        break;
      now_ = std::max(now_, next);
      answer();
    }
    now_ = until;
  }

  std::size_t left() const { return ends_.size(); }
  std::size_t most_at_once() const { return most_at_once_; }
  int looks() const { return looks_; }
  bool log_takes_nothing = false;

 private:
  void look() {
    while (core_.begin(now_)) {
      ++looks_;
      const auto next = ends_.upper_bound(now_);
      const auto over = static_cast<std::size_t>(std::distance(ends_.begin(), next));
      under_way_ = std::min(over, limits::key_ends_at_once);
      most_at_once_ = std::max(most_at_once_, under_way_);
      core_.found(under_way_, next == ends_.end() ? std::nullopt : std::optional(*next - now_),
                  now_);
    }
  }
  void answer() {
    for (; under_way_ > 0; --under_way_) {
      if (log_takes_nothing) {
        core_.failed(now_);
        continue;
      }
      ends_.erase(ends_.begin());
      core_.deleted(now_);
    }
  }

  time_point now_{1h};
  expiry_core core_;
  std::multiset<time_point> ends_;
  std::size_t under_way_ = 0;
  std::size_t most_at_once_ = 0;
  int looks_ = 0;
};

TEST(expiry_core, deletes_a_key_when_its_time_is_over_and_not_before) {
  ends_world world;
  world.lead();
  world.add(30s);
  world.run(30s - 1ms);
  EXPECT_EQ(world.left(), 1U);
  world.run(2ms);
  EXPECT_EQ(world.left(), 0U);
}

TEST(expiry_core, sees_an_end_that_comes_before_those_it_knows) {
  ends_world world;
  world.lead();
  world.add(1h);
  world.run(1s);
  world.add(1s);
  world.run(1s + 1ms);
  EXPECT_EQ(world.left(), 1U);
}

TEST(expiry_core, does_nothing_where_nothing_ends_and_where_another_leads) {
  ends_world world;
  world.lead();
  world.run(24h);
  EXPECT_EQ(world.looks(), 1);
  world.follow();
  world.add(1s);
  world.run(24h);
  EXPECT_EQ(world.looks(), 1);
  EXPECT_EQ(world.left(), 1U);
}

TEST(expiry_core, a_new_leader_deletes_at_once_what_is_over) {
  ends_world world;
  world.add(1s, 3);
  world.run(1h);
  world.lead();
  world.run(1ms);
  EXPECT_EQ(world.left(), 0U);
}

TEST(expiry_core, deletes_thousands_soon_and_a_bounded_number_at_once) {
  ends_world world;
  world.lead();
  world.add(5s, 20'000);
  world.run(5s + 100ms);
  EXPECT_EQ(world.left(), 0U);
  EXPECT_EQ(world.most_at_once(), limits::key_ends_at_once);
}

TEST(expiry_core, tries_again_ever_later_while_the_log_takes_nothing) {
  ends_world world;
  world.lead();
  world.log_takes_nothing = true;
  world.add(1s);
  world.run(10min);
  EXPECT_EQ(world.left(), 1U);
  EXPECT_LT(world.looks(), 80);
  world.log_takes_nothing = false;
  world.run(limits::key_end_retry_max + 2ms);
  EXPECT_EQ(world.left(), 0U);
}

}  // namespace
}  // namespace troupe::actors::expiry
