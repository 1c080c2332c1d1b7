// The keys of Proxy.Config that go into the bootstrap, parsed and checked.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/xds/bootstrap/bootstrap.hpp"

namespace troupe::gateway::xds {

struct bootstrap_config {
  std::optional<bootstrap_address> statsd;
  std::optional<bootstrap_address> dogstatsd;
  std::optional<bootstrap_address> prometheus_bind;
  std::optional<bootstrap_address> stats_bind;
  std::optional<bootstrap_address> ready_bind;
  std::vector<std::string> stats_tags;
  std::string flush_interval;  // as Protobuf writes a duration: "1.5s"
  boost::json::array clusters;
  boost::json::array listeners;
  boost::json::array stats_sinks;
  std::optional<boost::json::object> stats_config;
  std::optional<boost::json::object> tracing;
  std::string json_template;
};

messages::result<bootstrap_config> parse_bootstrap_config(const bootstrap_input& input);

// "IP:PORT" or "[IP]:PORT".
messages::result<bootstrap_address> parse_bootstrap_address(std::string_view text);

// With room for the nesting of Envoy's filter configurations.
messages::result<boost::json::value> parse_bootstrap_json(const std::string& text);

}  // namespace troupe::gateway::xds
