#include "deploy/agent/kubernetes_sync/sync_core.hpp"

#include <gtest/gtest.h>

namespace troupe::agent::kubernetes_sync {
namespace {

TEST(sync_core, a_watched_change_and_a_backlog_take_turns) {
  sync_core core;
  const auto set_ready = [&](const std::string& key, bool is_ready) {
    core.set_slice(key, {key, {{"10.0.0.1", {is_ready, {}, {}}}}});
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
      if (const auto batch = core.next_batch()) {
        order += batch->service.back();
        core.committed(*batch);
      }
    }
  }
  EXPECT_EQ(order, "zazbzc");
}

}  // namespace
}  // namespace troupe::agent::kubernetes_sync
