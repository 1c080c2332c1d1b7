// What an Envoy's admin API says of it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "messages/result.hpp"

namespace troupe::gateway::cli {

// A listener of an explicit upstream, or a filter chain of the transparent one.
struct envoy_upstream {
  std::string id;                      // of an explicit one
  std::vector<std::string> addresses;  // the original destinations of a transparent one
  std::set<std::string> clusters;
  std::string missing_route;  // a route configuration that it names, and Envoy lacks
};

struct envoy_cluster {
  std::vector<std::string> members;  // of an aggregate cluster, in failover order
  int endpoints = 0;
  int healthy = 0;
  int ejected = 0;  // by outlier detection
};

struct envoy_state {
  std::string proxy_id;
  std::vector<envoy_upstream> upstreams;
  std::map<std::string, envoy_cluster> clusters;
  std::vector<std::string> errors;  // of the updates that it has rejected last
  std::vector<boost::json::object> certificates;
  std::vector<boost::json::object> authorities;
  std::map<std::string, std::uint64_t> stats;

  std::uint64_t stat(const std::string& name) const;
};

// `endpoint`: host:port. No ACL token is sent.
messages::result<envoy_state> read_envoy_state(const std::string& endpoint);

}  // namespace troupe::gateway::cli
