#include "actors/cluster/leader/member_reconciler.hpp"

#include <map>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/storage/replica.hpp"

namespace troupe::actors::member_reconciler_cases {
namespace {

using namespace std::chrono_literals;
namespace m = messages;
using health_by_node = std::map<std::string, std::string>;

m::Node leader_node() {
  m::Node self;
  self.set_node("leader");
  self.set_datacenter("dc1");
  return self;
}

std::string node_id(unsigned number) {
  return fmt::format("{:08}-0000-0000-0000-000000000000", number);
}

// A reconciler whose commands reach a real catalog.
struct leader {
  void hear(m::MemberEvent::Kind kind, const std::string& name, const std::string& id = "") {
    m::MemberEvent event;
    event.set_kind(kind);
    auto& member = *event.add_members();
    member.set_name(name);
    member.set_addr("10.0.0.1");
    member.set_status(kind == m::MemberEvent::JOINED   ? m::Member::ALIVE
                      : kind == m::MemberEvent::FAILED ? m::Member::FAILED
                                                       : m::Member::LEFT);
    member.mutable_tags()->insert({{"role", "node"}, {"id", id}});
    core.take(event, now);
  }

  m::HealthChecks serf_health() const {
    m::HealthChecks checks;
    storage::read_checks_with_id(stored.read(), "serfHealth", checks);
    return checks;
  }

  health_by_node health() const {
    health_by_node found;
    const auto all = serf_health();
    for (const auto& check : all.checks())
      found[check.node()] = check.status();
    return found;
  }

  void commit(const member_update& update) {
    bool succeeded = true;
    for (const auto& step : update.steps)
      succeeded = succeeded && stored.run(step).result.error().empty();
    core.on_outcome(update.name, succeeded);
  }

  std::vector<member_update> next() { return core.next(stored.read(), now); }

  void settle() {
    while (core.next_due() <= now) {
      for (const auto& update : next())
        commit(update);
    }
  }

  void run_round() {
    core.begin_round(serf_health());
    settle();
  }

  void add_node(const std::string& name, const std::string& check) {
    m::Command command;
    auto& request = *command.mutable_register_();
    request.set_node(name);
    request.set_address("10.0.0.1");
    request.mutable_check()->set_node(name);
    request.mutable_check()->set_check_id(check);
    request.mutable_check()->set_status("passing");
    ASSERT_EQ(stored.run(command).result.error(), "");
  }

