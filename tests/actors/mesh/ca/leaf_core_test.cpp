#include "actors/mesh/ca/leaf_core.hpp"

#include <gtest/gtest.h>

#include "actors/rpc/signing_limit.hpp"
#include "messages/limits/ca.hpp"
#include "tests/support/counted_limits.hpp"

namespace troupe::actors::leaves {
namespace {

using namespace std::chrono_literals;
namespace m = troupe::messages;

class leaf_core_test : public testing::Test {
 protected:
  static constexpr auto valid = 60min;

  std::uint64_t ask(const std::string& service, std::uint64_t min_index = 0,
                    nanoseconds wait = 5min) {
    core.ask({.id = ++last_id,
              .service = service,
              .token = token,
              .min_index = min_index,
              .ticket = last_id + 1000,
              .deadline = now + wait},
             now);
    return last_id;
  }
  void sign(const std::string& service, const std::string& root = "a") {
    m::LeafCertificate leaf;
    leaf.set_cert_pem(service + " " + std::to_string(++made));
    leaf.set_valid_before(nanoseconds(valid).count());
    leaf.set_modify_index(7);
    core.on_signed({service, token}, leaf, root,
                   nanoseconds{leaf.valid_before() - leaf.valid_after()}, now);
  }
  // "id: certificate", or why there is none.
  std::vector<std::string> told() {
    std::vector<std::string> all;
    for (const auto& [id, leaf] : core.take_answers())
      all.push_back(std::to_string(id) + ": " + (leaf ? leaf->cert_pem() : leaf.error().detail));
    return all;
  }
  std::vector<std::string> ordered() {
    std::vector<std::string> all;
    for (const auto& order : core.take_orders())
      all.push_back(order.service);
    return all;
  }
  void pass(nanoseconds time) {
    now += time;
    core.on_time(now);
  }
  static m::CaRoots roots(const std::string& former, const std::string& active) {
    m::CaRoots all;
    all.add_roots()->set_id(former);
    all.add_roots()->set_id(active);
    all.mutable_roots(1)->set_active(true);
    return all;
  }

