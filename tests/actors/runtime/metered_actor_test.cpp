#include <algorithm>
#include <cstdint>

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/runtime/actor_state.hpp"
#include "actors/telemetry/metrics.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors {
namespace {

struct metered_sink : actor_state<caf::actor> {
  static constexpr const char* name = "metered_sink";
  using actor_state::actor_state;

  static caf::behavior start() {
    return {[](std::int32_t) {}};
  }
};

caf::actor sink_with_messages(caf::actor_system& system, std::int32_t count) {
  auto sink = spawn_state<metered_sink>({&system});
  for (std::int32_t n = 0; n < count; ++n)
    caf::anon_send(sink, n);
  return sink;
}

template <class Reading>
Reading sink_metric(std::vector<Reading> metrics_reading::*kind) {
  actor_meter::publish_all();
  const auto all = process_metrics().totals().*kind;
  const auto found = std::ranges::find(all, metric_labels{{"actor", metered_sink::name}},
                                       [](const auto& each) { return each.name.labels; });
  return all.at(found - all.begin());
}

TEST(metered_actor, sums_the_queues_of_a_kind_and_times_a_share_of_the_messages) {
  tests::virtual_system world;
  const auto quiet = sink_with_messages(world.system, 3);
  const auto busy = sink_with_messages(world.system, 1000);
  EXPECT_EQ(sink_metric(&metrics_reading::gauges).value, 1003);
  world.run();
  EXPECT_EQ(sink_metric(&metrics_reading::gauges).value, 0);
  EXPECT_EQ(sink_metric(&metrics_reading::counters).sums.sum, 1003);
  EXPECT_EQ(sink_metric(&metrics_reading::samples).sums.count, 3U + 16 + 1000 / 61);

  caf::anon_send_exit(quiet, caf::exit_reason::user_shutdown);
  caf::anon_send(quiet, std::int32_t{1});
  world.run();
  EXPECT_EQ(sink_metric(&metrics_reading::gauges).value, 0) << "nothing waits for an ended actor";
}

}  // namespace
}  // namespace troupe::actors