  tests::temporary_directory folder;
  storage::tests::replica stored{folder.path()};
  member_reconciler::time_point now;
  member_reconciler core{{}, leader_node(), now};
};

TEST(member_reconciler, nothing_is_proposed_before_the_first_round_or_after_a_stop) {
  leader one;
  one.hear(m::MemberEvent::JOINED, "a");
  EXPECT_TRUE(one.next().empty());
  one.run_round();
  EXPECT_EQ(one.health(), (health_by_node{{"a", "passing"}}));
  one.core.stop();
  one.hear(m::MemberEvent::FAILED, "a");
  EXPECT_TRUE(one.next().empty());
  one.run_round();
  EXPECT_EQ(one.health(), (health_by_node{{"a", "critical"}}));
}

void hear_tags(leader& one, const std::string& name,
               const std::map<std::string, std::string>& tags) {
  m::MemberEvent event;
  event.set_kind(m::MemberEvent::JOINED);
  auto& member = *event.add_members();
  member.set_name(name);
  member.set_addr("10.0.0.1");
  member.set_status(m::Member::ALIVE);
  member.mutable_tags()->insert(tags.begin(), tags.end());
  one.core.take(event, one.now);
}

bool is_marked_rejected(const leader& one) {
  m::HealthChecks checks;
  storage::read_checks_with_id(one.stored.read(), std::string(m::rejection_check_id), checks);
  return !checks.checks().empty();
}

TEST(member_reconciler, a_consul_client_is_not_healthy_after_any_step_until_it_is_served) {
  const auto verdicts = std::make_shared<latest<m::consul_verdicts>>();
  reconcile_options options;
  options.consul_verdicts = verdicts;
  leader one;
  one.core = {options, leader_node(), one.now};
  one.run_round();
  hear_tags(one, "a", {{"role", "node"}, {"build", "1.14.11:abc"}});
  const auto updates = one.next();
  ASSERT_EQ(updates.size(), 1U);
  ASSERT_EQ(updates[0].steps.size(), 1U);
  one.commit(updates[0]);
  EXPECT_EQ(one.health(), (health_by_node{{"a", "passing"}}));
  EXPECT_TRUE(is_marked_rejected(one));

  hear_tags(one, "s", {{"role", "consul"}, {m::serves_consul_tag, "1"}});
  one.run_round();
  EXPECT_TRUE(is_marked_rejected(one));
  for (const std::string why : {"", "revoked", ""}) {
    verdicts->store(std::make_shared<m::consul_verdicts>(m::consul_verdicts{{"a", why}}));
    one.run_round();
    EXPECT_EQ(is_marked_rejected(one), !why.empty());
  }
  hear_tags(one, "s", {{"role", "consul"}});
  one.settle();
  EXPECT_TRUE(is_marked_rejected(one));
  hear_tags(one, "a", {{"role", "node"}, {"build", "1.22.7:"}});
  one.settle();
  EXPECT_FALSE(is_marked_rejected(one));
}

TEST(member_reconciler, a_consul_client_that_returns_is_not_healthy_before_it_is_served) {
  for (const bool is_connected : {false, true}) {
    const auto verdicts = std::make_shared<latest<m::consul_verdicts>>();
    reconcile_options options;
    options.consul_verdicts = verdicts;
    leader one;
    one.core = {options, leader_node(), one.now};
    hear_tags(one, "s", {{"role", "consul"}, {m::serves_consul_tag, "1"}});
    hear_tags(one, "a", {{"role", "node"}, {"build", "1.14.11:abc"}});
    one.run_round();
    EXPECT_FALSE(is_marked_rejected(one));
    one.hear(m::MemberEvent::FAILED, "a");
    one.settle();
    ASSERT_EQ(one.health().at("a"), "critical");
    if (is_connected)
      verdicts->store(std::make_shared<m::consul_verdicts>(m::consul_verdicts{{"a", ""}}));
    hear_tags(one, "a", {{"role", "node"}, {"build", "1.14.11:abc"}});
    one.run_round();
    EXPECT_EQ(one.health().at("a"), "passing");
    EXPECT_EQ(is_marked_rejected(one), !is_connected);
  }
}

TEST(member_reconciler, a_drill_marks_no_consul_client) {
  reconcile_options options;
  options.keeps_saved_health = true;
  leader one;
  one.core = {options, leader_node(), one.now};
  hear_tags(one, "a", {{"role", "node"}, {"build", "1.14.11:abc"}});
  one.run_round();
  EXPECT_FALSE(is_marked_rejected(one));
}

TEST(member_reconciler, an_event_reconciles_only_its_member_and_the_round_finds_the_rest) {
  leader one;
  one.hear(m::MemberEvent::JOINED, "a");
  one.run_round();
  m::Command removal;
  removal.mutable_deregister()->set_node("a");
  one.stored.run(removal);
  one.hear(m::MemberEvent::JOINED, "b");
  one.settle();
  EXPECT_EQ(one.health(), (health_by_node{{"b", "passing"}}));
  one.run_round();
  EXPECT_EQ(one.health(), (health_by_node{{"a", "passing"}, {"b", "passing"}}));
}

TEST(member_reconciler, an_event_goes_ahead_of_a_long_round) {
  leader one;
  for (int i = 0; i < 1000; ++i)
    one.hear(m::MemberEvent::JOINED, "n" + std::to_string(i));
  one.core.begin_round({});
  const auto first = one.next();
  ASSERT_EQ(first.size(), member_reconciler::updates_in_flight_max);
  one.hear(m::MemberEvent::JOINED, "new");
  EXPECT_EQ(one.core.next_due(), member_reconciler::time_point::max()) << "no busy wait";
  one.commit(first[0]);
  const auto second = one.next();
  ASSERT_EQ(second.size(), 1U);
  EXPECT_EQ(second[0].name, "new");
}

TEST(member_reconciler, a_round_without_differences_is_read_in_slices) {
  leader one;
  for (std::size_t i = 0; i < member_reconciler::reads_per_call_max + 10; ++i)
    one.hear(m::MemberEvent::LEFT, "n" + std::to_string(i));
  one.core.begin_round({});
  EXPECT_TRUE(one.next().empty());
  EXPECT_LE(one.core.next_due(), one.now);
  EXPECT_TRUE(one.next().empty());
  EXPECT_EQ(one.core.next_due(), member_reconciler::time_point::max());
}

TEST(member_reconciler, only_nodes_with_serf_health_that_the_pool_does_not_list_are_forgotten) {
  leader one;
  for (const char* name : {"listed", "reaped", "silent"})
    one.add_node(name, "serfHealth");
  one.add_node("external", "web");
  one.hear(m::MemberEvent::JOINED, "listed");
  one.hear(m::MemberEvent::REAPED, "reaped");
  one.hear(m::MemberEvent::REAPED, "external");
  one.run_round();
  EXPECT_EQ(one.health(), (health_by_node{{"listed", "passing"}, {"silent", "passing"}}));
  one.now = one.core.next_round(one.now);
  one.hear(m::MemberEvent::REAPED, "external");
  one.run_round();
  EXPECT_EQ(one.health(), (health_by_node{{"listed", "passing"}, {"silent", "critical"}}));
  EXPECT_EQ(storage::read_node(one.stored.read(), "external").node(), "external");
}

TEST(member_reconciler, a_renamed_node_is_reconciled_when_its_former_name_fails) {
  leader one;
  one.hear(m::MemberEvent::JOINED, "old", node_id(1));
  one.run_round();
  one.hear(m::MemberEvent::JOINED, "new", node_id(1));
  one.settle();
  EXPECT_EQ(one.health(), (health_by_node{{"old", "passing"}}));
  one.hear(m::MemberEvent::FAILED, "old", node_id(1));
  one.settle();
  EXPECT_EQ(one.health(), (health_by_node{{"new", "passing"}}));
}

TEST(member_reconciler, a_replacement_that_dies_before_it_is_reconciled_fails_its_name) {
  leader one;
  one.hear(m::MemberEvent::JOINED, "web", node_id(1));
  one.run_round();
  one.hear(m::MemberEvent::FAILED, "web", node_id(1));
  one.hear(m::MemberEvent::JOINED, "web", node_id(2));
  one.hear(m::MemberEvent::FAILED, "web", node_id(2));
  one.settle();
  EXPECT_EQ(one.health(), (health_by_node{{"web", "critical"}}));
  EXPECT_FALSE(one.core.has_failures());
}

// Events, and updates that commit late, out of order or not at all. Returns each node's last event.
std::map<std::string, m::MemberEvent::Kind> churn(leader& one, std::mt19937& random) {
  constexpr std::array kinds{m::MemberEvent::JOINED, m::MemberEvent::FAILED, m::MemberEvent::LEFT,
                             m::MemberEvent::JOINED, m::MemberEvent::REAPED};
  std::map<std::string, m::MemberEvent::Kind> last;
  std::vector<member_update> in_flight;
  for (int step = 0; step < 120; ++step) {
    const auto number = static_cast<unsigned>(random() % 6);
    const auto name = "n" + std::to_string(number);
    last[name] = kinds.at(random() % kinds.size());
    // A host may return with an empty disk.
    one.hear(last[name], name, node_id(number * 2 + static_cast<unsigned>(random() % 2)));
    one.now += std::chrono::milliseconds{random() % 1000};
    std::ranges::move(one.next(), std::back_inserter(in_flight));
    std::shuffle(in_flight.begin(), in_flight.end(), random);
    for (; !in_flight.empty() && random() % 2 == 0; in_flight.pop_back()) {
      if (random() % 4 == 0)
        one.core.on_outcome(in_flight.back().name, false);
      else
        one.commit(in_flight.back());
    }
  }
  for (const auto& update : in_flight)
    one.commit(update);
  return last;
}

TEST(member_reconciler, events_and_retries_alone_leave_nothing_for_a_round) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    leader one;
    one.run_round();
    const auto last = churn(one, random);
    one.now += 5s;
    one.core.retry_failures();
    one.settle();
    EXPECT_FALSE(one.core.has_failures());
    auto health = one.health();
    for (const auto& [name, kind] : last) {
      EXPECT_EQ(health[name] == "passing", kind == m::MemberEvent::JOINED) << name;
      EXPECT_TRUE(health[name] != "critical" || kind == m::MemberEvent::FAILED) << name;
    }
    const auto index = one.stored.index();
    one.run_round();
    EXPECT_EQ(one.stored.index(), index);
  }
}

}  // namespace
}  // namespace troupe::actors::member_reconciler_cases
