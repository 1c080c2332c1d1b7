// What a bootstrap defines itself: the way to the agent, and the listeners for metrics and
// readiness.
#pragma once

#include <string>

#include "gateway/xds/bootstrap/bootstrap_config.hpp"

namespace troupe::gateway::xds {

inline constexpr const char* agent_cluster_name = "local_agent";

struct static_resources {
  boost::json::array clusters;  // without the agent's
  boost::json::array listeners;
  boost::json::array secrets;
};

boost::json::object agent_cluster(const bootstrap_input& input);
static_resources make_static_resources(const bootstrap_input& input,
                                       const bootstrap_config& config);

boost::json::object address_json(const bootstrap_address& address);
// {"name": ..., "typed_config": ...}. `type` is the message's name after "envoy.".
boost::json::object extension_json(const std::string& name, const std::string& type,
                                   const boost::json::object& fields);
// A brace list cannot say whether one member is an object or an array.
boost::json::object member_json(const char* name, boost::json::value value);
boost::json::array element_json(boost::json::value value);

}  // namespace troupe::gateway::xds
