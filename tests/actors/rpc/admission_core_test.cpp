#include "actors/rpc/admission/admission_core.hpp"

#include <deque>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace troupe::actors::admission {
namespace {

class admission_test : public testing::Test {
 protected:
  using request_key = admission_core::request_key;
  using expired = admission_core::expired_requests;

  verdict enter(const std::string& token, request_class kind, std::size_t bytes = 0) {
    senders[++last_key] = token;
    return core.enter(last_key, {"10.0.0.1", token, kind, bytes, needs}, workers_busy, now);
  }
  // Until one has to wait.
  void saturate(const std::string& token, request_class kind, std::size_t bytes = 0) {
    do
      let_turns_pass();
    while (enter(token, kind, bytes) == verdict::run);
  }
  void let_turns_pass() {
    for (int turn = 0; turn < 20; ++turn)
      core.begin_turn();
  }
  std::optional<request_key> next() {
    let_turns_pass();
    return core.next(workers_busy);
  }

  std::atomic<std::size_t> all_queued_bytes{0};
  admission_core core{all_queued_bytes};
  dependency needs = dependency::leader;
  time_point now{};
  bool workers_busy = false;
  request_key last_key = 0;
  std::map<request_key, std::string> senders;
};

TEST_F(admission_test, a_light_writer_passes_a_flood_and_a_renewal_never_waits) {
  saturate("flood", request_class::write);
  EXPECT_EQ(last_key, admission_in_flight_max + 1);
  for (int n = 0; n < 1000; ++n)
    ASSERT_EQ(enter("flood", request_class::write), verdict::wait);
  EXPECT_EQ(next(), std::nullopt);
  EXPECT_EQ(enter("flood", request_class::priority), verdict::run);
  EXPECT_EQ(enter("light", request_class::write), verdict::wait);
  EXPECT_EQ(next(), last_key);
  EXPECT_EQ(next(), std::nullopt);
  core.leave(last_key, 0);
  EXPECT_EQ(enter("light", request_class::write), verdict::wait);
  EXPECT_EQ(next(), last_key) << "also once the stuck flood is first in line";
  core.leave(last_key, 0);
  core.leave(1, 0);
  EXPECT_EQ(next(), admission_in_flight_max + 1);
}

TEST_F(admission_test, callers_get_equal_cost_whatever_they_offer) {
  saturate("filler", request_class::write);
  core.leave(last_key, 0);
  for (int n = 0; n < 5000; ++n)
    enter("small", request_class::write);
  for (int n = 0; n < 1000; ++n)
    enter("large", request_class::write, 3200);  // twice the cost
  core.leave(1, 0);
  core.leave(2, 0);
  std::map<std::string, int> served;
  for (int n = 0; n < 900; ++n) {
    const auto key = next().value_or(0);
    ++served[senders[key]];
    core.leave(key, 0);
  }
  EXPECT_NEAR(served["small"], 600, 2);
  EXPECT_NEAR(served["large"], 300, 2);
}

TEST_F(admission_test, busy_workers_hold_up_only_those_who_read_much) {
  for (const auto kind : {request_class::read, request_class::watch}) {
    enter("lister", kind);
    core.leave(last_key, std::size_t{1} << 20U);
  }
  workers_busy = true;
  EXPECT_EQ(enter("lister", request_class::read), verdict::wait);
  EXPECT_EQ(enter("lister", request_class::watch), verdict::wait);
  EXPECT_EQ(enter("other", request_class::read), verdict::run);
  EXPECT_EQ(next(), std::nullopt);
  workers_busy = false;
  EXPECT_EQ(next(), last_key - 2);
  core.begin_turn();
  EXPECT_EQ(core.next(false), std::nullopt) << "one fills several turns";
  EXPECT_EQ(next(), last_key - 1);
}

TEST_F(admission_test, a_backlog_of_reads_holds_up_watches_and_large_reads_only) {
  enter("lister", request_class::read);
  core.leave(last_key, std::size_t{1} << 20U);
  core.set_reads_backlogged(true);
  EXPECT_EQ(enter("other", request_class::read), verdict::run);
  EXPECT_EQ(enter("other", request_class::write), verdict::run);
  EXPECT_EQ(enter("other", request_class::watch), verdict::wait);
  EXPECT_EQ(enter("lister", request_class::read), verdict::wait);
  EXPECT_EQ(next(), std::nullopt);
  core.set_reads_backlogged(false);
  EXPECT_EQ(next(), last_key - 1);
  EXPECT_EQ(next(), last_key);
}

TEST_F(admission_test, a_burst_may_wait_longer_than_a_lasting_overload) {
  saturate("flood", request_class::write);
  const auto first = last_key;
  now += 4500ms;
  enter("flood", request_class::write);
  EXPECT_TRUE(core.take_expired(now).empty());
  EXPECT_EQ(core.take_expired(now + 600ms), (expired{{first, shed_cause::waiting_time}}));
  EXPECT_EQ(core.take_expired(now + 1s), (expired{{last_key, shed_cause::waiting_time}}));
  EXPECT_EQ(core.waiting(), 0U);
}

TEST_F(admission_test, writes_in_flight_are_limited_to_what_was_completed_in_a_second) {
  constexpr std::size_t bytes = 500'000;
  std::deque<request_key> running;
  // Keeps one waiting, completes so many, and returns how many are then in flight.
  const auto second_with = [&](int completions) {
    for (int n = 0; n <= completions; ++n) {
      if (n > 0) {
        core.leave(running.front(), 0);
        running.pop_front();
      }
      while (const auto key = next())
        running.push_back(*key);
      for (; core.waiting() == 0; let_turns_pass()) {
        if (enter("flood", request_class::write, bytes) == verdict::run)
          running.push_back(last_key);
      }
    }
    core.end_second(1);
    return running.size();
  };
  EXPECT_EQ(second_with(2), 9U);
  for (int n = 0; n < 3; ++n)
    second_with(2);
  EXPECT_EQ(second_with(2), 2U);
  enter("light", request_class::write);
  EXPECT_EQ(next(), last_key);
  second_with(50);
  EXPECT_EQ(second_with(50), 9U);
}

TEST_F(admission_test, one_caller_cannot_take_all_the_memory_for_waiting_bodies) {
  constexpr std::size_t body = std::size_t{512} << 10U;
  saturate("flood", request_class::write, body);
  now += 8s;  // a lasting overload
  while (enter("flood", request_class::write, body) == verdict::wait) {
  }
  EXPECT_EQ(core.waiting() * body, admission_queued_bytes_max / 2);
  EXPECT_EQ(enter("other", request_class::write, body / 2), verdict::wait);
  EXPECT_EQ(enter("other", request_class::write, body), verdict::wait);
  EXPECT_EQ(enter("other", request_class::write, body), verdict::shed);
  EXPECT_EQ(enter("flood", request_class::write, 100), verdict::wait);
}

TEST_F(admission_test, bursts_share_one_memory_limit_in_all_queues) {
  constexpr std::size_t body = std::size_t{512} << 10U;
  all_queued_bytes = admission_burst_bytes_max / 2;
  saturate("burst", request_class::write, body);
  while (enter("burst", request_class::write, body) == verdict::wait) {
  }
  EXPECT_EQ(core.waiting() * body, admission_burst_bytes_max / 2);
  EXPECT_EQ(enter("light", request_class::write, body), verdict::wait);
  EXPECT_EQ(core.take_expired(now + 1min).at(0).second, shed_cause::in_flight_bytes);
  EXPECT_EQ(all_queued_bytes, admission_burst_bytes_max / 2);
}

TEST_F(admission_test, each_dependency_has_its_own_slots) {
  for (const auto each : {dependency::leader, dependency::other_datacenter, dependency::cache,
                          dependency::any_server, dependency::agent}) {
    needs = each;
    const auto before = last_key;
    saturate("app", request_class::read);
    EXPECT_EQ(last_key - before, admission_in_flight_max + 1);
  }
  core.release_held(true, now);
  EXPECT_EQ(next(), std::nullopt) << "they may wait for this thread's workers";
  core.release_held(false, now);
  EXPECT_EQ(next(), 3 * (admission_in_flight_max + 1));
  EXPECT_EQ(next(), 2 * (admission_in_flight_max + 1));
  EXPECT_EQ(next(), std::nullopt);
}

TEST_F(admission_test, slots_are_released_for_an_absent_leader_but_not_for_a_slow_one) {
  saturate("app", request_class::write);
  for (int n = 0; n < 5000; ++n)
    enter("app", request_class::write);
  request_key oldest = 0;
  const auto started_after_one_ends = [&](bool has_failed) {
    core.leave(++oldest, 0, has_failed);
    core.release_held(false, now += 300ms);
    std::size_t started = 0;
    while (next())
      ++started;
    return started;
  };
  EXPECT_EQ(started_after_one_ends(false), 1U);
  EXPECT_EQ(started_after_one_ends(true), admission_in_flight_max);
  for (int n = 0; n < 30; ++n)
    started_after_one_ends(true);
  EXPECT_NEAR(static_cast<double>(last_key - oldest - core.waiting()), 4096, 256)
      << "memory is bounded";
  EXPECT_EQ(core.take_expired(now).at(0).second, shed_cause::held_bytes);
}

TEST_F(admission_test, a_slow_leader_that_responds_in_batches_gets_no_more_than_it_can_complete) {
  std::deque<request_key> running;
  // 500 writes arrive each second, and 100 complete.
  for (int poll = 1; poll <= 1000; ++poll) {
    for (int n = 0; n < 10; ++n) {
      if (enter("flood", request_class::write) == verdict::run)
        running.push_back(last_key);
    }
    for (int n = 0; poll % 25 == 0 && n < 50; ++n, running.pop_front())
      core.leave(running.front(), 0);
    core.release_held(false, now += 20ms);
    core.take_expired(now);
    while (const auto key = next())
      running.push_back(*key);
  }
  EXPECT_EQ(running.size(), admission_in_flight_max);
  core.release_held(false, now += 4s);
  EXPECT_NE(next(), std::nullopt) << "a longer pause is an outage";
}

TEST_F(admission_test, large_reads_stay_large_when_they_fail) {
  for (int n = 0; n < 30; ++n, let_turns_pass()) {
    ASSERT_EQ(enter("lister", request_class::read), verdict::run);
    core.leave(last_key, n == 0 ? 500'000 : 0, n > 0);
  }
  workers_busy = true;
  EXPECT_EQ(enter("lister", request_class::read), verdict::wait);
}

TEST_F(admission_test, an_abandoned_write_counts_until_it_ends_or_for_a_minute) {
  saturate("app", request_class::write, admission_in_flight_bytes_max);
  core.abandon(1, 71);
  core.release_held(false, now += 1s);
  EXPECT_EQ(next(), std::nullopt);
  core.end_abandoned(71);
  EXPECT_EQ(next(), 2U);
  core.abandon(2, 72);
  for (int second = 0; second < 100; ++second)
    core.end_second(1);
  EXPECT_TRUE(core.is_idle());
}

TEST_F(admission_test, the_heaviest_are_listed_first_and_invented_tokens_are_merged) {
  for (int n = 0; n < 1000; ++n) {
    let_turns_pass();
    enter(n < 100 ? "heavy" : std::to_string(n), request_class::read);
    core.leave(last_key, n < 100 ? 100'000 : 0);
  }
  const auto heaviest = core.end_second(1000);
  ASSERT_EQ(heaviest.size(), 65U);
  EXPECT_EQ(heaviest[0].token, "heavy");
  EXPECT_DOUBLE_EQ(heaviest[0].reads, 25);
  EXPECT_EQ(heaviest[1].token, "");
  for (int second = 0; second < 100; ++second)
    core.end_second(1);
  EXPECT_TRUE(core.is_idle());
}

TEST_F(admission_test, every_request_is_decided_once_in_random_traffic) {
  std::mt19937 random(51);
  std::set<request_key> waiting;
  std::set<request_key> running;
  const auto end_one = [&](std::set<request_key>& of) {
    if (const auto found = of.lower_bound(random() % (last_key + 1)); found != of.end())
      core.leave(of.extract(found).value(), random() % 2 * 200'000);
  };
  const auto run_turn = [&] {
    for (auto key = next(); key; key = core.next(workers_busy)) {
      ASSERT_EQ(waiting.erase(*key), 1U);
      running.insert(*key);
    }
  };
  for (int step = 0; step < 20'000; ++step) {
    now += 2ms;
    workers_busy = step / 500 % 2 == 0;
    needs = static_cast<dependency>(random() % 5);
    const auto outcome = enter(std::to_string(random() % 9),
                               static_cast<request_class>(random() % 4), random() % 50'000);
    if (outcome != verdict::shed)
      (outcome == verdict::run ? running : waiting).insert(last_key);
    end_one(random() % 8 == 0 ? waiting : running);
    if (step % 20 != 0)
      continue;
    core.release_held(workers_busy, now);
    run_turn();
    core.end_second(1);
    for (const auto& [key, cause] : core.take_expired(now))
      ASSERT_EQ(waiting.erase(key), 1U);
    ASSERT_EQ(core.waiting(), waiting.size());
  }
  for (workers_busy = false; !running.empty() || !waiting.empty(); run_turn()) {
    for (const auto key : std::exchange(running, {}))
      core.leave(key, 0);
    ASSERT_TRUE(waiting.empty() || core.has_work(false));
  }
}

}  // namespace
}  // namespace troupe::actors::admission
