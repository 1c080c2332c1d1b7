// The log lines and metrics of problems.
#pragma once

#include <map>

#include "actors/problems/kinds.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::problems {

// Sets a gauge for each kind and severity. A series that was set once stays, at 0.
class problem_gauges {
 public:
  using series_of = gauge_metric& (*)(metric_labels);

  // The series of `first_kind` exists from the start, so that the metric is never absent.
  problem_gauges(series_of series, std::string first_kind)
      : series_(series), counts_{{{std::move(first_kind), std::string(critical)}, 0}} {}
  void set(const problem_set& all);

 private:
  series_of series_;
  std::map<std::pair<std::string, std::string>, int> counts_;
};

gauge_metric& listed_problems(metric_labels labels);
gauge_metric& own_conditions(metric_labels labels);

// Logs each problem that has begun, changed its severity, or ended.
void log_changes(const problem_set& before, const problem_set& now);

}  // namespace troupe::actors::problems
