#include "actors/telemetry/statsd_lines.hpp"

#include <algorithm>
#include <cmath>
#include <string_view>

#include <fmt/format.h>

namespace troupe::actors {

namespace {

// A sample is told by so many of its values at most, evenly taken, each standing for several: so
// servers that count only what comes have its quantiles right, too.
constexpr std::uint64_t values_max = 100;

std::string without(std::string text, std::string_view special) {
  for (auto& c : text)
    if (special.find(c) != std::string_view::npos || c == '\n')
      c = '_';
  return text;
}

// What makes a line of a metric.
class line_form {
 public:
  explicit line_form(const metrics_naming& naming) : naming_(naming) {}
  line_form(const metrics_naming& naming, const std::vector<std::string>& tags)
      : naming_(naming), named_(naming), has_tags_(true) {
    named_.host.clear();
    for (const auto& tag : tags)
      add_tag(tags_, tag);
  }

  bool shows(const metric_name& name, bool is_gauge) const {
    return is_shown(whole_name(name.path, naming_, is_gauge), naming_);
  }

  std::string operator()(const metric_name& name, double value, std::string_view kind) const {
    const bool is_gauge = kind == "g";
    auto path = whole_name(name.path, has_tags_ ? named_ : naming_, is_gauge);
    auto tags = tags_;
    for (const auto& [label, text] : name.labels) {
      if (has_tags_)
        add_tag(tags, label + ":" + text);
      else
        path.append(".").append(text);
    }
    return fmt::format("{}:{:f}|{}{}", without(std::move(path), ":|@# "), value, kind, tags);
  }

 private:
  static void add_tag(std::string& tags, const std::string& tag) {
    tags.append(tags.empty() ? "|#" : ",").append(without(tag, ",|#"));
  }

  const metrics_naming& naming_;
  metrics_naming named_;
  bool has_tags_ = false;
  std::string tags_;
};

void add_sample(const sums_reading& sample, const line_form& form, std::vector<std::string>& out) {
  std::uint64_t count = 0;
  for (const auto& each : sample.values)
    count += each.count;
  const auto told = std::min(count, values_max);
  auto each = sample.values.begin();
  std::uint64_t passed = 0;
  for (std::uint64_t i = 0; i < told; ++i) {
    const auto rank = (2 * i + 1) * count / (2 * told);
    for (; passed + each->count <= rank; ++each)
      passed += each->count;
    auto line = form(sample.name, each->value, "ms");
    if (told < count) {
      const auto rate = static_cast<double>(told) / static_cast<double>(count);
      const auto tags = std::min(line.find("|#"), line.size());
      line.insert(tags, fmt::format("|@{:.9f}", rate));
    }
    out.push_back(std::move(line));
  }
}

std::vector<std::string> to_lines(const metrics_reading& interval, const line_form& form) {
  std::vector<std::string> lines;
  for (const auto& each : interval.gauges)
    if (!std::isnan(each.value) && form.shows(each.name, true))
      lines.push_back(form(each.name, each.value, "g"));
  for (const auto& each : interval.counters)
    if (form.shows(each.name, false))
      lines.push_back(form(each.name, each.sums.sum, "c"));
  for (const auto& each : interval.samples)
    if (form.shows(each.name, false))
      add_sample(each, form, lines);
  return lines;
}

}  // namespace

std::vector<std::string> to_statsd(const metrics_reading& interval, const metrics_naming& naming) {
  return to_lines(interval, line_form(naming));
}

std::vector<std::string> to_dogstatsd(const metrics_reading& interval, const metrics_naming& naming,
                                      const std::vector<std::string>& tags) {
  return to_lines(interval, line_form(naming, tags));
}

std::vector<std::string> to_packets(const std::vector<std::string>& lines, std::size_t bytes_max) {
  std::vector<std::string> packets;
  for (const auto& line : lines) {
    if (packets.empty() || packets.back().size() + line.size() + 1 > bytes_max)
      packets.emplace_back();
    packets.back().append(line).append("\n");
  }
  return packets;
}

}  // namespace troupe::actors
