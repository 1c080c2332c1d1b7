// event, rtt.
#include <cmath>
#include <optional>

#include <fmt/format.h>
#include <strings.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/own_agent.hpp"
#include "messages/catalog/coordinate_distance.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::cli {

namespace {

int event(const command& self, const std::vector<std::string>& args, const terminal& with) {
  std::string name;
  std::string node;
  std::string service;
  std::string tag;
  api_client client;
  messages::go_flags flags;
  flags.add("name", &name, "Name of the event. Required.")
      .add("node", &node, "Regular expression that selects nodes by name.")
      .add("service", &service, "Regular expression that selects nodes by the services they run.")
      .add("tag", &tag, "Regular expression that selects nodes by service tag. Requires -service.");
  client.add_flags(flags);
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  if (name.empty())
    return wrong_words(self, flags, "Event name must be specified", with);
  if (flags.rest().size() > 1)
    return wrong_words(self, flags, "Too many command line arguments.", with);
  api_client::parameters query;
  for (const auto& [parameter, value] :
       {std::pair{"node", &node}, std::pair{"service", &service}, std::pair{"tag", &tag}}) {
    if (!value->empty())
      query.emplace_back(parameter, *value);
  }
  const std::string payload = flags.rest().empty() ? "" : flags.rest().front();
  const auto answer = client.expect("PUT", "/v1/event/fire/" + escape(name, false), query, payload);
  if (!answer)
    return failed_request(with, "Error firing event", answer.error());
  with.out(fmt::format("Event ID: {}\n", text_at(object_of(answer->body), "ID")));
  return 0;
}

// -- rtt -----------------------------------------------------------------------

using coordinate = std::optional<messages::Coordinate>;

bool same_name(const std::string& a, const std::string& b) {
  return strcasecmp(a.c_str(), b.c_str()) == 0;
}

// That of a node in a list of entries.
coordinate coordinate_of(const std::vector<boost::json::value>& entries, const std::string& node) {
  for (const auto& each : entries) {
    if (!each.is_object() || !same_name(text_at(each.as_object(), "Node"), node))
      continue;
    messages::Coordinate found;
    const auto text = boost::json::serialize(object_at(each.as_object(), "Coord"));
    if (messages::from_json(text, found, {.ignore_unknown = true}))
      return found;
  }
  return std::nullopt;
}

// That of `node.datacenter` in the datacenters' maps.
coordinate wan_coordinate_of(const std::vector<boost::json::value>& maps, const std::string& name) {
  const auto dot = name.find('.');
  for (const auto& each : maps) {
    if (!each.is_object() || text_at(each.as_object(), "Datacenter") != name.substr(dot + 1))
      continue;
    const auto* listed = each.as_object().if_contains("Coordinates");
    if (listed == nullptr || !listed->is_array())
      continue;
    const auto& entries = listed->as_array();
    if (auto found = coordinate_of({entries.begin(), entries.end()}, name.substr(0, dot)))
      return found;
  }
  return std::nullopt;
}

int show_rtt(const std::vector<std::string>& nodes, const std::vector<coordinate>& at, bool wan,
             const output_format& format, const terminal& with) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!at[i]) {
      with.err(
          fmt::format("Could not find a coordinate for node {}\n", messages::go_quote(nodes[i])));
      return 1;
    }
  }
  const auto rtt = messages::distance(*at[0], *at[1]);
  if (!rtt) {
    with.err("The nodes' coordinates cannot be compared\n");
    return 1;
  }
  const std::chrono::duration<double, std::milli> rtt_ms = *rtt;
  if (format.is_json()) {
    show_json({{"Nodes", {nodes[0], nodes[1]}},
               {"Milliseconds", std::round(rtt_ms.count() * 1000) / 1000},
               {"Coordinates", wan ? "WAN" : "LAN"}},
              with);
    return 0;
  }
  with.out(fmt::format("Estimated {} <-> {} rtt: {:.3f} ms (using {} coordinates)\n", nodes[0],
                       nodes[1], rtt_ms.count(), wan ? "WAN" : "LAN"));
  return 0;
}

int rtt(const command& self, const std::vector<std::string>& args, const terminal& with) {
  bool wan = false;
  output_format format;
  api_client client;
  messages::go_flags flags;
  flags.add("wan", &wan, "Use the servers' WAN coordinates. Nodes are then named NODE.DATACENTER.");
  format.add_flag(flags, "Output format: pretty or json.");
  client.add_flags(flags);
  if (const auto done = format.read_flags(self, flags, args, with))
    return *done;
  auto nodes = flags.rest();
  if (nodes.empty() || nodes.size() > 2)
    return wrong_words(self, flags, "One or two node names must be specified", with);
  if (nodes.size() == 1) {
    const auto own = find_own_agent(client);
    if (!own)
      return failed_request(with, "Unable to look up agent info", own.error());
    nodes.push_back(wan ? own->node + "." + own->datacenter : own->node);
  }
  for (const auto& each : nodes) {
    if (wan && std::count(each.begin(), each.end(), '.') != 1) {
      with.err("Node names must be specified as <node name>.<datacenter> with -wan\n");
      return 1;
    }
  }
  const auto answer =
      client.expect("GET", wan ? "/v1/coordinate/datacenters" : "/v1/coordinate/nodes");
  if (!answer)
    return failed_request(with, "Error getting coordinates", answer.error());
  const auto listed = elements(answer->body);
  std::vector<coordinate> at;
  for (const auto& each : nodes)
    at.push_back(wan ? wan_coordinate_of(listed, each) : coordinate_of(listed, each));
  return show_rtt(nodes, at, wan, format, with);
}

}  // namespace

std::vector<command> event_commands() {
  return {
      {"event", "Fire a user event", "[options] -name NAME [PAYLOAD]",
       "Broadcasts a user event to the agents of a datacenter over gossip. Watches of type event "
       "receive it. Delivery is best effort.",
       "$0 event -name=deploy v42", event},
      {"rtt", "Estimate the round-trip time between nodes", "[options] NODE1 [NODE2]",
       "Estimates the round-trip time between two nodes from their network coordinates. NODE2 "
       "defaults to the agent's node.",
       "$0 rtt web-1 web-2", rtt},
  };
}

}  // namespace troupe::gateway::cli
