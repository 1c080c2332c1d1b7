// services export, exported-services, imported-services: the services shared with cluster peers.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/peer_names.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds/exported_services.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/service_spelling.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

namespace config_entries = messages::config_entries;
using messages::ExportedServices;
using messages::ServiceConsumer;

// "a,b" given once or many times.
std::vector<std::string> names_in(const std::vector<std::string>& given) {
  std::vector<std::string> all;
  for (const auto& each : given) {
    for (std::size_t at = 0; at <= each.size();) {
      const auto end = std::min(each.find(',', at), each.size());
      if (end > at)
        all.push_back(each.substr(at, end - at));
      at = end + 1;
    }
  }
  return all;
}

// From the primary datacenter, whose index the write must present. Empty if there is no entry.
messages::result<ExportedServices> find_exports(const api_client& client) {
  const auto answer = client.expect("GET", "/v1/config/exported-services/default",
                                    {{"primary", ""}}, {}, {200, 404});
  if (!answer)
    return answer.error();
  ExportedServices exports;
  exports.set_kind(config_entries::kind_traits<messages::ExportedServices>::name);
  exports.set_name(config_entries::default_name);
  if (answer->status == 200) {
    auto entry = config_entries::read_json(answer->body);
    if (!entry)
      return entry.error();
    exports = std::move(*entry->mutable_exported_services());
  }
  return exports;
}

messages::ExportedService& service_in(ExportedServices& exports, const std::string& name) {
  auto& services = *exports.mutable_services();
  const auto found =
      std::ranges::find_if(services, [&](const auto& each) { return each.name() == name; });
  if (found != services.end())
    return *found;
  auto& added = *services.Add();
  added.set_name(name);
  return added;
}

void add_consumer(messages::ExportedService& service, const ServiceConsumer& consumer) {
  const auto& consumers = service.consumers();
  if (std::ranges::none_of(consumers, [&](const auto& each) {
        return messages::folded(each.peer()) == consumer.peer() &&
               each.partition() == consumer.partition();
      }))
    *service.add_consumers() = consumer;
}

// With check-and-set. False: the error has been shown.
bool store_exports(const api_client& client, const ExportedServices& exports,
                   const std::string& doing, const terminal& with) {
  const auto answer =
      client.expect<bool>("PUT", "/v1/config", {{"cas", std::to_string(exports.modify_index())}},
                          messages::to_json(exports));
  if (!answer)
    failed_request(with, doing, answer.error());
  else if (!answer->value)
    with.err("Error: the exported-services config entry was modified concurrently; try again\n");
  return answer && answer->value;
}

void warn_of_unknown_service(const api_client& client, const std::string& name,
                             const terminal& with) {
  if (name == "*")
    return;
  const auto listed = client.quiet().expect<json_object>("GET", "/v1/catalog/services");
  if (!listed)
    return;
  std::vector<std::string> known;
  for (const auto& each : listed->value)
    known.emplace_back(each.key());
  if (std::ranges::find(known, name) != known.end())
    return;
  if (const auto other = std::ranges::find(known, messages::folded(name), messages::folded);
      other != known.end())
    return with.err("Warning: " + messages::spelling_mismatch(name, *other) + ".\n");
  // The list omits what the token cannot read, while the chain is refused. A service that
  // redirects or splits to others needs no instances.
  const auto chain =
      client.expect<json_object>("GET", "/v1/discovery-chain/" + escape(name, false));
  if (!chain && (chain.error().http_status == 0 || chain.error().http_status == 403))
    return;
  const auto targets =
      object_at(object_at(chain ? chain->value : json_object(), "Chain"), "Targets");
  for (const auto& each : targets) {
    if (text_at(object_at(targets, each.key()), "Service") != name)
      return;
  }
  with.err(fmt::format("Warning: no service \"{}\" is registered.{}\n", name,
                       name_suggestion(name, known)));
}

