#include "actors/wan_federator/federation.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "messages/catalog/coordinate_distance.hpp"
#include "messages/cluster/consul_member.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/cluster/server_tags.hpp"
#include "messages/consul/versions.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::wan {

using messages::Member;
using std::chrono::nanoseconds;

namespace {

// A failed one may come back; one that has left is no server any more.
bool is_there(const Member& member) {
  return member.status() == Member::ALIVE || member.status() == Member::LEAVING ||
         member.status() == Member::FAILED;
}

using distances = std::map<std::string, nanoseconds>;  // by name in the pool

distances distances_from(const std::string& own, const messages::PoolCoordinates& known) {
  distances found;
  const auto& all = known.coordinates();
  const auto here =
      std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.node() == own; });
  if (here == all.end())
    return found;
  for (const auto& one : all) {
    if (const auto away = messages::distance(here->coord(), one.coord()))
      found[one.node()] = *away;
  }
  return found;
}

struct server {
  std::string id;
  std::optional<nanoseconds> distance;
  bool lives = false;

  // Those that were not measured come last.
  auto rank() const { return std::tuple(!distance, distance.value_or(nanoseconds{0}), id); }
};

datacenter_servers summed_up(const std::string& name, std::vector<server> servers) {
  std::sort(servers.begin(), servers.end(),
            [](const server& a, const server& b) { return a.rank() < b.rank(); });
  datacenter_servers made{.name = name, .ids = {}, .distance = {}};
  std::vector<nanoseconds> measured;
  for (const auto& one : servers) {
    if (one.lives)
      made.ids.push_back(one.id);
    if (one.distance)
      measured.push_back(*one.distance);
  }
  if (!measured.empty())
    made.distance = measured[measured.size() / 2];
  return made;
}

}  // namespace

const datacenter_servers* federation::find(const std::string& name) const {
  const auto found = std::find_if(datacenters.begin(), datacenters.end(),
                                  [&](const auto& one) { return one.name == name; });
  return found == datacenters.end() ? nullptr : &*found;
}

std::string federation::older_server(unsigned level) const {
  const auto oldest = server_by_level.begin();
  return oldest != server_by_level.end() && oldest->first < level ? oldest->second : "";
}

federation read_federation(const seen_pools& seen) {
  federation made;
  const auto away = distances_from(seen.node + "." + seen.datacenter, seen.coordinates);
  std::map<std::string, std::vector<server>> by_datacenter{{seen.datacenter, {}}};
  for (const auto& member : seen.wan.members()) {
    const auto tags = messages::read_server_tags(member);
    if (!tags || !is_there(member))
      continue;
    if (tags->datacenter != seen.datacenter && !messages::runs_consul(member)) {
      const unsigned level =
          messages::number_in_tag(member, messages::feature_level_tag).value_or(0);
      made.server_by_level[level] = member.name();
    }
    const auto known = away.find(member.name());
    by_datacenter[tags->datacenter].push_back(
        {tags->id, known == away.end() ? std::nullopt : std::optional(known->second),
         member.status() != Member::FAILED});
  }
  for (auto& [name, servers] : by_datacenter)
    made.datacenters.push_back(summed_up(name, std::move(servers)));
  const auto rank = [&](const datacenter_servers& one) {
    return std::tuple(one.name != seen.datacenter, !one.distance,
                      one.distance.value_or(nanoseconds{0}), one.name);
  };
  std::sort(made.datacenters.begin(), made.datacenters.end(),
            [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  return made;
}

messages::KnownServers distant_servers(const seen_pools& seen) {
  messages::KnownServers known;
  known.set_source("wan");
  for (const auto& member : seen.wan.members()) {
    const auto tags = messages::read_server_tags(member);
    if (!tags || !is_there(member) || tags->datacenter == seen.datacenter)
      continue;
    auto& one = *known.add_servers();
    one.set_id(tags->id);
    one.set_node(member.name());
    one.set_datacenter(tags->datacenter);
    one.set_address(member.addr());
    one.set_port(tags->port);
    one.set_runs_consul(messages::runs_consul(member));
    one.set_consul_version(messages::tag_of(member, "build"));
  }
  messages::consul_versions::keep_oldest_versions(known);
  return known;
}

std::vector<std::string> missing_in_wan(const seen_pools& seen) {
  std::set<std::string> known;
  for (const auto& member : seen.wan.members()) {
    if (member.status() == Member::ALIVE)
      known.insert(messages::tag_of(member, "id"));
    else if (member.name() == seen.node + "." + seen.datacenter)
      return {};  // this server is leaving, and would otherwise join itself
  }
  std::vector<std::string> missing;
  for (const auto& member : seen.lan.members()) {
    const auto tags = messages::read_server_tags(member);
    const auto port = messages::number_in_tag(member, "wan_join_port");
    const bool could_join = tags && tags->datacenter == seen.datacenter && port && *port > 0 &&
                            *port <= 65535 && member.status() == Member::ALIVE;
    if (could_join && !known.contains(tags->id))
      missing.push_back(messages::host_port(member.addr(), static_cast<std::uint16_t>(*port)));
  }
  return missing;
}

}  // namespace troupe::actors::wan
