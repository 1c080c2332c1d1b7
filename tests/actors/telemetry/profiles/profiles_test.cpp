#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "actors/telemetry/profiles/cpu_profile.hpp"
#include "actors/telemetry/profiles/thread_trace.hpp"

namespace troupe::actors::profiles {
namespace {

TEST(cpu_profile, is_taken_one_at_a_time) {
  take_over_profiling_signal();
  auto first = cpu_profile::begin();
  ASSERT_TRUE(first);
  EXPECT_FALSE(cpu_profile::begin());
  first.reset();
  EXPECT_TRUE(cpu_profile::begin());
}

TEST(thread_trace, tells_what_ran_between_two_looks) {
  using namespace std::chrono_literals;
  thread_trace trace;
  trace.look(1ms);
  EXPECT_EQ(trace.text().find("\"ran\""), std::string::npos);
  for (auto now = 2ms; trace.text().find("\"ran\"") == std::string::npos; now += 1ms)
    trace.look(now);  // which takes its time
  EXPECT_NE(trace.text().find(R"("ph":"X","pid":1,"tid":)"), std::string::npos);
}

}  // namespace
}  // namespace troupe::actors::profiles
