// catalog datacenters, nodes, services.
#include <map>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/lookup_flags.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"

namespace troupe::gateway::cli {

namespace {

// Consul's table of services and tags.
constexpr std::size_t tags_gap = 6;
constexpr std::size_t short_id_length = 8;

int datacenters(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<string_list>("GET", "/v1/catalog/datacenters");
  if (!answer)
    return failed_request(ctx, "Error listing datacenters", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  for (const auto& name : answer->value)
    ctx.out(name + "\n");
  return 0;
}

void add_node_meta(const std::map<std::string, std::string>& node_meta,
                   api_client::parameters& query) {
  for (const auto& [name, value] : node_meta)
    query.emplace_back("node-meta", name + ":" + value);
}

std::vector<std::string> node_row(const boost::json::object& node, bool detailed) {
  const std::string id = text_at(node, "ID");
  if (!detailed)
    return {text_at(node, "Node"), id.substr(0, short_id_length), text_at(node, "Address"),
            text_at(node, "Datacenter")};
  return {text_at(node, "Node"),
          id,
          text_at(node, "Address"),
          text_at(node, "Datacenter"),
          pairs_of(object_at(node, "TaggedAddresses")),
          pairs_of(object_at(node, node.contains("NodeMeta") ? "NodeMeta" : "Meta"))};
}

std::string node_identity(const boost::json::object& row) {
  return text_at(row, "Datacenter") + "/" + text_at(row, "PeerName") + "/" + text_at(row, "Node");
}

// A service's answer names a node once an instance: each once, as the list of nodes has them.
std::string nodes_of_instances(const object_list& instances) {
  boost::json::array nodes;
  std::set<std::string> seen;
  for (const auto& instance : instances) {
    const auto name = text_at(instance, "Node");
    if (!seen.insert(node_identity(instance)).second)
      continue;
    nodes.push_back({{"ID", text_at(instance, "ID")},
                     {"Node", name},
                     {"Address", text_at(instance, "Address")},
                     {"Datacenter", text_at(instance, "Datacenter")},
                     {"TaggedAddresses", object_at(instance, "TaggedAddresses")},
                     {"Meta", object_at(instance, "NodeMeta")}});
  }
  return boost::json::serialize(nodes);
}

int nodes(command_context& ctx) {
  bool detailed = false;
  std::string filter;
  std::string near;
  std::string service;
  std::map<std::string, std::string> node_meta;
  ctx.add_format_flag();
  lookup_flags lookup;
  lookup.add_flags(ctx.flags);
  ctx.flags.add("detailed", &detailed, "Also show full node IDs, tagged addresses and metadata.")
      .add("filter", &filter, "Filter expression to apply to the nodes.")
      .add("near", &near,
           "Sort by estimated round-trip time from this node; _agent means the agent's node.")
      .add("node-meta", &node_meta,
           "Include only nodes with this metadata, as key=value. Can be repeated.")
      .add("service", &service, "List only nodes that provide this service.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  if (!filter.empty())
    query.emplace_back("filter", filter);
  if (!near.empty())
    query.emplace_back("near", near);
  add_node_meta(node_meta, query);
  lookup.add_to(query);
  const std::string path =
      service.empty() ? "/v1/catalog/nodes" : "/v1/catalog/service/" + escape(service, false);
  const auto answer = ctx.client.expect<object_list>("GET", path, query);
  if (!answer)
    return failed_request(ctx, "Error listing nodes", answer.error());
  if (ctx.is_json()) {
    show_json(service.empty() ? answer->body : nodes_of_instances(answer->value), ctx);
    return report_gaps(*answer, ctx);
  }
  std::vector<std::vector<std::string>> rows{{"Node", "ID", "Address", "DC"}};
  if (detailed)
    rows.front().insert(rows.front().end(), {"TaggedAddresses", "Meta"});
  std::set<std::string> seen;  // a service's answer names a node once an instance
  for (const auto& each : answer->value) {
    auto row = node_row(each, detailed);
    if (seen.insert(node_identity(each)).second)
      rows.push_back(std::move(row));
  }
  if (rows.size() == 1) {
    ctx.err("No nodes match the given query - try expanding your search.\n");
    return report_gaps(*answer, ctx);
  }
  ctx.out(table(rows));
  return report_gaps(*answer, ctx);
}

using tags_by_service = std::map<std::string, std::set<std::string>>;

tags_by_service services_of_all(const json_object& all) {
  tags_by_service found;
  for (const auto& pair : all) {
    const auto tags = strings_in(all, pair.key());
    found[std::string(pair.key())].insert(tags.begin(), tags.end());
  }
  return found;
}

tags_by_service services_of_node(const json_object& node) {
  tags_by_service found;
  const auto all = object_at(node, "Services");
  for (const auto& pair : all) {
    const auto service = object_at(all, pair.key());
    const auto tags = strings_in(service, "Tags");
    found[text_at(service, "Service")].insert(tags.begin(), tags.end());
  }
  return found;
}

// As the API lists the services of a datacenter.
boost::json::object object_of_services(const tags_by_service& services) {
  boost::json::object all;
  for (const auto& [name, tags] : services)
    all[name] = boost::json::array(tags.begin(), tags.end());
  return all;
}

int services(command_context& ctx) {
  std::string node;
  bool tags = false;
  std::map<std::string, std::string> node_meta;
  ctx.add_format_flag();
  lookup_flags lookup;
  lookup.add_flags(ctx.flags);
  ctx.flags.add("node", &node, "List only the services on this node.")
      .add("node-meta", &node_meta,
           "Include only nodes with this metadata, as key=value. Can be repeated.")
      .add("tags", &tags, "Also show each service's tags.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  add_node_meta(node_meta, query);
  lookup.add_to(query);
  const std::string path =
      node.empty() ? "/v1/catalog/services" : "/v1/catalog/node/" + escape(node, false);
  const auto answer = ctx.client.expect<json_object>("GET", path, query);
  if (!answer)
    return failed_request(ctx, "Error listing services", answer.error());
  const auto found =
      node.empty() ? services_of_all(answer->value) : services_of_node(answer->value);
  if (ctx.is_json()) {
    show_json(object_of_services(found), ctx);
    return report_gaps(*answer, ctx);
  }
  if (found.empty()) {
    ctx.err("No services match the given query - try expanding your search.\n");
    return report_gaps(*answer, ctx);
  }
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, its_tags] : found) {
    rows.push_back({name});
    if (tags)
      rows.back().push_back(fmt::format("{}", fmt::join(its_tags, ",")));
  }
  ctx.out(table(rows, tags_gap));
  return report_gaps(*answer, ctx);
}

}  // namespace

std::vector<command> catalog_commands() {
  return {
      {"catalog datacenters", "List all known datacenters", syntax::lenient("[options]"),
       "Lists the known datacenters, sorted by estimated round-trip time.",
       "$0 catalog datacenters", datacenters},
      {"catalog nodes", "List the nodes in a datacenter", syntax::lenient("[options]"),
       "Lists the nodes in the catalog of a datacenter.", "$0 catalog nodes -service=web -detailed",
       nodes},
      {"catalog services", "List the services in a datacenter", syntax::lenient("[options]"),
       "Lists the services in the catalog of a datacenter.", "$0 catalog services -tags", services},
      {"services list", "List the services in a datacenter", syntax::lenient("[options]"),
       "The same as `$0 catalog services`.", "$0 services list -tags", services},
  };
}

}  // namespace troupe::gateway::cli
