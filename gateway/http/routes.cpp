// The routes of all features, those of Consul that this version lacks, and shared definitions.
#include "gateway/http/routes.hpp"

#include <algorithm>
#include <unordered_map>

#include "gateway/http/serve.hpp"
#include "messages/ensure.hpp"

namespace troupe::gateway {

namespace routing {

// Each in its folder's routes.cpp.
route_table acl_routes();
route_table agent_routes();
route_table ca_routes();
route_table catalog_routes();
route_table cluster_routes();
route_table config_entry_routes();
route_table gossip_routes();
route_table intention_routes();
route_table kv_routes();
route_table peering_routes();
route_table prepared_query_routes();
route_table proxy_config_routes();
route_table session_routes();
route_table topology_routes();
route_table txn_routes();

namespace {

// clang-format off
constexpr operation missing_operations[] = {
    {section::not_available, "GET /v1/internal/federation-states", not_available,
     {.description = "Federation through mesh gateways is not implemented: 501."}},
    {section::not_available, "GET /v1/internal/federation-states/mesh-gateways", not_available,
     {.description = "Federation through mesh gateways is not implemented: 501."}},
    {section::not_available, "GET /v1/internal/federation-state/{datacenter}", not_available,
     {.description = "Federation through mesh gateways is not implemented: 501."}},
};

constexpr api_definition shared_definitions[] = {
    define_group("read", "dc stale consistent leader max_stale"),
    define_group("blocking", "@read index wait",
        "X-Consul-Index X-Consul-KnownLeader X-Consul-LastContact X-Consul-Results-Filtered-By-ACLs"),
    define_group("cached", "cached", "X-Cache Age"),
    define_group("paged", "limit after", "X-Troupe-After"),
    define_group("failover", "", "X-Troupe-Failover-Failed"),
    define_group("merged", "deadline require-all max-last-known",
        "X-Troupe-Unreachable X-Troupe-Last-Known X-Troupe-Denied"),
    define_parameter("after", "string", "Continue after this position, from X-Troupe-After."),
    define_parameter("cached", "flag",
        "Respond from the agent's cache. Cache-Control may set max-age, must-revalidate and stale-if-error."),
    define_parameter("cas", "integer",
        "Check-and-set: write only if ModifyIndex has this value. 0 means that the object must not exist."),
    define_parameter("consistent", "flag", "Confirm the leadership with a quorum before reading."),
    define_parameter("dc", "string",
        "Datacenter. Default: the agent's. `datacenter` is an alias. Operations that take ?deadline also accept * or "
        "a list, in which PEER.peer and *.peer are peers."),
    define_parameter("deadline", "string",
        "With several datacenters: how long to wait for each, up to 10s. Default: 2s."),
    define_parameter("filter", "string", "Filter expression on the results."),
    define_parameter("index", "integer", "Block until the result's index exceeds this one."),
    define_parameter("leader", "flag", "Read with the default consistency even if discovery_max_stale is set."),
    define_parameter("limit", "integer", "Maximum number of results."),
    define_parameter("max-last-known", "string",
        "With several datacenters: how long the rows of an unreachable one stay. Default: 5m."),
    define_parameter("max_stale", "string",
        "Like ?stale, but ask the leader if the server lags by more than this duration."),
    define_parameter("near", "string", "Sort by round-trip time from this node. _agent is the agent's own."),
    define_parameter("peer", "string", "Read what is imported from this cluster peer, instead of the local catalog."),
    define_parameter("require-all", "flag", "With several datacenters: fail instead of returning a partial result."),
    define_parameter("segment", "string", "Network segment. Only the default segment exists."),
    define_parameter("stale", "flag", "Any server may respond, possibly with stale data."),
    define_parameter("stream", "flag",
        "Server-Sent Events: each new state, or with the value `changes` each changed row."),
    define_parameter("wait", "string", "Maximum duration of a blocking query, such as 30s."),
    define_header("X-Consul-Index", "Pass it as ?index to wait for the next change."),
    define_header("X-Consul-KnownLeader", "Whether the responding server knows a leader."),
    define_header("X-Consul-LastContact", "Milliseconds since the responding server heard from the leader."),
    define_header("X-Consul-Results-Filtered-By-ACLs", "true if ACLs removed results."),
    define_header("X-Cache", "HIT or MISS, if the agent's cache responded."),
    define_header("Age", "Age of a cache hit, in seconds."),
    define_header("X-Troupe-After", "Pass it as ?after to get the next page. Absent on the last page."),
    define_header("X-Troupe-Failover-Failed",
        "true if nothing healthy was found, but a failover target could not be reached."),
    define_header("X-Troupe-Unreachable",
        "The datacenters and peers of a lookup that did not respond, separated by commas."),
    define_header("X-Troupe-Last-Known", "Those of X-Troupe-Unreachable whose last known rows are included."),
    define_header("X-Troupe-Denied", "The datacenters and peers of a lookup that refused the token."),
    define_schema("CreatedID", "ID:string"),
    define_schema("QueryMetaFields",
        "Index:integer LastContact:integer KnownLeader:boolean ConsistencyLevel:string NotModified:boolean "
        "Backend:integer ResultsFilteredByACLs:boolean"),
};
// clang-format on

}  // namespace

}  // namespace routing

namespace {

// No pattern has more slashes than this.
constexpr int slashes_max = 7;

using route_index = std::unordered_map<std::string_view, route>;

void add_operation(const operation& added, route& to) {
  to.pattern = added.pattern();
  if (added.traits != nullptr) {
    m::ensure(to.traits == &plain_route || to.traits == added.traits);
    to.traits = added.traits;
  }
  if (const auto* first = to.find(added.method))
    m::ensure(first->run == added.run);
  else
    to.methods.push_back(&added);
}

const route_index& by_pattern() {
  static const route_index made = [] {
    route_index all;
    for (const auto& table : route_tables()) {
      for (const auto& each : table.operations)
        add_operation(each, all[each.pattern()]);
    }
    return all;
  }();
  return made;
}

}  // namespace

std::span<const route_table> route_tables() {
  using namespace routing;
  static const route_table all[] = {kv_routes(),
                                    txn_routes(),
                                    session_routes(),
                                    catalog_routes(),
                                    agent_routes(),
                                    gossip_routes(),
                                    prepared_query_routes(),
                                    acl_routes(),
                                    config_entry_routes(),
                                    intention_routes(),
                                    ca_routes(),
                                    proxy_config_routes(),
                                    cluster_routes(),
                                    peering_routes(),
                                    topology_routes(),
                                    {missing_operations, shared_definitions}};
  return all;
}

std::string_view name_of(http_method method) {
  switch (method) {
    case http_method::get:
      return "GET";
    case http_method::put:
      return "PUT";
    case http_method::post:
      return "POST";
    case http_method::delete_:
      return "DELETE";
    default:
      return "";
  }
}

const operation* route::find(http_method method) const {
  const auto found = std::ranges::find(methods, method, &operation::method);
  return found == methods.end() ? nullptr : *found;
}

std::string route::allowed() const {
  std::string names = "OPTIONS";
  for (const auto* each : methods)
    names.append(",").append(name_of(each->method));
  return names;
}

const route* find_route(std::string_view path) {
  const auto& all = by_pattern();
  if (const auto exact = all.find(path); exact != all.end())
    return &exact->second;
  std::array<std::size_t, slashes_max> ends{};
  int count = 0;
  for (auto at = path.find('/'); at != std::string_view::npos && count < slashes_max;
       at = path.find('/', at + 1))
    ends[static_cast<std::size_t>(count++)] = at + 1;
  while (count > 0)
    if (const auto found = all.find(path.substr(0, ends[static_cast<std::size_t>(--count)]));
        found != all.end())
      return &found->second;
  return nullptr;
}

const route_traits& traits_of(const api_request& request) {
  const auto& all = by_pattern();
  const auto found = all.find(std::string_view(request.path).substr(0, request.tail_at));
  return found == all.end() ? plain_route : *found->second.traits;
}

bool lacks_slash(std::string_view path) {
  return !path.ends_with('/') && by_pattern().contains(std::string(path) + '/') &&
         !by_pattern().contains(path);
}

}  // namespace troupe::gateway
