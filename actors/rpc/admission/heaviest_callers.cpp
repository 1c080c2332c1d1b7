#include "actors/rpc/admission/heaviest_callers.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <mutex>
#include <tuple>
#include <utility>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::admission {

namespace {

constexpr std::size_t measured_callers = 5;
constexpr double microseconds_per_second = 1e6;
constexpr double cores_worth_a_series = 0.01;

using caller_name = std::pair<std::string, std::string>;  // origin and token

struct caller_board {
  std::mutex mutex;
  std::map<const void*, std::vector<caller_load>> by_queue;
  std::map<caller_name, gauge_metric*> gauges;
};

caller_board& board() {
  static caller_board all;
  return all;
}

std::vector<caller_load> published_loads() {
  auto& all = board();
  const std::lock_guard lock(all.mutex);
  std::vector<caller_load> published;
  for (const auto& [queue, loads] : all.by_queue)
    published.insert(published.end(), loads.begin(), loads.end());
  return published;
}

std::string accessor_of(const access_rules& rules, const std::string& secret) {
  if (secret.empty() || !rules || !rules->enabled())
    return {};
  messages::RequestContext context;
  context.set_token(secret);
  const auto who = rules->find(context);
  return who ? (*who)->accessor : "unknown";
}

// A series lives as long as the process, so their number is bounded.
gauge_metric& gauge_of(caller_board& all, caller_name name) {
  constexpr std::size_t named_series = 200;
  if (all.gauges.size() >= named_series && !all.gauges.contains(name))
    name = {"others", ""};
  auto& gauge = all.gauges[name];
  if (gauge == nullptr)
    gauge = &process_metrics().gauge(
        {"admission.caller.load", {{"origin", name.first}, {"accessor", name.second}}},
        "Load of one of the five heaviest callers, estimated from its requests and bytes.");
  return *gauge;
}

}  // namespace

void publish_callers(const void* queue, std::vector<caller_load> heaviest) {
  auto& all = board();
  const std::lock_guard lock(all.mutex);
  if (heaviest.empty())
    all.by_queue.erase(queue);
  else
    all.by_queue[queue] = std::move(heaviest);
}

std::set<std::string> heavy_tokens() {
  auto published = published_loads();
  std::ranges::stable_sort(published, std::greater{}, &caller_load::cost);
  std::set<std::string> secrets;
  for (const auto& each : published) {
    if (secrets.size() == measured_callers ||
        each.cost / microseconds_per_second < cores_worth_a_series)
      break;
    if (!each.token.empty())
      secrets.insert(each.token);
  }
  return secrets;
}

std::vector<caller_load> heaviest_callers(const access_rules& rules) {
  std::map<caller_name, caller_load> sums;
  for (const auto& each : published_loads()) {
    auto& sum = sums[{each.origin, accessor_of(rules, each.token)}];
    for (const auto figure : {&caller_load::cost, &caller_load::reads, &caller_load::writes,
                              &caller_load::bytes, &caller_load::shed})
      sum.*figure += each.*figure;
  }
  std::vector<caller_load> heaviest;
  for (auto& [name, sum] : sums) {
    std::tie(sum.origin, sum.token) = name;
    heaviest.push_back(std::move(sum));
  }
  std::ranges::stable_sort(heaviest, std::greater{}, &caller_load::cost);
  heaviest.resize(std::min(heaviest.size(), listed_callers));
  return heaviest;
}

void measure_heaviest_callers(const access_rules& rules) {
  auto heaviest = heaviest_callers(rules);
  heaviest.resize(std::min(heaviest.size(), measured_callers));
  auto& all = board();
  const std::lock_guard lock(all.mutex);
  std::map<gauge_metric*, double> loads;
  for (const auto& each : heaviest) {
    if (const double cores = each.cost / microseconds_per_second; cores >= cores_worth_a_series)
      loads[&gauge_of(all, {each.origin, each.token})] += cores;
  }
  for (const auto& [name, gauge] : all.gauges)
    gauge->set(loads[gauge]);
}

}  // namespace troupe::actors::admission
