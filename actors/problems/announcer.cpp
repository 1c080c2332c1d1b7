#include "actors/problems/announcer.hpp"

#include "actors/telemetry/log.hpp"

namespace troupe::actors::problems {

void problem_gauges::set(const problem_set& all) {
  for (auto& [labels, count] : counts_)
    count = 0;
  for (const auto& each : all)
    ++counts_[{each.kind(), each.severity()}];
  for (const auto& [labels, count] : counts_)
    series_({{"kind", labels.first}, {"severity", labels.second}}).set(count);
}

gauge_metric& listed_problems(metric_labels labels) {
  return process_metrics().gauge({"problems", std::move(labels)},
                                 "Entries of the problem list, on each server.");
}

gauge_metric& own_conditions(metric_labels labels) {
  return process_metrics().gauge({"conditions", std::move(labels)},
                                 "Problems that this agent has found in itself.");
}

void log_changes(const problem_set& before, const problem_set& now) {
  std::map<std::string_view, const m::Problem*> ended;
  for (const auto& each : before)
    ended[each.id()] = &each;
  for (const auto& each : now) {
    if (const auto known = ended.extract(each.id());
        !known || known.mapped()->severity() != each.severity())
      log::warn("agent: {}: {}. {}{}{}", each.kind(), each.title(), each.detail(),
                each.detail().empty() ? "" : ". ", next_step_of(*find_kind(each.kind()), each));
  }
  for (const auto& [id, each] : ended)
    log::info("agent: {} is resolved: {}", each->kind(), each->title());
}

}  // namespace troupe::actors::problems
