// operator usage: how many services and nodes there are, and who causes the load.
#include <cstdlib>
#include <map>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

constexpr std::size_t column_gap = 6;

using rows = std::vector<std::vector<std::string>>;
using usage_by_datacenter = std::map<std::string, json::object>;

std::int64_t count_in(const json::object& usage, std::string_view name) {
  return std::strtoll(number_at(usage, name).c_str(), nullptr, 10);
}

// Without the blanks at its end, as scripts know it.
std::string usage_text(const rows& all) {
  const auto text = table(all, column_gap);
  return text.substr(0, text.find_last_not_of(" \n") + 1) + "\n";
}

std::string table_of_services(const usage_by_datacenter& all, bool names_datacenters) {
  rows out{{"Services", "Service instances"}};
  std::int64_t services = 0;
  std::int64_t instances = 0;
  for (const auto& [datacenter, usage] : all) {
    out.push_back({number_at(usage, "Services"), number_at(usage, "BillableServiceInstances")});
    services += count_in(usage, "Services");
    instances += count_in(usage, "BillableServiceInstances");
  }
  if (!names_datacenters)
    return usage_text(out);
  out.front().insert(out.front().begin(), "Datacenter");
  auto row = out.begin();
  for (const auto& [datacenter, usage] : all)
    (++row)->insert(row->begin(), datacenter);
  out.push_back({"", "", ""});
  out.push_back({"Total", std::to_string(services), std::to_string(instances)});
  return usage_text(out);
}

std::string table_of_nodes(const usage_by_datacenter& all) {
  rows out{{"Datacenter", "Count"}};
  std::int64_t nodes = 0;
  for (const auto& [datacenter, usage] : all) {
    out.push_back({datacenter, number_at(usage, "Nodes")});
    nodes += count_in(usage, "Nodes");
  }
  out.push_back({"", ""});
  out.push_back({"Total", std::to_string(nodes)});
  return usage_text(out);
}

std::string table_of_mesh(const usage_by_datacenter& all, bool names_datacenters) {
  rows out{{"Type", "Service instances"}};
  if (names_datacenters)
    out.front().insert(out.front().begin(), "Datacenter");
  std::int64_t instances = 0;
  for (const auto& [datacenter, usage] : all) {
    const auto kinds = object_at(usage, "ConnectServiceInstances");
    std::map<std::string, std::string> sorted;
    for (const auto& kind : kinds)
      sorted[std::string(kind.key())] = number_at(kinds, kind.key());
    for (const auto& [kind, count] : sorted) {
      out.push_back({kind, count});
      if (names_datacenters)
        out.back().insert(out.back().begin(), datacenter);
      instances += std::strtoll(count.c_str(), nullptr, 10);
    }
  }
  if (names_datacenters) {
    out.push_back({"", "", ""});
    out.push_back({"Total", "", std::to_string(instances)});
  }
  return usage_text(out);
}

std::string billable_totals(const usage_by_datacenter& all) {
  std::int64_t total = 0;
  std::string lines;
  for (const auto& [datacenter, usage] : all) {
    total += count_in(usage, "BillableServiceInstances");
    lines += fmt::format("{} Billable Service Instances: {}\n", datacenter,
                         number_at(usage, "BillableServiceInstances"));
  }
  return fmt::format("Billable Service Instances Total: {}\n{}", total, lines);
}

int show_instances(command_context& ctx) {
  bool of_all = false;
  bool only_billable = false;
  bool only_mesh = false;
  ctx.add_format_flag();
  ctx.flags.add("all-datacenters", &of_all, "Report on all known datacenters.")
      .add("billable", &only_billable,
           "Report only regular service instances, without proxies and gateways.")
      .add("connect", &only_mesh, "Report only service mesh instances.");
  if (const auto done = ctx.parse())
    return *done;
  if (only_billable && only_mesh)
    return ctx.fail("Cannot specify both -billable and -connect flags");
  api_client::parameters query;
  if (of_all)
    query.emplace_back("global", "");
  const auto answer = ctx.client.expect<json_object>("GET", "/v1/operator/usage", query);
  if (!answer)
    return failed_request(ctx, "Error fetching usage information", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  usage_by_datacenter all;
  const auto usage = object_at(answer->value, "Usage");
  for (const auto& each : usage)
    all[std::string(each.key())] = object_at(usage, each.key());
  if (!only_mesh)
    ctx.out(billable_totals(all) + "\nBillable Services\n" + table_of_services(all, of_all) +
            "\nNodes\n" + table_of_nodes(all) + "\n");
  if (!only_billable)
    ctx.out("Connect Services\n" + table_of_mesh(all, of_all));
  return 0;
}

int show_callers(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<object_list>("GET", "/v1/agent/callers");
  if (!answer)
    return failed_request(ctx, "Error fetching the agent's callers", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  rows lines{{"Origin", "Accessor ID", "Load", "Reads/s", "Writes/s", "Bytes/s", "Shed/s"}};
  for (const auto& caller : answer->value) {
    const auto figure = [&](std::string_view name, int decimals) {
      const auto* value = caller.if_contains(name);
      return fmt::format("{:.{}f}", value && value->is_number() ? value->to_number<double>() : 0,
                         decimals);
    };
    const auto accessor = text_at(caller, "AccessorID");
    lines.push_back({text_at(caller, "Origin"), accessor.empty() ? "-" : accessor,
                     figure("Load", 3), figure("Reads", 1), figure("Writes", 1), figure("Bytes", 0),
                     figure("Shed", 1)});
  }
  ctx.out(table(lines));
  return 0;
}

// Consul has such a report in its paid edition alone: the agent says so.
int report_utilization(command_context& ctx) {
  std::string message;
  std::string output;
  bool only_today = false;
  bool is_sure = false;
  ctx.flags.add("message", &message, "Accepted for compatibility; has no effect.")
      .add("output", &output, "Accepted for compatibility; has no effect.")
      .add("today-only", &only_today, "Accepted for compatibility; has no effect.")
      .add("y", &is_sure, "Accepted for compatibility; has no effect.");
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<json_object>("GET", "/v1/operator/utilization");
  if (!answer)
    return failed_request(ctx, "Error generating utilization report", answer.error());
  ctx.out(answer->body);
  return 0;
}

}  // namespace

std::vector<command> usage_commands() {
  return {
      {"operator utilization", "Request a license report (Consul Enterprise only)",
       syntax::lenient("[options]"),
       "License utilization reports are a Consul Enterprise feature and are not implemented, "
       "so this command fails as it does in Consul CE. Use `$0 operator usage instances` to "
       "count nodes and services.",
       "$0 operator utilization", report_utilization},
      {"operator usage callers", "List the callers that cause an agent's load",
       syntax::strict("[options]"),
       "Lists the heaviest callers of one agent over about the last ten seconds, by address or "
       "node and by token. Load is estimated from requests and bytes, not measured. Shed requests "
       "got 429 or 503. Query a server to see all agents that use it. Requires agent:read.",
       "$0 operator usage callers -http-addr=10.0.0.1:8500", show_callers},
      {"operator usage instances", "Count nodes and service instances",
       syntax::lenient("[options]"),
       "Counts the nodes, services and service instances in a datacenter.",
       "$0 operator usage instances -all-datacenters", show_instances}};
}

}  // namespace troupe::gateway::cli
