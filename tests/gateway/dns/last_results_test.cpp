// What a client agent answers from during an outage, in virtual time.
#include "gateway/dns/last_results.hpp"

#include <map>
#include <random>
#include <set>

#include <gtest/gtest.h>

namespace troupe::gateway::dns::stale_cases {
namespace {

using namespace std::chrono_literals;
using messages::errc;
using ids = std::set<std::uint64_t>;

class dns_last_results : public testing::Test {
 protected:
  // A second later, at the next index.
  lookup_result next(const ids& instances, bool is_whole = false) {
    auto rows = std::make_shared<findings>();
    for (const auto id : instances) {
      auto& one = by_id[id];
      if (!one)
        one = std::make_shared<instance>();
      one->id = id;
      rows->instances.push_back(one);
    }
    return {rows, now += 1s, {1, 0, ++index}, "web", is_whole};
  }
  ids served(const std::string& key, std::chrono::milliseconds max_stale = 0s) {
    ids all;
    if (const auto rows = results.find(key, max_stale, now)) {
      EXPECT_FALSE(rows->is_empty());
      for (const auto& each : rows->instances)
        all.insert(each->id);
    }
    return all;
  }

  std::map<std::uint64_t, std::shared_ptr<instance>> by_id;  // results share them
  last_results results;
  last_results::time_point now{1h};
  std::uint64_t index = 0;
};

TEST_F(dns_last_results, are_served_within_max_stale_and_three_days) {
  results.record("a", next({1}));
  now += 10s;
  EXPECT_EQ(results.find("a", 10s, now)->stale_age, 10s);
  EXPECT_EQ(served("a", 9999ms), ids{});
  now += 72h - 10s;
  EXPECT_EQ(served("a"), ids{1});
  now += 1s;
  EXPECT_EQ(served("a"), ids{});
}

TEST_F(dns_last_results, keep_a_name_absent_only_for_a_search_that_would_succeed) {
  const auto record = [&](const std::string& key, const std::string& subject, const ids& found) {
    auto result = next(found, true);
    result.subject = subject;
    result.label = "web";
    results.record(key, result);
  };
  const auto is_absent = [&](const std::string& key, std::chrono::milliseconds max_stale = 0s) {
    const auto rows = results.find(key, max_stale, now);
    return rows && rows->is_empty() && rows->stale_age;
  };
  record("web.node", "node", {});
  EXPECT_FALSE(is_absent("web.node"));
  record("web.service", "service", {1});
  EXPECT_TRUE(is_absent("web.node"));
  EXPECT_FALSE(is_absent("web.node", 999ms));
  EXPECT_FALSE(is_absent("web.query"));

  auto partial = next({});
  partial.label = "web";
  partial.may_lack_rows = true;
  results.record("web.query", partial);
  EXPECT_FALSE(is_absent("web.query"));

  record("web.node.dc1", "node", {2});
  EXPECT_FALSE(is_absent("web.node"));
  record("web.node", "node", {});
  EXPECT_TRUE(is_absent("web.node"));
  results.record_failure("web.service", {errc::not_found, ""}, now);
  EXPECT_FALSE(is_absent("web.node"));

  record("web.service", "service", {1});
  for (int random = 0; random < 5000; ++random)
    record(std::to_string(random), "other", {});
  EXPECT_EQ(served("web.service"), ids{1});
  EXPECT_TRUE(is_absent("4999"));
  EXPECT_FALSE(is_absent("0"));
}

TEST_F(dns_last_results, do_not_go_back_for_a_lagging_server_but_follow_a_falling_index) {
  auto old = next({1});
  results.record("a", old);
  results.record("a", next({}));
  EXPECT_FALSE(results.record("a", old));
  EXPECT_EQ(served("a"), ids{});
  old.as_of = now += 1s;
  EXPECT_TRUE(results.record("a", old));
  EXPECT_EQ(served("a"), ids{1});
}

TEST_F(dns_last_results, hide_under_every_name_exactly_what_was_last_seen_removed) {
  std::minstd_rand random(7);         // NOLINT(bugprone-random-generator-seed): reproducible
  std::map<std::uint64_t, ids> last;  // name N shows the instances that N divides
  ids gone;
  for (int step = 0; step < 2000; ++step) {
    const std::uint64_t name = 1 + random() % 3;
    ids shown;
    for (auto id = name; id <= 12; id += name) {
      if (random() % 2 == 0) {
        shown.insert(id);
        gone.erase(id);
      } else if (name == 1 || last[name].contains(id)) {
        gone.insert(id);
      }
    }
    results.record(std::to_string(name), next(last[name] = shown, name == 1));
    for (auto [each, expected] : last) {
      std::erase_if(expected, [&](auto id) { return gone.contains(id); });
      ASSERT_EQ(served(std::to_string(each)), expected) << "step " << step;
    }
  }
}

TEST_F(dns_last_results, keep_the_remote_instances_when_a_failover_ends) {
  auto remote = next({9}, true);
  remote.subject = "web in dc2";
  results.record("remote", remote);
  remote.is_failover = true;
  results.record("a", remote);
  results.record("a", next({1}, true));
  EXPECT_EQ(served("remote"), ids{9});
}

TEST_F(dns_last_results, outlast_an_outage_but_not_a_denial_or_their_datacenter) {
  for (const auto code :
       {errc::no_leader, errc::too_many_requests, errc::no_path, errc::forbidden}) {
    results.record("a", next({1}));
    results.record_failure("a", {code, {}}, now += 1h);
    EXPECT_EQ(served("a").empty(), code == errc::forbidden);
    results.record_failure("a", {code, {}}, now += 6min);
    EXPECT_EQ(served("a").empty(), code == errc::forbidden || code == errc::no_path);
  }
}

TEST_F(dns_last_results, drop_the_least_recently_used_at_either_limit) {
  results.record("a", next({1}));
  const auto one = results.bytes();
  for (const bool by_bytes : {false, true}) {
    results = by_bytes ? last_results(100, 2 * one) : last_results(2);
    results.record("a", next({1}));
    results.record("b", next({2}));
    results.record("miss", next({}));
    EXPECT_EQ(served("a"), ids{1});
    results.record("c", next({3}));
    EXPECT_EQ(served("b"), ids{});
    EXPECT_EQ(results.bytes(), 2 * one);
  }
  results.record("huge", next({1, 2, 3, 4, 5, 6, 7, 8, 9}));
  EXPECT_EQ(served("huge"), ids{});
  EXPECT_EQ(results.size(), 2U);
}

}  // namespace
}  // namespace troupe::gateway::dns::stale_cases
