#include "actors/external_check/coordinator_core.hpp"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

namespace troupe::actors::external::coordinator_cases {
namespace {

using namespace std::chrono_literals;

class check_coordination : public testing::Test {
 protected:
  void add_checks(int count) {
    std::vector<m::HealthCheck> rows(static_cast<std::size_t>(count));
    for (auto& row : rows) {
      row.set_node("ext");
      row.set_check_id(std::to_string(count--));
      row.set_service_id("db");
      row.set_status("passing");
      row.set_type(external_check_type);
      row.mutable_definition()->set_tcp("192.0.2.1:80");
      row.mutable_definition()->set_deregister_critical_service_after(1);
    }
    core_.set_node("ext", {rows}, now_);
  }
  // An empty status: it has no results.
  void report(const std::string& name, const std::string& status) {
    m::CheckerReport made;
    made.set_checker(name);
    made.set_sequence(++sequence_);
    made.add_allowed_cidrs("192.0.2.0/24");
    auto& keys = running_[name];
    for (const auto key : keys) {
      made.add_running(key);
      if (status.empty())
        continue;
      auto& result = *made.add_results();
      result.set_key(key);
      result.set_status(unable_.contains(name) ? "critical" : status);
      result.set_not_run(unable_.contains(name));
      result.set_output(unable_.contains(name) ? "outside" : "");
    }
    const auto orders = core_.on_report(made, {"all", [](auto&) { return true; }}, now_);
    for (const auto key : orders.stop())
      keys.erase(key);
    for (const auto& each : orders.start())
      keys.insert(each.first);
  }
  void run(std::chrono::seconds time, const std::vector<std::string>& names,
           const std::string& status = "passing") {
    for (const auto end = now_ + time; now_ < end; now_ += 1s) {
      core_.tick(now_);
      for (const auto& name : names)
        report(name, status);
    }
  }
  int writes() const { return core_.pending_writes(now_).ops_size(); }

  time_point now_{1h};
  coordinator_core core_{now_};
  std::map<std::string, std::set<std::uint64_t>> running_;
  std::uint64_t sequence_ = 0;
  std::set<std::string> unable_;
};

TEST_F(check_coordination, shares_evenly_and_moves_only_the_checks_of_a_failed_checker) {
  add_checks(900);
  run(5s, {"a", "b", "c"});
  const auto before = running_;
  for (const auto& [name, keys] : before)
    EXPECT_NEAR(static_cast<double>(keys.size()), 300, 50) << name;
  run(6s, {"a", "b"});
  EXPECT_EQ(running_["a"].size() + running_["b"].size(), 900U);
  EXPECT_TRUE(std::ranges::includes(running_["a"], before.at("a")));
  EXPECT_EQ(core_.status().running(), 900);
  EXPECT_EQ(writes(), 0);
}

TEST_F(check_coordination, a_new_leader_moves_nothing) {
  add_checks(30);
  run(5s, {"a", "b"});
  const auto before = running_;
  core_ = coordinator_core(now_);
  add_checks(30);
  run(2s, {"a"});
  EXPECT_EQ(running_, before);
  run(3s, {"a", "b"});
  EXPECT_EQ(running_, before);
}

TEST_F(check_coordination, ignores_late_reports_and_results_of_other_checkers) {
  add_checks(30);
  run(5s, {"a", "b"});
  running_["b"] = running_["a"];
  report("b", "critical");
  sequence_ = 0;
  report("a", "critical");
  EXPECT_EQ(writes(), 0);
}

TEST_F(check_coordination, fails_a_check_whose_checker_gives_no_result) {
  add_checks(1);
  run(50s, {"a"}, "");
  EXPECT_EQ(writes(), 0);
  run(10s, {"a"}, "");
  ASSERT_EQ(writes(), 1);
  EXPECT_EQ(core_.pending_writes(now_).ops(0).check().check().status(), "critical");
}

TEST_F(check_coordination, deregisters_only_what_a_checker_has_seen_failing) {
  add_checks(1);
  run(30s, {"a"}, "critical");
  run(300s, {});
  EXPECT_EQ(writes(), 1);
  run(59s, {"a"}, "critical");
  EXPECT_EQ(writes(), 1);
  run(3s, {"a"}, "critical");
  ASSERT_EQ(writes(), 2);
  EXPECT_EQ(core_.pending_writes(now_).ops(1).service().verb(), "delete");
}

TEST_F(check_coordination, leaves_checks_beyond_the_limit_for_another_checker) {
  add_checks(20'001);
  run(4s, {"a"});
  EXPECT_EQ(core_.status().unassigned(), 1);
  report("b", "");
  EXPECT_EQ(core_.status().unassigned(), 0);
}

TEST_F(check_coordination, moves_a_check_that_was_not_run_and_never_deregisters_for_it) {
  add_checks(8);
  unable_ = {"a"};
  run(120s, {"a", "b"});
  EXPECT_EQ(running_["b"].size(), 8U);
  EXPECT_EQ(writes(), 0);

  unable_.insert("b");
  run(20s, {"a", "b"});
  for (int second = 0; second < 200; ++second) {
    run(1s, {"a", "b"});
    ASSERT_EQ(core_.status().unassigned(), 8);
    ASSERT_EQ(writes(), 8);
    ASSERT_EQ(core_.pending_writes(now_).ops(0).check().check().output(),
              "No agent runs this check: outside");
  }
  unable_.erase("a");
  run(15s, {"a", "b"});
  EXPECT_EQ(core_.status().running(), 8);
}

TEST_F(check_coordination, a_conflict_holds_back_only_its_row_and_the_removal_of_its_instance) {
  add_checks(3);
  run(70s, {"a"}, "critical");
  const auto batch = core_.pending_writes(now_);
  ASSERT_EQ(batch.ops_size(), 6);
  google::protobuf::RepeatedPtrField<m::TxnError> errors;
  errors.Add()->set_op_index(1);
  const auto rest = without_failed(batch, errors);
  ASSERT_EQ(rest.ops_size(), 2);
  EXPECT_EQ(rest.ops(1).check().check().check_id(), batch.ops(2).check().check().check_id());
}

}  // namespace
}  // namespace troupe::actors::external::coordinator_cases
