#include "messages/problems/failure_patterns.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/locality.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::messages {

namespace {

using namespace std::chrono_literals;

constexpr double false_pattern_rate_max = 0.01;
constexpr std::size_t attribute_patterns_max = 3;
constexpr std::size_t same_output_instances_min = 3;
constexpr std::size_t shown_output_bytes_max = 160;
// How long before the failures a change may lie, if its key names the service and if it does not.
constexpr std::chrono::nanoseconds related_change_window = 5min;
constexpr std::chrono::nanoseconds other_change_window = 1min;
// An unrelated change is evidence only where changes are rare.
constexpr std::chrono::nanoseconds quiet_before_other_change = 30min;

using attribute = std::pair<std::string_view, std::string>;  // kind and value

struct observed_instance {
  const CheckServiceNode* row;
  std::vector<const HealthCheck*> critical = {};  // with its sidecars'
  std::set<attribute> attributes = {};
};
using instance_group = std::vector<const observed_instance*>;

bool is_most(std::size_t part, std::size_t all) {
  return 3 * part >= 2 * all;
}

std::set<attribute> attributes_of(const CheckServiceNode& row) {
  std::set<attribute> found{{"node", row.node().node()}};
  for (const auto& tag : row.service().tags())
    found.emplace("tag", tag);
  for (const auto& [key, value] : row.service().meta())
    found.emplace("meta", fmt::format("{}={}", key, value));
  for (const auto& [key, value] : row.node().meta())
    found.emplace("node-meta", fmt::format("{}={}", key, value));
  const auto& own = row.service().locality();
  if (const auto& zone = (is_located(own) ? own : row.node().locality()).zone(); !zone.empty())
    found.emplace("zone", zone);
  return found;
}

// By node and service ID.
using instance_map = std::map<std::pair<std::string, std::string>, observed_instance>;

instance_map instances_in(const FailureEvidence& evidence) {
  instance_map all;
  for (const auto& row : evidence.instances().instances()) {
    observed_instance one{.row = &row, .attributes = attributes_of(row)};
    for (const auto& check : row.checks()) {
      if (check.status() == "critical")
        one.critical.push_back(&check);
    }
    all.emplace(std::pair(folded(row.node().node()), folded(row.service().id())), std::move(one));
  }
  for (const auto& row : evidence.proxies().instances()) {
    const auto served = all.find(
        {folded(row.node().node()), folded(row.service().proxy().destination_service_id())});
    for (const auto& check : row.checks()) {
      if (served != all.end() && check.status() == "critical" && !check.service_id().empty())
        served->second.critical.push_back(&check);
    }
  }
  return all;
}

double log_binomial(double n, double k) {
  int sign = 0;  // std::lgamma() writes it to a global
  return ::lgamma_r(n + 1, &sign) - ::lgamma_r(k + 1, &sign) - ::lgamma_r(n - k + 1, &sign);
}

struct attribute_count {
  std::size_t failing = 0;
  std::size_t healthy = 0;
  bool operator==(const attribute_count&) const = default;
};

// Fisher's exact test: the logarithm of the chance that at least as many of the holders fail.
double log_chance(attribute_count holders, attribute_count all) {
  const auto held = holders.failing + holders.healthy;
  const auto term = [&](std::size_t failing) {
    return log_binomial(static_cast<double>(all.failing), static_cast<double>(failing)) +
           log_binomial(static_cast<double>(all.healthy), static_cast<double>(held - failing));
  };
  const double first = term(holders.failing);
  double sum = 0;
  for (auto failing = holders.failing; failing <= std::min(held, all.failing); ++failing)
    sum += std::exp(term(failing) - first);
  return first + std::log(sum) -
         log_binomial(static_cast<double>(all.failing + all.healthy), static_cast<double>(held));
}

using attribute_counts = std::map<attribute, attribute_count>;

attribute_counts count_attributes(const instance_group& failing, const instance_group& healthy) {
  attribute_counts counts;
  for (const auto* one : failing) {
    for (const auto& each : one->attributes)
      ++counts[each].failing;
  }
  for (const auto* one : healthy) {
    for (const auto& each : one->attributes)
      ++counts[each].healthy;
  }
  return counts;
}

// Among many attributes one fits by chance, so the rate is divided by their number. Those that
// could not pass with any failures do not count (Tarone's correction), which helps small services.
double log_chance_limit(const attribute_counts& counts, attribute_count all) {
  std::vector<double> best_cases;
  for (const auto& [held, count] : counts) {
    const auto holders = count.failing + count.healthy;
    const auto failing = std::min(holders, all.failing);
    if (failing > 1)
      best_cases.push_back(log_chance({failing, holders - failing}, all));
  }
  std::ranges::sort(best_cases);
  for (std::size_t tested = 1;; ++tested) {
    const double limit = std::log(false_pattern_rate_max / static_cast<double>(tested));
    if (tested >= best_cases.size() || best_cases[tested] >= limit)
      return limit;
  }
}

// The one that chance explains least, and those that the same instances have.
std::vector<attribute> strongest_attributes(const instance_group& failing,
                                            const instance_group& healthy) {
  const attribute_count all{failing.size(), healthy.size()};
  const auto counts = count_attributes(failing, healthy);
  double least = log_chance_limit(counts, all);
  const attribute_counts::value_type* best = nullptr;
  for (const auto& each : counts) {
    const auto& count = each.second;
    // Half of the failing ones have it, and their share is twice that of the healthy ones.
    if (count.failing < 2 || 2 * count.failing < all.failing || count == all ||
        count.failing * all.healthy < 2 * count.healthy * all.failing)
      continue;
    if (const double chance = log_chance(count, all); chance < least) {
      least = chance;
      best = &each;
    }
  }
  std::vector<attribute> found;
  for (const auto& each : counts) {
    const auto agrees = [&](const observed_instance* one) {
      return one->attributes.contains(each.first) == one->attributes.contains(best->first);
    };
    if (best != nullptr && found.size() < attribute_patterns_max && each.second == best->second &&
        std::ranges::all_of(failing, agrees))
      found.push_back(each.first);
  }
  return found;
}

std::string attribute_phrase(const attribute& held) {
  const auto& [kind, value] = held;
  const auto* words = kind == "tag"    ? "have the tag"
                      : kind == "meta" ? "have"
                      : kind == "zone" ? "are in zone"
                      : kind == "node" ? "are on node"
                                       : "are on nodes with";
  return fmt::format("{} `{}`", words, in_one_line(value));
}

void add_pattern(FailurePatterns& out, const attribute& held, attribute_count count,
                 std::string text) {
  auto& pattern = *out.add_patterns();
  pattern.set_kind(std::string(held.first));
  pattern.set_value(held.second);
  pattern.set_failing(static_cast<int>(count.failing));
  pattern.set_healthy(static_cast<int>(count.healthy));
  pattern.set_text(std::move(text));
}

// The failures that one attribute leaves unexplained may share another.
void add_attributes(instance_group failing, instance_group healthy, std::string_view noun,
                    FailurePatterns& out) {
  const attribute_count all{failing.size(), healthy.size()};
  const auto counts = count_attributes(failing, healthy);
  for (std::size_t added = 0; added < attribute_patterns_max;) {
    const auto found = strongest_attributes(failing, healthy);
    if (found.empty())
      return;
    for (const auto& held : found) {
      if (added++ >= attribute_patterns_max)
        return;
      const auto count = counts.at(held);
      const bool has = held.first == "tag" || held.first == "meta";
      const auto* verb = count.healthy == 1 ? (has ? "does" : "is") : (has ? "do" : "are");
      add_pattern(
          out, held, count,
          fmt::format("{} of {} {} {}; {} of {} healthy ones {}", count.failing, all.failing, noun,
                      attribute_phrase(held), count.healthy, all.healthy, verb));
    }
    for (auto* group : {&failing, &healthy})
      std::erase_if(*group, [&](const auto* one) { return one->attributes.contains(found[0]); });
  }
}

// Without what differs between instances: addresses, IDs, times. An HTTP status stays.
std::string output_shape(const HealthCheck& check) {
  static const RE2 numbered(R"(([A-Za-z_-]*[0-9](?:[\w.:-]*\w)?))");
  const auto text = in_one_line(utf8_front(check.output(), 2 * shown_output_bytes_max));
  re2::StringPiece rest(text);
  std::string shape;
  for (re2::StringPiece word; numbered.Match(rest, 0, rest.size(), RE2::UNANCHORED, &word, 1);) {
    const auto before = static_cast<std::size_t>(word.data() - rest.data());
    const bool is_status = word.size() == 3 && word[0] >= '1' && word[0] <= '5' &&
                           std::ranges::all_of(word, [](char c) { return c >= '0' && c <= '9'; });
    shape.append(rest.data(), before).append(is_status ? std::string(word) : "…");
    rest.remove_prefix(before + word.size());
  }
  shape.append(rest.data(), rest.size());
  std::ranges::replace(shape, '`', '\'');  // it is quoted with those
  return std::string(utf8_front(shape, shown_output_bytes_max));
}

void add_output(const instance_group& failing, std::string_view noun, FailurePatterns& out) {
  using output = std::pair<std::string, bool>;  // its shape, and whether it is a sidecar's
  std::map<output, std::size_t> counts;
  for (const auto* one : failing) {
    std::set<output> shapes;
    for (const auto* check : one->critical)
      shapes.emplace(output_shape(*check),
                     !check->service_id().empty() &&
                         folded(check->service_id()) != folded(one->row->service().id()));
    for (const auto& shape : shapes)
      ++counts[shape];
  }
  std::erase_if(counts, [](const auto& each) {
    return std::ranges::none_of(each.first.first, [](char c) { return c > ' '; });
  });
  const auto most = std::ranges::max_element(counts, {}, [](const auto& e) { return e.second; });
  if (most == counts.end() || most->second < same_output_instances_min ||
      !is_most(most->second, failing.size()))
    return;
  const auto& [shape, is_of_sidecar] = most->first;
  add_pattern(out, {"output", shape}, {.failing = most->second},
              fmt::format("{} of {} {} report `{}`{}", most->second, failing.size(), noun, shape,
                          is_of_sidecar ? " for their sidecar" : ""));
}

// Ascending; of those that the timeline has seen fail. One that started out critical has no time.
std::vector<std::int64_t> failure_times(const instance_group& failing, const Timeline& timeline) {
  std::map<std::pair<std::string, std::string>, const TimelineEntry*> newest;
  for (const auto& entry : timeline.entries())
    newest.try_emplace({folded(entry.node()), entry.check_id()}, &entry);
  std::vector<std::int64_t> times;
  for (const auto* one : failing) {
    std::optional<std::int64_t> first;
    for (const auto* check : one->critical) {
      const auto found = newest.find({folded(check->node()), check->check_id()});
      if (found != newest.end() && found->second->now() == "critical" &&
          !found->second->was().empty())
        first = std::min(first.value_or(INT64_MAX), found->second->time());
    }
    if (first)
      times.push_back(*first);
  }
  std::ranges::sort(times);
  return times;
}

bool changes_keys(const TimelineEntry& entry) {
  namespace kinds = kv_change_kinds;
  return std::ranges::count(std::array{kinds::write, kinds::apply, kinds::rollback, kinds::expiry,
                                       kinds::replication},
                            entry.now()) > 0;
}

// As a folder, or as a file such as web.yaml.
bool key_names_service(const std::string& key, const std::string& service) {
  const auto path = "/" + folded(key) + "/";
  const auto name = "/" + folded(service);
  return path.find(name + "/") != std::string::npos || path.find(name + ".") != std::string::npos;
}

const TimelineEntry* change_before(std::int64_t onset, const FailureEvidence& evidence) {
  std::vector<const TimelineEntry*> recent;  // the newest first
  bool is_complete = evidence.kv_changes().last().empty();
  for (const auto& entry : evidence.kv_changes().entries()) {
    const std::chrono::nanoseconds age{onset - entry.time()};
    is_complete = is_complete || age > quiet_before_other_change;
    if (age < 0ns || age > quiet_before_other_change || !changes_keys(entry))
      continue;
    if (age <= related_change_window && key_names_service(entry.name(), evidence.service()))
      return &entry;
    recent.push_back(&entry);
  }
  const bool stands_out = is_complete && !evidence.kv_changes().meta().filtered() &&
                          recent.size() == 1 &&
                          onset - recent[0]->time() <= other_change_window.count();
  return stands_out ? recent[0] : nullptr;
}

void add_change(const instance_group& failing, bool has_healthy, std::string_view noun,
                const FailureEvidence& evidence, FailurePatterns& out) {
  const auto times = failure_times(failing, evidence.check_changes());
  if (times.empty() || (times.size() == 1 && has_healthy))
    return;
  // Not the first failure: a few instances may have been failing for other reasons.
  const auto* change = change_before(times[times.size() / 3], evidence);
  if (change == nullptr)
    return;
  const auto first = std::ranges::lower_bound(times, change->time());
  const auto count = static_cast<std::size_t>(times.end() - first);
  if (!is_most(count, failing.size()))
    return;
  static const RE2 accessor_id(R"( \([0-9a-f-]{36}\))");  // after its author's name
  auto text = change->text();
  RE2::Replace(&text, accessor_id, "");
  const auto delay =
      std::chrono::ceil<std::chrono::seconds>(std::chrono::nanoseconds(*first - change->time()));
  add_pattern(
      out, {"change", change->name()}, {.failing = count},
      fmt::format("{} of {} {} failed after a change to {}, the first "
                  "within {} ({})",
                  count, failing.size(), noun,
                  change->name().empty() ? "the KV store" : "`" + in_one_line(change->name()) + "`",
                  to_go_duration(delay), in_one_line(text)));
}

}  // namespace

FailurePatterns find_failure_patterns(const FailureEvidence& evidence) {
  const auto instances = instances_in(evidence);
  // Dead hosts stay in the catalog long after their replacement, and would hide a present cause.
  instance_group failing;
  instance_group on_failed_nodes;
  instance_group healthy;
  for (const auto& [id, one] : instances) {
    const auto has = [&critical = one.critical](auto&& matches) {
      return std::ranges::any_of(critical, matches, &HealthCheck::check_id);
    };
    if (has(is_maintenance))
      continue;
    const bool is_down = has([](std::string_view check) { return check == serf_health_id; });
    (is_down ? on_failed_nodes : one.critical.empty() ? healthy : failing).push_back(&one);
  }
  FailurePatterns out;
  out.set_changes_checked(evidence.has_check_changes() && evidence.has_kv_changes());
  const auto* noun =
      on_failed_nodes.empty() ? "failing instances" : "failing instances on live nodes";
  add_attributes(failing, healthy, noun, out);
  add_output(failing, noun, out);
  add_change(failing, !healthy.empty(), noun, evidence, out);
  add_attributes(on_failed_nodes, healthy, "instances on failed nodes", out);
  return out;
}

}  // namespace troupe::messages
