#include "actors/agent/registry/sync_rejections.hpp"

#include <gtest/gtest.h>

#include "tests/actors/agent/registry/state_fixture.hpp"

namespace troupe::actors::sync_rejections_cases {
namespace {

class sync_rejections_test : public tests::local_state_fixture {
 protected:
  void SetUp() override {
    register_service(R"({"Name": "web", "Check": {"CheckID": "ttl", "TTL": "10s"}})");
    step.marks.push_back({.what = sync_item::service, .id = "web"});
  }
  std::vector<condition> report_after_comparison() {
    rejections.report(state, true);
    auto found = process_conditions().current();
    std::erase_if(found, [](const auto& each) { return each.kind.name != "registration"; });
    return found;
  }

  sync_rejections rejections{process_conditions()};
  sync_step step;
};

TEST_F(sync_rejections_test, a_rejection_ends_once_the_catalog_has_the_service) {
  rejections.note_rejection(step, {messages::errc::failed, "no"});
  EXPECT_EQ(report_after_comparison().size(), 1U);
  state.mark_service("web", true);
  EXPECT_TRUE(report_after_comparison().empty());
}

TEST_F(sync_rejections_test, a_denial_is_retried_until_a_write_is_accepted) {
  rejections.note_rejection(step, {messages::errc::forbidden, "denied"});
  state.mark_service("web", true);
  const auto found = report_after_comparison();
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].remedy, "service_token");
  EXPECT_TRUE(state.services_to_sync().contains("web"));
  rejections.note_accepted(step);
  EXPECT_TRUE(report_after_comparison().empty());
}

TEST_F(sync_rejections_test, only_a_check_with_a_result_proves_a_failure) {
  *step.command.mutable_register_()->add_checks() = state.find_check("ttl")->shown;
  EXPECT_EQ(failed_checks_of(state, "n1", step).checks_size(), 0);
  state.update_check("ttl", "critical", "down", t0);
  EXPECT_EQ(failed_checks_of(state, "n1", step).checks_size(), 1);
}

}  // namespace
}  // namespace troupe::actors::sync_rejections_cases