// The peers of the entries with this name, which may be "*".
std::vector<std::string> consumers_of(const ExportedServices& exports, const std::string& name) {
  std::set<std::string> peers;
  for (const auto& service : exports.services()) {
    if (messages::folded(service.name()) != messages::folded(name))
      continue;
    for (const auto& each : service.consumers())
      peers.insert(each.peer());
  }
  return {peers.begin(), peers.end()};
}

void remove_consumers(ExportedServices& exports, const std::string& name,
                      const std::vector<std::string>& peers) {
  auto& services = *exports.mutable_services();
  for (auto& service : services) {
    if (messages::folded(service.name()) != messages::folded(name))
      continue;
    auto& consumers = *service.mutable_consumers();
    consumers.erase(std::remove_if(consumers.begin(), consumers.end(),
                                   [&](const auto& each) { return has_name(peers, each.peer()); }),
                    consumers.end());
  }
  // The server refuses a service without consumers.
  services.erase(std::remove_if(services.begin(), services.end(),
                                [](const auto& each) { return each.consumers().empty(); }),
                 services.end());
}

// From all peers if `peers` is empty. A misspelt name is an error: the export would go on.
int remove_export(const api_client& client, ExportedServices exports, const std::string& name,
                  const std::vector<std::string>& peers, const terminal& with) {
  const auto current = consumers_of(exports, name);
  auto by_wildcard = name == "*" ? std::vector<std::string>() : consumers_of(exports, "*");
  std::erase_if(by_wildcard,
                [&](const auto& peer) { return !peers.empty() && !has_name(peers, peer); });
  if (current.empty() && by_wildcard.empty()) {
    std::vector<std::string> names;
    for (const auto& each : exports.services())
      names.push_back(each.name());
    with.err(fmt::format("Error: service \"{}\" is not in the exported-services config entry.{}\n",
                         name, name_suggestion(name, names)));
    return 1;
  }
  for (const auto& peer : peers) {
    if (has_name(current, peer) || has_name(by_wildcard, peer))
      continue;
    with.err(
        fmt::format("Error: service \"{}\" is not exported to \"{}\"; nothing was changed.{}\n",
                    name, peer, name_suggestion(peer, current)));
    return 1;
  }
  auto removed = current;
  std::erase_if(removed,
                [&](const auto& peer) { return !peers.empty() && !has_name(peers, peer); });
  if (!removed.empty()) {
    remove_consumers(exports, name, removed);
    if (!store_exports(client, exports, fmt::format("Error removing the export of \"{}\"", name),
                       with))
      return 1;
    with.out(fmt::format("Removed the export of service \"{}\" to {}\n", name,
                         fmt::join(removed, ", ")));
  }
  if (by_wildcard.empty())
    return 0;
  with.err(fmt::format(
      "Error: service \"{}\" is still exported to {} by \"*\". Export the other services by name, "
      "then remove \"*\".\n",
      name, fmt::join(by_wildcard, ", ")));
  return 1;
}

