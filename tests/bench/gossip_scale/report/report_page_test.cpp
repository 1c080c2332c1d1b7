#include "bench/gossip_scale/report/report_page.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace troupe::gossip_scale::report_page_cases {

using testing::HasSubstr;
using testing::Not;

report_options some_pool() {
  report_options options;
  options.members = 1000;
  options.loss = 0.07;
  return options;
}

// Detector i needs i + 1 seconds for each crash that it detects.
std::vector<compared_detector> measured(std::size_t crashes, std::size_t detected) {
  auto detectors = compared_detectors();
  double seconds = 0;
  for (auto& each : detectors) {
    each.crashes.discovery.faults = crashes;
    each.crashes.discovery.exclusion_s.assign(detected, ++seconds);
    for (auto* sum : {&each.loss_only, &each.slow_members}) {
      sum->virtual_s = 600;
      sum->discovery.healthy_node_s = 600'000;
    }
  }
  return detectors;
}

TEST(report_page, begins_with_the_answer) {
  const auto answer = report_answer(some_pool(), measured(6, 6));
  EXPECT_EQ(answer,
            "In a simulated pool of 1,000 members with 7 % packet loss, a dead host leaves "
            "discovery after 5.0 s with troupe's exclusion, 4.0 s with its gossip only, and 1.0 s "
            "with Consul's defaults (median of 6 crashes).");
  EXPECT_THAT(report_page(some_pool(), measured(6, 6)), HasSubstr("</h1>\n<p>" + answer));
}

TEST(report_page, gives_no_median_of_too_few_crashes) {
  auto detectors = measured(5, 5);
  detectors.front().crashes.discovery.exclusion_s.back() = 9;
  const auto page = report_page(some_pool(), detectors);
  EXPECT_THAT(page, HasSubstr("9.0 s with Consul's defaults (slowest of only 5 crashes)"));
  EXPECT_THAT(page, HasSubstr("too few samples"));
  EXPECT_THAT(page, Not(HasSubstr("median of")));
}

TEST(report_page, counts_a_missed_crash_as_the_slowest) {
  const auto page = report_page(some_pool(), measured(10, 4));
  EXPECT_THAT(page, HasSubstr("over 2m0s with Consul's defaults"));
  EXPECT_THAT(page, HasSubstr("<td>4 of 10</td>"));
}

TEST(report_page, bounds_the_rate_of_false_failures_by_the_time_in_which_they_could_occur) {
  auto detectors = measured(6, 6);
  // 1,000 members for 600 s, less 3 s of quiet, 1 s for a probe and a suspicion timeout of 12 s.
  EXPECT_THAT(report_page(some_pool(), detectors),
              HasSubstr("<td>0<small>in 162 member-hours</small>\n</td><td>up to 18</td>"));
  detectors.front().loss_only.discovery.false_failures = 10;
  EXPECT_THAT(report_page(some_pool(), detectors),
              HasSubstr("<td>10<small>in 162 member-hours</small>\n</td><td>up to 105</td>"));
}

TEST(report_page, escapes_text_in_tables_and_plots) {
  auto detectors = measured(6, 6);
  detectors[1].name = "<b>&";
  const auto page = report_page(some_pool(), detectors);
  EXPECT_THAT(page, HasSubstr("<th>&lt;b&gt;&amp;</th>"));
  EXPECT_THAT(page, Not(HasSubstr("<b>")));
}

}  // namespace troupe::gossip_scale::report_page_cases
