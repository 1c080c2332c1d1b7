#include "messages/config_entry/kinds/service_splitter.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

float weight_in_hundredths(float weight) {
  return std::round(weight * 100);
}

}  // namespace

float rounded_weight(float weight) {
  const auto hundredths = weight_in_hundredths(weight);
  return hundredths == 0 ? 0 : hundredths / 100;  // never -0
}

bool repeats_destination(const ServiceSplitter& entry) {
  std::set<std::pair<std::string, std::string>> seen;
  return !std::ranges::all_of(entry.splits(), [&](const auto& split) {
    const auto& service = split.service().empty() ? entry.name() : split.service();
    return seen.emplace(folded(service), split.service_subset()).second;
  });
}

void kind_traits<ServiceSplitter>::normalize(ServiceSplitter& entry) {
  for (auto& split : *entry.mutable_splits())
    split.set_weight(rounded_weight(split.weight()));
}

std::string kind_traits<ServiceSplitter>::validate(const ServiceSplitter& entry) {
  if (entry.name().empty())
    return "Name is required";
  if (entry.splits().empty())
    return "no splits configured";
  std::set<std::array<std::string, 4>> seen;
  double hundredths = 0;
  for (int i = 0; i < entry.splits_size(); ++i) {
    const auto& split = entry.splits(i);
    const auto& service = split.service().empty() ? entry.name() : split.service();
    if (!split.has_request_headers() && !split.has_response_headers() &&
        !seen.insert({service, split.service_subset(), split.namespace_(), split.partition()})
             .second)
      return fmt::format(
          "split destination occurs more than once: service={}, subset={}, namespace={}, "
          "partition={}",
          go_quote(service), go_quote(split.service_subset()), go_quote(split.namespace_()),
          go_quote(split.partition()));
    if (split.weight() < 0)
      return fmt::format("Splits[{}] Weight cannot be negative", i);
    if (const auto why = settings::validate_destination(split); !why.empty())
      return fmt::format("Splits[{}] {}", i, why);
    hundredths += weight_in_hundredths(split.weight());
  }
  if (hundredths != 100 * 100)
    return fmt::format("the sum of all split weights must be 100, not {:f}",
                       static_cast<float>(hundredths) / 100);
  return {};
}

std::vector<std::string> kind_traits<ServiceSplitter>::referenced_services(
    const ServiceSplitter& entry) {
  std::set<std::string> found;
  for (const auto& split : entry.splits())
    found.insert(split.service());
  found.erase("");
  found.erase(entry.name());
  return {found.begin(), found.end()};
}

}  // namespace troupe::messages::config_entries