int export_service(command_context& ctx) {
  std::string name;
  std::vector<std::string> peers;
  std::vector<std::string> partitions;
  bool remove = false;
  ctx.flags.add("name", &name, "Name of the service to export, or * for all services. Required.")
      .add("consumer-peers", &peers, "Comma-separated names of the cluster peers to export to.")
      .add("remove", &remove,
           "Stop exporting the service to -consumer-peers, or without that flag to all peers.")
      .add("consumer-partitions", &partitions,
           "Not supported: admin partitions are a Consul Enterprise feature.");
  if (const auto done = ctx.parse())
    return *done;
  peers = names_in(peers);
  partitions = names_in(partitions);
  if (name.empty())
    return ctx.usage_error("Missing the required -name flag");
  if (remove && !partitions.empty())
    return ctx.usage_error("-remove cannot be used with -consumer-partitions");
  // An empty -consumer-peers, as from an unset variable, must not mean all peers.
  if (peers.empty() && partitions.empty() && (!remove || ctx.flags.given("consumer-peers")))
    return ctx.usage_error("Missing the required -consumer-peers flag");
  auto exports = find_exports(ctx.client);
  if (!exports)
    return failed_request(ctx, "Error reading exported services", exports.error());
  if (remove)
    return remove_export(ctx.client, *std::move(exports), name, peers, ctx);
  if (config_entries::is_never_exported(name))
    return ctx.fail(fmt::format("Error: the servers' own service \"{}\" cannot be exported", name));
  auto& service = service_in(*exports, name);
  for (const auto& each : peers) {
    ServiceConsumer consumer;
    consumer.set_peer(messages::folded(each));
    add_consumer(service, consumer);
  }
  for (const auto& each : partitions) {
    ServiceConsumer consumer;
    consumer.set_partition(each);
    add_consumer(service, consumer);
  }
  if (!store_exports(ctx.client, *exports, fmt::format("Error exporting service \"{}\"", name),
                     ctx))
    return 1;
  ctx.out(fmt::format("Exported service \"{}\" to {}\n", name, fmt::join(peers, ", ")));
  warn_of_unknown_peers(ctx.client, {peers.begin(), peers.end()}, ctx);
  warn_of_unknown_service(ctx.client, name, ctx);
  return 0;
}

int list_exported(command_context& ctx) {
  std::string filter;
  ctx.add_format_flag();
  ctx.flags.add("filter", &filter, "Filter expression to apply to the exported services.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  if (!filter.empty())
    query.emplace_back("filter", filter);
  const auto answer = ctx.client.expect<object_list>("GET", "/v1/exported-services", query);
  if (!answer)
    return failed_request(ctx, "Error reading exported services", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  std::vector<std::vector<std::string>> rows{{"Service", "Consumer Peers"}};
  for (const auto& each : answer->value) {
    const auto peers = strings_in(object_at(each, "Consumers"), "Peers");
    rows.push_back({text_at(each, "Service"), fmt::format("{}", fmt::join(peers, ", "))});
  }
  ctx.out(rows.size() > 1 ? table(rows) : "No exported services found\n");
  return 0;
}

int list_imported(command_context& ctx) {
  std::string filter;
  ctx.add_format_flag();
  ctx.flags.add("filter", &filter, "Filter expression to apply to the imported services.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  if (!filter.empty())
    query.emplace_back("filter", filter);
  const auto answer = ctx.client.expect<object_list>("GET", "/v1/imported-services", query);
  if (!answer)
    return failed_request(ctx, "Error reading imported services", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  std::vector<std::vector<std::string>> rows{{"Service", "Source Peer"}};
  for (const auto& each : answer->value) {
    // The peer chooses the names, so they may hold terminal control characters.
    rows.push_back({messages::in_one_line(text_at(each, "Service")), text_at(each, "SourcePeer")});
  }
  ctx.out(rows.size() > 1 ? table(rows) : "No imported services found\n");
  return 0;
}

}  // namespace

std::vector<command> export_commands() {
  return {
      {"services export", "Export a service to cluster peers", syntax::strict("[options]"),
       "Adds a service to the exported-services config entry. The named peers can then "
       "discover it, and reach it through a mesh gateway if intentions allow. A peering or service "
       "that does not exist gets a warning.\n\nWith -remove, the exit code is 1 if the service was "
       "not exported to a named peer, or is still exported by *.",
       "$0 services export -name=web -consumer-peers=east,west\n"
       "$0 services export -name=web -consumer-peers=west -remove",
       export_service},
      {"services exported-services", "List exported services", syntax::lenient("[options]"),
       "Lists the services in the exported-services config entry, with their consumer peers.",
       "$0 services exported-services -format=json", list_exported},
      {"services imported-services", "List imported services", syntax::lenient("[options]"),
       "Lists the services that cluster peers export to this cluster.",
       "$0 services imported-services -filter='SourcePeer == east'", list_imported},
  };
}

}  // namespace troupe::gateway::cli
