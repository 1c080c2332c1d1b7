#include "deploy/agent/kubernetes_sync/sync_core.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace troupe::agent::kubernetes_sync {
namespace {

TEST(sync_core, a_watched_change_and_a_backlog_take_turns) {
  sync_core core;
  const auto set_ready = [&](const std::string& key, bool is_ready) {
    core.set_slice(
        key,
        {key,
         {{"10.0.0.1", {is_ready ? endpoint_condition::ready : endpoint_condition::not_ready}}}});
  };
  for (const auto* key : {"n:a", "n:b", "n:c", "n:d", "n:z"}) {
    core.set_service(key, service_template());
    set_ready(key, true);
  }
  core.set_catalog({});
  std::string order;
  for (const bool is_ready : {false, true, false}) {
    set_ready("n:z", is_ready);
    for (int turn = 0; turn < 2; ++turn) {
      if (const auto batch = core.next_batch({})) {
        order += batch->service.back();
        core.committed(*batch);
      }
    }
  }
  EXPECT_EQ(order, "zazbzc");
}

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class synced_service : public testing::Test {
 protected:
  synced_service() {
    use_port("http");
    core_.set_catalog({});
  }

  void use_port(const std::string& name, bool prefers_ipv6 = false) {
    core_.set_service("n:web", service_template{{}, name, prefers_ipv6, {}});
  }
  // Each pod has a slice for each address.
  void set_pod(const std::string& pod, const std::string& address,
               std::map<std::string, std::int32_t> ports = {{"http", 80}},
               endpoint_condition condition = endpoint_condition::ready) {
    core_.set_slice("n:" + address, {"n:web", {{address, {condition, std::move(ports), pod}}}});
  }
  std::vector<std::string> writes_at(std::chrono::seconds time) {
    std::vector<std::string> all;
    while (const auto batch = core_.next_batch(sync_core::time_point(time))) {
      for (const auto& each : batch->written)
        all.push_back(each.service.address() + " " + std::to_string(each.service.port()));
      for (const auto& each : batch->removed)
        all.push_back("-" + each.service.address());
      core_.committed(*batch);
    }
    return all;
  }

  sync_core core_;
};

TEST_F(synced_service, keeps_its_port_whichever_object_changes_first) {
  set_pod("a", "10.0.0.1");
  EXPECT_THAT(writes_at(0s), ElementsAre("10.0.0.1 80"));
  use_port("web");
  for (const auto time : {1s, 100s, 1000s})
    EXPECT_THAT(writes_at(time), IsEmpty());
  set_pod("a", "10.0.0.1", {{"web", 81}});
  EXPECT_THAT(writes_at(1001s), ElementsAre("10.0.0.1 81"));
  set_pod("a", "10.0.0.1", {{"http", 82}});
  EXPECT_THAT(writes_at(2000s), IsEmpty());
  use_port("http");
  EXPECT_THAT(writes_at(2001s), ElementsAre("10.0.0.1 82"));
}

TEST_F(synced_service, loses_a_pod_without_its_port_after_the_grace) {
  set_pod("a", "10.0.0.1");
  set_pod("b", "10.0.0.2");
  writes_at(0s);
  use_port("web");
  set_pod("a", "10.0.0.1", {{"web", 81}});
  EXPECT_THAT(writes_at(10s), ElementsAre("10.0.0.1 81"));
  EXPECT_THAT(writes_at(9s + port_change_grace), IsEmpty());
  EXPECT_THAT(writes_at(10s + port_change_grace), ElementsAre("-10.0.0.2"));
}

TEST_F(synced_service, keeps_its_ready_pods_until_one_with_the_new_port_is_ready) {
  set_pod("a", "10.0.0.1");
  writes_at(0s);
  use_port("web");
  set_pod("b", "10.0.0.2", {{"web", 81}}, endpoint_condition::not_ready);
  EXPECT_THAT(writes_at(10s), ElementsAre("10.0.0.2 81"));
  EXPECT_THAT(writes_at(1000s), IsEmpty());
  set_pod("b", "10.0.0.2", {{"web", 81}});
  EXPECT_THAT(writes_at(1000s + port_change_grace), ElementsAre("10.0.0.2 81", "-10.0.0.1"));
}

TEST_F(synced_service, is_outdated_only_while_a_stored_instance_is_wrong) {
  const auto is_outdated_after_refusals = [&] {
    while (const auto batch = core_.next_batch({}))
      core_.refused(*batch);
    return core_.has_outdated_instances();
  };
  set_pod("a", "10.0.0.1");
  writes_at(0s);
  set_pod("b", "10.0.0.2");
  EXPECT_FALSE(is_outdated_after_refusals());
  set_pod("a", "10.0.0.1", {{"http", 80}}, endpoint_condition::not_ready);
  EXPECT_TRUE(is_outdated_after_refusals());
  set_pod("a", "10.0.0.1");
  EXPECT_FALSE(is_outdated_after_refusals());
  core_.set_service("n:web", std::nullopt);
  EXPECT_TRUE(is_outdated_after_refusals());
  core_.set_catalog({});
  EXPECT_FALSE(is_outdated_after_refusals());
}

TEST_F(synced_service, counts_a_dual_stack_pod_once) {
  set_pod("a", "fd00::1");
  EXPECT_THAT(writes_at(0s), ElementsAre("fd00::1 80"));
  set_pod("a", "10.0.0.1");
  EXPECT_THAT(writes_at(0s), ElementsAre("10.0.0.1 80", "-fd00::1"));
  use_port("http", true);
  EXPECT_THAT(writes_at(0s), ElementsAre("fd00::1 80", "-10.0.0.1"));
  set_pod("a", "fd00::1", {{"http", 80}}, endpoint_condition::terminating);
  EXPECT_THAT(writes_at(0s), ElementsAre("-fd00::1"));
}

TEST_F(synced_service, has_only_its_external_name_even_while_it_is_invalid) {
  set_pod("a", "10.0.0.1");
  writes_at(0s);
  core_.set_external_name("n:web", {"n:web", {{"db", {endpoint_condition::ready, {{"http", 5}}}}}});
  use_port("http");
  EXPECT_THAT(writes_at(0s), ElementsAre("db 5", "-10.0.0.1"));
  core_.set_invalid_service("n:web");
  EXPECT_THAT(writes_at(0s), IsEmpty());
}

}  // namespace
}  // namespace troupe::agent::kubernetes_sync
