#include "actors/runtime/watchdog/stall_core.hpp"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

// One letter for each check. In: responsive (+), silent (-), silent after the process was stopped
// (z). Out: probe, stall, recovery.
std::string stall_actions(stall_core& core, std::string_view checks) {
  stall_core::time_point now;
  std::string actions;
  for (const char check : checks) {
    now += check == 'z' ? std::chrono::hours(1) : stall_core::check_interval;
    actions += ".psr"[static_cast<int>(core.check(check == '+', now))];
  }
  return actions;
}

TEST(stall_core, probes_only_a_silent_thread) {
  stall_core core;
  EXPECT_EQ(stall_actions(core, "+++-+---+"), "...p.p...");
}

TEST(stall_core, reports_each_stall_and_recovery_once) {
  stall_core core;
  EXPECT_EQ(stall_actions(core, "-------++-----+"), "p..s...r.p..s.r");
  EXPECT_EQ(core.blocked_for(), std::chrono::seconds(4));
}

TEST(stall_core, leaves_out_the_time_that_the_process_was_stopped) {
  stall_core core;
  EXPECT_EQ(stall_actions(core, "---z+-zzzz+--z--"), "p....p.....p...s");
  EXPECT_EQ(core.blocked_for(), stall_core::threshold);
}

}  // namespace
}  // namespace troupe::actors
