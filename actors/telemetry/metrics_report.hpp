// What was counted, as operators read it: under whole names, in go-metrics' shape or in
// Prometheus' text format. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "actors/telemetry/metrics.hpp"
#include "messages/agent/metrics.pb.h"

namespace troupe::actors {

// The configuration's `telemetry`.
struct metrics_naming {
  std::string prefix = "consul";
  std::string host = {};  // stands in the names of gauges, behind the prefix; empty: nothing does
  // Whole names begin with these; the longest that fits decides, and where none does the default.
  bool shows_others = true;
  std::vector<std::string> shown = {};
  std::vector<std::string> hidden = {};
};

// With blanks as go-metrics writes them.
std::string whole_name(const std::string& path, const metrics_naming& naming, bool is_gauge);

bool is_shown(std::string_view whole_name, const metrics_naming& naming);

// Of an interval of limits::metrics_interval. What is not known is not in it.
messages::AgentMetrics to_report(const metrics_reading& interval, const metrics_naming& naming);

// The same for a log, a line each: "[time][G] 'name': 3.000". Values of labels end the name.
std::vector<std::string> to_lines(const messages::AgentMetrics& report);

// Of totals. Text format version 0.0.4: every series once, those of one name together.
std::string to_prometheus(const metrics_reading& totals, const metrics_naming& naming);

}  // namespace troupe::actors
