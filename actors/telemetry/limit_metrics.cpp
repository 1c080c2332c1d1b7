#include "actors/telemetry/limit_metrics.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "actors/telemetry/metrics.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors {

namespace {

// By position in limit_names(). Null: not exported.
std::vector<counter_metric*> make_limit_counters(std::initializer_list<std::string_view> only) {
  std::vector<counter_metric*> counters;
  for (const auto name : messages::limit_names()) {
    auto*& counter = counters.emplace_back();
    if (only.size() == 0 || std::ranges::find(only, name) != only.end())
      counter =
          &process_metrics().counter({"limit.reached", {{"limit", std::string(name)}}},
                                     "Times that something was refused or dropped at this limit.");
  }
  return counters;
}

}  // namespace

void export_limit_metrics(std::initializer_list<std::string_view> only) {
  static const auto counters = make_limit_counters(only);
  messages::limit_observer = [](std::size_t position) {
    if (auto* const counter = counters[position])
      counter->add();
  };
}

}  // namespace troupe::actors