  using texts = std::vector<std::string>;
  leaf_core core{1};
  time_point now{1h};
  std::uint64_t last_id = 0;
  int made = 0;
  std::string token = "t";
};

TEST_F(leaf_core_test, renews_what_the_clock_rejects_ever_more_rarely) {
  ask("web");
  ordered();
  sign("web");
  const auto renewals_in = [&](nanoseconds time, nanoseconds unix_time) {
    int count = 0;
    for (const auto end = now + time; now < end; pass(5s)) {
      for (const auto& service : ordered()) {
        sign(service);
        ++count;
      }
      ask("web");
      core.check_dates(unix_time.count(), now);
    }
    return count;
  };
  EXPECT_EQ(renewals_in(10min, 1s), 0);
  EXPECT_EQ(renewals_in(1h, -2h), 12);
  EXPECT_EQ(renewals_in(11min, 1s), 0);
  EXPECT_EQ(renewals_in(15s, 2h), 2) << "expired, and the backoff starts again";
}

TEST_F(leaf_core_test, many_who_ask_at_once_get_the_one_that_is_made) {
  ask("web");
  ask("web");
  EXPECT_EQ(ordered(), texts{"web"});
  EXPECT_EQ(told(), texts{});
  sign("web");
  EXPECT_EQ(told(), (texts{"1: web 1", "2: web 1"}));
  ask("web");
  EXPECT_EQ(told(), texts{"3: web 1"});
  EXPECT_EQ(ordered(), texts{});
}

TEST_F(leaf_core_test, is_renewed_in_time_for_whoever_still_asks) {
  ask("web");
  ask("idle");
  sign("web");
  sign("idle");
  core.take_orders();
  told();
  ask("web", 7, 3h);
  pass(valid * 2 / 3 - 1s);
  EXPECT_EQ(ordered(), texts{});
  pass(valid / 6 + 1s);
  EXPECT_EQ(ordered(), texts{"web"}) << "nobody asked for the other one since it was made";
  EXPECT_EQ(told(), texts{});
  sign("web");
  EXPECT_EQ(told(), texts{"3: web 3"});
}

TEST_F(leaf_core_test, another_root_makes_all_of_them_anew_at_once) {
  ask("web");
  core.take_orders();
  sign("web", "a");
  told();
  ask("web", 7);
  core.on_roots(roots("a", "b"));
  EXPECT_LE(core.next_deadline(), now);
  pass(0s);
  EXPECT_EQ(ordered(), texts{"web"});
  // Signed by a server that did not know yet.
  sign("web", "a");
  EXPECT_EQ(told(), texts{"2: web 2"});
  ask("web", 8);
  pass(0s);
  EXPECT_EQ(ordered(), texts{"web"});
  sign("web", "b");
  EXPECT_EQ(told(), texts{"3: web 3"});
  EXPECT_GT(core.next_deadline(), now);
}

TEST_F(leaf_core_test, one_that_is_good_goes_on_while_no_server_signs) {
  ask("web");
  core.take_orders();
  sign("web");
  told();
  for (int i = 0; i < 50; ++i) {
    ask("web");
    EXPECT_EQ(told(), texts{std::to_string(last_id) + ": web 1"});
    pass(1min);
    if (!ordered().empty())
      core.on_refused({"web", token}, {m::errc::no_leader, "No cluster leader"}, now);
  }
  pass(valid);
  ask("web");
  EXPECT_EQ(told(), texts{});
  core.on_refused({"web", token}, {m::errc::no_leader, "No cluster leader"}, now);
  EXPECT_EQ(told(), texts{std::to_string(last_id) + ": No cluster leader"});
  EXPECT_TRUE(core.is_empty());
}

TEST_F(leaf_core_test, tokens_do_not_share_a_certificate) {
  ask("web");
  token = "other";
  ask("web");
  EXPECT_EQ(ordered(), (texts{"web", "web"}));
  sign("web");
  EXPECT_EQ(told(), texts{"2: web 1"});
}

TEST_F(leaf_core_test, a_denied_renewal_or_a_revocation_drops_the_certificate) {
  for (const auto* service : {"web", "db"}) {
    ask(service);
    sign(service);
    ask(service, 7);
  }
  told();
  const m::failure denied{m::errc::forbidden, "denied"};
  core.reauthorize([&](const order& which) {
    return which.service == "web" ? m::result<void>(denied) : m::result<void>();
  });
  EXPECT_EQ(told(), texts{"2: denied"});
  core.on_refused({"db", token}, denied, now);
  EXPECT_EQ(told(), texts{"4: denied"});
  EXPECT_TRUE(core.is_empty());
}

TEST_F(leaf_core_test, a_wait_ends_with_what_there_is) {
  ask("web");
  sign("web");
  told();
  ask("web", 7, 10s);
  ask("web", 7, 10s);
  EXPECT_EQ(core.cancel(last_id + 1000), last_id);
  pass(9s);
  EXPECT_EQ(told(), texts{});
  pass(1s);
  EXPECT_EQ(told(), texts{"2: web 1"});
}

TEST_F(leaf_core_test, a_full_cache_evicts_what_nobody_waits_for_or_refuses) {
  tests::counted_limits reached;
  token.assign(m::limits::leaf_cache_bytes_max / 4, 't');  // three fit
  for (const auto* service : {"watched", "old", "recent", "new"}) {
    pass(1s);
    ask(service);
    sign(service);
    if (service == std::string("watched"))
      ask(service, 7);
  }
  told();
  ask("recent", 7);
  ask("new", 7);
  EXPECT_EQ(told(), texts{});
  ask("old");
  EXPECT_EQ(told(), texts{"8: too many services have certificates of this agent"});
  EXPECT_TRUE(reached.has_only("leaf_cache_bytes_max"));
}

TEST_F(leaf_core_test, holds_a_limited_number_of_certificates) {
  for (std::size_t i = 0; i <= leaf_core::services_max; ++i) {
    now += 1ms;
    ask("s" + std::to_string(i));
    ASSERT_EQ(ordered().size(), 1U);
    sign("s" + std::to_string(i));
  }
  ask("s1");
  ask("s0");
  EXPECT_EQ(ordered(), texts{"s0"});
}

TEST_F(leaf_core_test, a_burst_is_queued_ahead_of_renewals_and_a_flood_is_refused) {
  tests::counted_limits reached;
  constexpr auto in_flight = m::limits::leaf_requests_in_flight_max;
  ask("renewed");
  ordered();
  sign("renewed");
  ask("renewed", 7, 3h);
  pass(valid - 1s);
  told();
  for (std::size_t i = 0; i < in_flight; ++i)
    ask("s" + std::to_string(i));
  EXPECT_EQ(ordered().size(), in_flight);
  for (std::size_t i = 0; i < 2 * m::limits::leaf_requests_queued_max; ++i)
    ask("t" + std::to_string(i));
  EXPECT_EQ(ordered(), texts{});
  EXPECT_EQ(told().size(), m::limits::leaf_requests_queued_max);
  sign("s1");
  EXPECT_EQ(ordered(), texts{"t0"});
  EXPECT_TRUE(reached.has_only("leaf_requests_queued_max", m::limits::leaf_requests_queued_max));
}

TEST(signing_limit, spaces_requests_and_refuses_those_that_would_wait_too_long) {
  signing_limit limit;
  const time_point now{1h};
  for (const auto delay : {0ms, 250ms, 500ms})
    EXPECT_EQ(limit.reserve(4, now), delay);
  EXPECT_FALSE(limit.reserve(4, now));
  EXPECT_EQ(limit.reserve(4, now + 1s), 0s);
  EXPECT_EQ(limit.reserve(0, now + 1s), 0s);
  EXPECT_EQ(limit.reserve(1e-300, now + 1s), 0s) << "a new rate starts afresh";
  EXPECT_FALSE(limit.reserve(1e-300, now + 24h));
}

TEST(signing_limit, bounds_what_is_signed_at_once) {
  signing_limit limit;
  EXPECT_TRUE(limit.enter(1));
  EXPECT_FALSE(limit.enter(1));
  limit.leave();
  EXPECT_TRUE(limit.enter(1));
  EXPECT_TRUE(limit.enter(0));
}

TEST_F(leaf_core_test, a_certificate_at_its_end_causes_no_loop_of_renewals) {
  ask("web");
  EXPECT_EQ(ordered().size(), 1U);
  core.on_signed({"web", token}, {}, "a", 0s, now);
  const auto answers = told();
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_NE(answers[0].find("already expired"), std::string::npos);
  ask("web");
  core.on_signed({"web", token}, {}, "a", 3ms, now);
  EXPECT_EQ(core.next_deadline(), now + 1s);
}

}  // namespace
}  // namespace troupe::actors::leaves
