// event, rtt.
#include <cmath>
#include <optional>

#include <fmt/format.h>
#include <strings.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/own_agent.hpp"
#include "messages/catalog/coordinate_distance.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::cli {

namespace {

int event(command_context& ctx) {
  std::string name;
  std::string node;
  std::string service;
  std::string tag;
  ctx.flags.add("name", &name, "Name of the event. Required.")
      .add("node", &node, "Regular expression that selects nodes by name.")
      .add("service", &service, "Regular expression that selects nodes by the services they run.")
      .add("tag", &tag, "Regular expression that selects nodes by service tag. Requires -service.");
  if (const auto done = ctx.parse())
    return *done;
  if (name.empty())
    return ctx.usage_error("Event name must be specified");
  api_client::parameters query;
  for (const auto& [parameter, value] :
       {std::pair{"node", &node}, std::pair{"service", &service}, std::pair{"tag", &tag}}) {
    if (!value->empty())
      query.emplace_back(parameter, *value);
  }
  const std::string payload = ctx.flags.rest().empty() ? "" : ctx.flags.rest().front();
  const auto answer = ctx.client.expect<json_object>("PUT", "/v1/event/fire/" + escape(name, false),
                                                     query, payload);
  if (!answer)
    return failed_request(ctx, "Error firing event", answer.error());
  ctx.out(fmt::format("Event ID: {}\n", text_at(answer->value, "ID")));
  return 0;
}

// -- rtt -----------------------------------------------------------------------

using coordinate = std::optional<messages::Coordinate>;

bool same_name(const std::string& a, const std::string& b) {
  return strcasecmp(a.c_str(), b.c_str()) == 0;
}

// That of a node in a list of entries.
coordinate coordinate_of(const object_list& entries, const std::string& node) {
  for (const auto& each : entries) {
    if (!same_name(text_at(each, "Node"), node))
      continue;
    messages::Coordinate found;
    const auto text = boost::json::serialize(object_at(each, "Coord"));
    if (messages::from_json(text, found, {.ignore_unknown = true}))
      return found;
  }
  return std::nullopt;
}

// That of `node.datacenter` in the datacenters' maps.
coordinate wan_coordinate_of(const object_list& maps, const std::string& name) {
  const auto dot = name.find('.');
  for (const auto& each : maps) {
    if (text_at(each, "Datacenter") != name.substr(dot + 1))
      continue;
    if (auto found = coordinate_of(objects_in(each, "Coordinates"), name.substr(0, dot)))
      return found;
  }
  return std::nullopt;
}

int show_rtt(const std::vector<std::string>& nodes, const std::vector<coordinate>& at, bool wan,
             const command_context& ctx) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!at[i])
      return ctx.fail(
          fmt::format("Could not find a coordinate for node {}", messages::go_quote(nodes[i])));
  }
  const auto rtt = messages::distance(*at[0], *at[1]);
  if (!rtt)
    return ctx.fail("The nodes' coordinates cannot be compared");
  const std::chrono::duration<double, std::milli> rtt_ms = *rtt;
  if (ctx.is_json()) {
    show_json({{"Nodes", {nodes[0], nodes[1]}},
               {"Milliseconds", std::round(rtt_ms.count() * 1000) / 1000},
               {"Coordinates", wan ? "WAN" : "LAN"}},
              ctx);
    return 0;
  }
  ctx.out(fmt::format("Estimated {} <-> {} rtt: {:.3f} ms (using {} coordinates)\n", nodes[0],
                      nodes[1], rtt_ms.count(), wan ? "WAN" : "LAN"));
  return 0;
}

int rtt(command_context& ctx) {
  bool wan = false;
  ctx.flags.add("wan", &wan,
                "Use the servers' WAN coordinates. Nodes are then named NODE.DATACENTER.");
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  auto nodes = ctx.flags.rest();
  if (nodes.size() == 1) {
    const auto own = find_own_agent(ctx.client);
    if (!own)
      return failed_request(ctx, "Unable to look up agent info", own.error());
    nodes.push_back(wan ? own->node + "." + own->datacenter : own->node);
  }
  for (const auto& each : nodes) {
    if (wan && std::count(each.begin(), each.end(), '.') != 1)
      return ctx.fail("Node names must be specified as <node name>.<datacenter> with -wan");
  }
  const auto answer = ctx.client.expect<object_list>(
      "GET", wan ? "/v1/coordinate/datacenters" : "/v1/coordinate/nodes");
  if (!answer)
    return failed_request(ctx, "Error getting coordinates", answer.error());
  const auto& listed = answer->value;
  std::vector<coordinate> at;
  for (const auto& each : nodes)
    at.push_back(wan ? wan_coordinate_of(listed, each) : coordinate_of(listed, each));
  return show_rtt(nodes, at, wan, ctx);
}

}  // namespace

std::vector<command> event_commands() {
  return {
      {"event", "Fire a user event", syntax::strict("[options] -name=NAME [PAYLOAD]"),
       "Broadcasts a user event to the agents of a datacenter over gossip. Watches of type event "
       "receive it. Delivery is best effort.",
       "$0 event -name=deploy v42", event},
      {"rtt", "Estimate the round-trip time between nodes",
       syntax::strict("[options] NODE1 [NODE2]"),
       "Estimates the round-trip time between two nodes from their network coordinates. NODE2 "
       "defaults to the agent's node.",
       "$0 rtt web-1 web-2", rtt},
  };
}

}  // namespace troupe::gateway::cli
