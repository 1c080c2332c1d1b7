// peering generate-token, establish, list, read, delete, exported-services.
#include <algorithm>
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "gateway/cli/commands/peer_names.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"

namespace troupe::gateway::cli {

namespace {

namespace json = boost::json;

// The flags of a command about one peering.
struct peering_flags {
  void add_meta(messages::go_flags& flags) {
    flags.add("meta", &meta, "Metadata of the peering, as key=value. May be repeated.");
  }

  std::optional<int> parse(command_context& ctx) {
    ctx.flags.add("name", &name, "This cluster's name for the peer. Required.");
    if (const auto done = ctx.parse())
      return done;
    if (name.empty())
      return ctx.usage_error("Missing the required -name flag");
    return std::nullopt;
  }

  json::object body() const { return {{"PeerName", name}, {"Meta", json::value_from(meta)}}; }
  std::string path() const { return "/v1/peering/" + escape(name, false); }

  std::string name;
  std::map<std::string, std::string> meta;
};

int generate_peering_token(command_context& ctx) {
  peering_flags given;
  std::vector<std::string> lists;
  given.add_meta(ctx.flags);
  ctx.add_format_flag();
  ctx.flags.add("server-external-addresses", &lists,
                "Comma-separated HOST:PORT addresses that the peer dials instead of this "
                "cluster's servers, such as a TCP load balancer. May be repeated.");
  if (const auto done = given.parse(ctx))
    return *done;
  auto body = given.body();
  auto& addresses = body["ServerExternalAddresses"].emplace_array();
  for (const auto& list : lists) {
    for (const auto address : std::views::split(list, ','))
      addresses.emplace_back(std::string(address.begin(), address.end()));
  }
  const auto answer =
      ctx.client.expect<json_object>("POST", "/v1/peering/token", {}, json::serialize(body));
  if (!answer)
    return failed_request(ctx, "Error generating peering token for " + given.name, answer.error());
  if (ctx.is_json())
    show_json(answer->body, ctx);
  else
    ctx.out(text_at(answer->value, "PeeringToken") + "\n");
  return 0;
}

int establish_peering(command_context& ctx) {
  peering_flags given;
  std::string argument;
  given.add_meta(ctx.flags);
  ctx.flags.add("peering-token", &argument,
                "The token from the other cluster, @FILE, or - for standard input. Required.");
  if (const auto done = given.parse(ctx))
    return *done;
  if (argument.empty())
    return ctx.usage_error("Missing the required -peering-token flag");
  const auto token = text_argument(argument, ctx);
  if (!token)
    return failed_request(ctx, "Error reading the peering token", token.error());
  auto body = given.body();
  body["PeeringToken"] = *token;
  const auto answer = ctx.client.expect("POST", "/v1/peering/establish", {}, json::serialize(body));
  if (!answer)
    return failed_request(ctx, "Error establishing peering for " + given.name, answer.error());
  ctx.out(fmt::format("Successfully established peering connection with {}\n", given.name));
  return 0;
}

std::string count_of(const json::object& status, std::string_view name) {
  return std::to_string(strings_in(status, name).size());
}

// Without a round trip there is no connection, or the response is not the leader's.
std::string lag_of(const json::object& status) {
  return status.contains("RoundTripMs") ? number_at(status, "LagMs") + "ms" : "-";
}

int list_peerings(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect<object_list>("GET", "/v1/peerings");
  if (!answer)
    return failed_request(ctx, "Error listing peerings", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  std::vector<std::vector<std::string>> rows{
      {"Name", "State", "Imported Svcs", "Exported Svcs", "Meta", "Lag"}};
  std::string problems;
  for (const auto& peering : answer->value) {
    const auto status = object_at(peering, "StreamStatus");
    rows.push_back({text_at(peering, "Name"), text_at(peering, "State"),
                    count_of(status, "ImportedServices"), count_of(status, "ExportedServices"),
                    pairs_of(object_at(peering, "Meta")), lag_of(status)});
    if (const auto problem = text_at(status, "Problem"); !problem.empty())
      problems += fmt::format("{}: {}\n", text_at(peering, "Name"), problem);
  }
  ctx.out(rows.size() > 1 ? table(rows) : "There are no peering connections.\n");
  // Standard output stays a table.
  ctx.err(problems);
  return 0;
}

std::string line_if_set(std::string_view label, const std::string& value) {
  return value.empty() ? std::string() : fmt::format("{}{}\n", label, value);
}

std::string peering_text(const json::object& peering) {
  const auto status = object_at(peering, "StreamStatus");
  auto text = fmt::format("Name:         {}\nID:           {}\n", text_at(peering, "Name"),
                          text_at(peering, "ID")) +
              line_if_set("DeletedAt:    ", text_at(peering, "DeletedAt")) +
              line_if_set("State:        ", text_at(peering, "State")) +
              line_if_set("Problem:      ", text_at(status, "Problem"));
  const auto meta = object_at(peering, "Meta");
  text += meta.empty() ? "" : "Meta:\n";
  for (const auto& [key, value] : meta)
    text += fmt::format("    {}={}\n", std::string_view(key), text_at(meta, key));
  text += fmt::format(
      "\nPeer ID:               {}\nPeer Server Name:      {}\nPeer CA Pems:          {}\n",
      text_at(peering, "PeerID"), text_at(peering, "PeerServerName"),
      count_of(peering, "PeerCAPems"));
  text += line_if_set("Peer CA Expires:       ", text_at(status, "RootsExpire"));
  if (const auto addresses = strings_in(peering, "PeerServerAddresses"); !addresses.empty())
    text += fmt::format("Peer Server Addresses:\n    {}\n", fmt::join(addresses, "\n    "));
  text += fmt::format(
      "\nImported Services: {}\nExported Services: {}\n\nLast Heartbeat:    {}\n"
      "Last Send:         {}\nLast Receive:      {}\n",
      count_of(status, "ImportedServices"), count_of(status, "ExportedServices"),
      text_at(status, "LastHeartbeat"), text_at(status, "LastSend"),
      text_at(status, "LastReceive"));
  if (const auto* trip = status.if_contains("RoundTripMs"); trip != nullptr && trip->is_number())
    text += fmt::format("Round Trip:        {:.1f}ms\nLag:               {}\n",
                        trip->to_number<double>(), lag_of(status));
  return text + line_if_set("Synced Until:      ", text_at(status, "SyncedUntil")) +
         fmt::format("\nCreate Index: {}\nModify Index: {}\n", number_at(peering, "CreateIndex"),
                     number_at(peering, "ModifyIndex"));
}

// Unset: the error has been shown.
std::optional<json_object> fetch_peering(const peering_flags& given, const command_context& ctx) {
  auto answer = ctx.client.expect<json_object>("GET", given.path(), {}, {}, {200, 404});
  if (answer && answer->status == 200)
    return std::move(answer->value);
  if (answer)
    ctx.err(fmt::format("No peering with name {} found.\n", given.name));
  else
    failed_request(ctx, "Error reading peering", answer.error());
  return std::nullopt;
}

int read_peering(command_context& ctx) {
  peering_flags given;
  ctx.add_format_flag();
  if (const auto done = given.parse(ctx))
    return *done;
  const auto found = fetch_peering(given, ctx);
  if (!found)
    return 1;
  if (ctx.is_json())
    show_json(*found, ctx);
  else
    ctx.out(peering_text(*found));
  return 0;
}

int list_peering_exports(command_context& ctx) {
  peering_flags given;
  ctx.add_format_flag();
  if (const auto done = given.parse(ctx))
    return *done;
  const auto found = fetch_peering(given, ctx);
  if (!found)
    return 1;
  const auto names = strings_in(object_at(*found, "StreamStatus"), "ExportedServices");
  if (ctx.is_json())
    show_json(json::value_from(names), ctx);
  else if (!names.empty())
    ctx.out(fmt::format("{}\n", fmt::join(names, "\n")));
  return 0;
}

int delete_peering(command_context& ctx) {
  peering_flags given;
  if (const auto done = given.parse(ctx))
    return *done;
  // The API deletes an unknown peering with 200.
  ctx.client.never_stale();
  const auto found = ctx.client.expect("GET", given.path(), {}, {}, {200, 404});
  if (!found)
    return failed_request(ctx, "Error deleting peering for " + given.name, found.error());
  if (found->status == 404) {
    const auto known = peering_names(ctx.client);
    ctx.err(fmt::format("There is no peering \"{}\"; nothing was deleted.{}\n", given.name,
                        known ? name_suggestion(given.name, *known) : ""));
    return 0;  // as in Consul, so that a teardown script can run twice
  }
  if (const auto answer = ctx.client.expect("DELETE", given.path()); !answer)
    return failed_request(ctx, "Error deleting peering for " + given.name, answer.error());
  ctx.out(fmt::format("Successfully submitted peering connection, {}, for deletion\n", given.name));
  return 0;
}

}  // namespace

std::vector<command> peering_commands() {
  return {
      {"peering generate-token", "Generate a token for another cluster to peer with this one",
       syntax::strict("[options]"),
       "Creates a peering, or replaces its unused token. The token is a secret that works once, "
       "for seven days. Pass it to `$0 peering establish` in the other cluster, whose servers "
       "must reach this cluster's gRPC TLS port.",
       "$0 peering generate-token -name=east\n"
       "$0 peering generate-token -name=east -server-external-addresses=lb.example.com:8503",
       generate_peering_token},
      {"peering establish", "Peer with the cluster that generated a token",
       syntax::strict("[options]"),
       "Redeems a peering token at the other cluster's servers. From then on this cluster's "
       "leader keeps a connection to them, over which both sides export their services.",
       "$0 peering establish -name=west -peering-token=@west.token", establish_peering},
      {"peering list", "List peerings", syntax::lenient("[options]"),
       "Lists the peerings with their state, service counts and lag. Their problems go to "
       "standard error.",
       "$0 peering list", list_peerings},
      {"peering read", "Show a peering", syntax::strict("[options]"),
       "Shows a peering's state and problem, its peer, and the figures of its connection.",
       "$0 peering read -name=west", read_peering},
      {"peering delete", "Delete a peering", syntax::strict("[options]"),
       "Closes the connection and notifies the peer. Both clusters remove what they have imported. "
       "An unknown name is reported on standard error, with exit code 0.",
       "$0 peering delete -name=west", delete_peering},
      {"peering exported-services", "List the services exported to a peer",
       syntax::strict("[options]"),
       "Lists the services that an established peering exports, with wildcards resolved.",
       "$0 peering exported-services -name=west", list_peering_exports},
  };
}

}  // namespace troupe::gateway::cli
