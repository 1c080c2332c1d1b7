// catalog instances, operator external-checks.
#include <string>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/lookup_flags.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::cli {

namespace {

std::vector<std::string> instance_columns(const boost::json::object& row) {
  const auto node = object_at(row, "Node");
  const auto service = object_at(row, "Service");
  std::string status = "passing";
  for (const auto& check : objects_in(row, "Checks")) {
    if (const auto own = text_at(check, "Status"); own != "passing" && status != "critical")
      status = own;
  }
  const auto address = text_at(text_at(service, "Address").empty() ? node : service, "Address");
  const auto peer = text_at(node, "PeerName");
  return {text_at(service, "Service"),
          text_at(service, "ID"),
          text_at(node, "Node"),
          messages::host_port(address, number_at(service, "Port")),
          status,
          peer.empty() ? text_at(node, "Datacenter") : peer + ".peer",
          fmt::format("{}", fmt::join(strings_in(service, "Tags"), ","))};
}

int list_instances(command_context& ctx) {
  std::string service;
  std::string filter;
  std::vector<std::string> tags;
  bool passing = false;
  lookup_flags lookup;
  ctx.flags.add("service", &service, "List only this service. Required for several datacenters.")
      .add("filter", &filter, "Filter expression to apply to the instances.")
      .add("passing", &passing, "List only instances whose checks all pass.")
      .add("tag", &tags, "List only instances with this tag. Can be repeated.");
  lookup.add_flags(ctx.flags);
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  lookup.add_to(query);
  if (!filter.empty())
    query.emplace_back("filter", filter);
  if (passing)
    query.emplace_back("passing", "");
  for (const auto& tag : tags)
    query.emplace_back("tag", tag);
  const auto response = ctx.client.expect<object_list>(
      "GET",
      service.empty() ? "/v1/health/services" : "/v1/health/service/" + escape(service, false),
      query);
  if (!response)
    return failed_request(ctx, "Error listing instances", response.error());
  std::vector<std::vector<std::string>> rows{
      {"Service", "ID", "Node", "Address", "Status", "DC", "Tags"}};
  for (const auto& row : response->value)
    rows.push_back(instance_columns(row));
  if (ctx.is_json())
    show_json(response->body, ctx);
  else if (rows.size() == 1)
    ctx.err("No instances match the given query - try expanding your search.\n");
  else
    ctx.out(table(rows));
  return report_gaps(*response, ctx);
}

int show_external_checks(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto response = ctx.client.expect<json_object>("GET", "/v1/operator/external-checks");
  if (!response)
    return failed_request(ctx, "Error reading the external checks", response.error());
  const auto& all = response->value;
  std::vector<std::vector<std::string>> rows{{"Checker", "Assigned", "Running", "Networks"}};
  for (const auto& each : objects_in(all, "Checkers"))
    rows.push_back({text_at(each, "Node"), number_at(each, "Assigned"), number_at(each, "Running"),
                    fmt::format("{}", fmt::join(strings_in(each, "AllowedCIDRs"), ","))});
  if (ctx.is_json())
    show_json(response->body, ctx);
  else
    ctx.out(fmt::format("{}\nChecks: {}, running: {}, unassigned: {}\n", table(rows),
                        number_at(all, "Checks"), number_at(all, "Running"),
                        number_at(all, "Unassigned")));
  return number_at(all, "Checks") == number_at(all, "Running") ? 0 : 2;
}

}  // namespace

std::vector<command> health_commands() {
  return {
      {"catalog instances", "List service instances with their health", syntax::strict("[options]"),
       "Lists the instances of all services, or of one. With -service, -datacenter can\n"
       "be * or a list. Exits with 2 if the result is partial.",
       "$0 catalog instances -passing\n$0 catalog instances -service=web -datacenter='*'",
       list_instances},
      {"operator external-checks", "Show the agents that check external nodes",
       syntax::strict("[options]"),
       "Shows how the checks of external nodes are shared among agents. Exits with 2\n"
       "unless all of them are running.",
       "$0 operator external-checks", show_external_checks},
  };
}

}  // namespace troupe::gateway::cli
