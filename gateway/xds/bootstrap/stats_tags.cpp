#include "gateway/xds/bootstrap/stats_tags.hpp"

#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

// One part of a resource's name, and the tag that it becomes.
struct name_part {
  std::string_view tag;
  std::string_view value;  // a regular expression
  std::string_view separator;
  std::string_view quantifier = {};  // of an optional part
};

// [HASH~][SUBSET.]SERVICE.default.DATACENTER.internal.TRUST-DOMAIN.consul
// Envoy runs each tag's std::regex on every metric of every cluster, and that allocates at each
// choice, such as one more character of a loop. So the usual name matches first, and a UUID without
// a loop.
constexpr name_part cluster_name_parts[] = {
    {"custom_hash", "[^.]+", "~", "??"},
    {"service_subset", "[^.~]+?", "\\.", "??"},
    {"service", "[^.~]+?", "\\."},
    {"namespace", "default", "\\."},
    {"datacenter", "[^.]+?", "\\."},
    {"routing_type", "internal", "\\."},
    {"trust_domain", "(?:........-....-....-....-............|[^.]+)", "\\."},
};
constexpr std::size_t cluster_datacenter_part = 4;
constexpr std::size_t cluster_last_part = std::size(cluster_name_parts) - 1;

// An upstream listener's stat prefix: upstream.SERVICE[.default[.default]].DATACENTER
constexpr name_part upstream_name_parts[] = {
    {"service", "[^.]+", "\\."},
    {"namespace", "default", "\\.", "?"},
    {"partition", "default", "\\.", "?"},
    {"datacenter", "[^.]+", "\\."},
};

// Matches all parts and captures those from `first` to `last`: one part, or a range that ends with
// a required one.
std::string capturing(std::span<const name_part> parts, std::size_t first, std::size_t last) {
  std::string pattern;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto& part = parts[i];
    if (i == first && first != last)
      pattern += '(';
    if (!part.quantifier.empty())
      pattern += "(?:";
    if (i == first && first == last)
      pattern += '(';
    pattern += part.value;
    if (i == last)
      pattern += ')';
    pattern += part.separator;
    if (!part.quantifier.empty())
      pattern.append(")").append(part.quantifier);
  }
  return pattern;
}

// Envoy removes the first group from the metric's name, and takes the second as the tag's value.
void add_cluster_tags(boost::json::array& tags, const std::string& prefix) {
  const auto add = [&](std::string_view name, std::size_t first, std::size_t last) {
    const auto regex = R"(^cluster\.(?:passthrough~)?((?:destination\.)??)" +
                       capturing(cluster_name_parts, first, last) + R"(consul\.))";
    tags.push_back(boost::json::object{{"tag_name", prefix + std::string(name)}, {"regex", regex}});
  };
  for (std::size_t i = 0; i <= cluster_last_part; ++i)
    add(cluster_name_parts[i].tag, i, i);
  add("target", 0, cluster_datacenter_part);
  add("full_target", 0, cluster_last_part);
}

// Envoy skips a regex for other metrics only if it starts with a literal word.
void add_upstream_tags(boost::json::array& tags, const std::string& filter) {
  for (std::size_t i = 0; i < std::size(upstream_name_parts); ++i)
    tags.push_back(boost::json::object{
        {"tag_name", "consul.upstream." + std::string(upstream_name_parts[i].tag)},
        {"regex", "^" + filter + R"(\.upstream\.()" + capturing(upstream_name_parts, i, i) + ')'}});
}

}  // namespace

boost::json::array stats_tags(const bootstrap_input& input,
                              const std::vector<std::string>& configured) {
  boost::json::array tags;
  std::set<std::string> names;  // the first value of a name wins
  const auto add_fixed = [&](const std::string& name, const std::string& value) {
    if (names.insert(name).second)
      tags.push_back(boost::json::object{{"tag_name", name}, {"fixed_value", value}});
  };
  for (const auto& tag : configured) {
    const auto equals = tag.find('=');
    add_fixed(messages::folded(tag.substr(0, equals)),
              equals == std::string::npos ? "1" : tag.substr(equals + 1));
  }
  add_cluster_tags(tags, "consul.destination.");
  add_upstream_tags(tags, "tcp");
  add_upstream_tags(tags, "http");
  if (!input.omit_deprecated_tags)
    add_cluster_tags(tags, "consul.");
  add_fixed("local_cluster", input.service);
  add_fixed("consul.source.service", input.service);
  add_fixed("consul.source.namespace", "default");
  add_fixed("consul.source.partition", "default");
  if (!input.datacenter.empty())
    add_fixed("consul.source.datacenter", input.datacenter);
  return tags;
}

}  // namespace troupe::gateway::xds
