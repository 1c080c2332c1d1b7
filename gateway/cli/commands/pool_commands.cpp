// join, force-leave, keyring, keygen.
#include <algorithm>
#include <array>
#include <map>

#include <fmt/format.h>
#include <openssl/rand.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/limits/gossip.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::size_t gossip_key_bytes = 32;

int join(command_context& ctx) {
  bool wan = false;
  ctx.flags.add("wan", &wan,
                "Join the WAN gossip pool, which federates the servers of all datacenters.");
  if (const auto done = ctx.parse())
    return *done;
  int joined = 0;
  for (const auto& address : ctx.flags.rest()) {
    api_client::parameters query;
    if (wan)
      query.emplace_back("wan", "1");
    const auto answer = ctx.client.expect("PUT", "/v1/agent/join/" + escape(address, false), query);
    if (answer)
      ++joined;
    else
      failed_request(ctx, fmt::format("Error joining address '{}'", address), answer.error());
  }
  if (joined == 0)
    return ctx.fail("Failed to join any nodes.");
  ctx.out(fmt::format("Successfully joined cluster by contacting {} nodes.\n", joined));
  return 0;
}

// Servers that have restarted since a node failed know it only from the catalog.
bool is_failed_outside_gossip(command_context& ctx, const std::string& node) {
  const auto failed =
      ctx.client.expect<object_list>("GET", "/v1/health/node/" + escape(node, false),
                                     {{"filter", "CheckID == serfHealth and Status == critical"}});
  if (!failed || failed->value.empty())
    return false;
  const auto members = ctx.client.expect<object_list>("GET", "/v1/agent/members");
  return members && std::ranges::none_of(members->value, [&](const auto& member) {
           return messages::folded(text_at(member, "Name")) == messages::folded(node);
         });
}

int deregister_failed_node(command_context& ctx, const std::string& node) {
  const auto removed =
      ctx.client.expect("PUT", "/v1/catalog/deregister", {},
                        boost::json::serialize(boost::json::object{{"Node", node}}));
  if (!removed)
    return failed_request(ctx, "Error removing the node from the catalog", removed.error());
  ctx.out("The node is no longer a gossip member. It was removed from the catalog.\n");
  return 0;
}

int force_leave(command_context& ctx) {
  bool prune = false;
  bool wan = false;
  ctx.flags.add("prune", &prune, "Also remove the member from the member list.")
      .add("wan", &wan, "Act on the WAN gossip pool.");
  if (const auto done = ctx.parse())
    return *done;
  api_client::parameters query;
  if (prune)
    query.emplace_back("prune", "1");
  if (wan)
    query.emplace_back("wan", "1");
  const auto& node = ctx.flags.rest().front();
  const auto answer =
      ctx.client.expect("PUT", "/v1/agent/force-leave/" + escape(node, false), query);
  if (answer)
    return 0;
  if (answer.error().http_status == 500 && !wan && is_failed_outside_gossip(ctx, node))
    return deregister_failed_node(ctx, node);
  return failed_request(ctx, "Error force leaving", answer.error());
}

// -- keyring -------------------------------------------------------------------

struct keyring_options {
  std::string install;
  std::string use;
  std::string remove;
  bool list = false;
  bool list_primary = false;
  std::int64_t relay_factor = 0;
  bool local_only = false;

  bool lists() const { return list || list_primary; }
  int actions() const {
    return static_cast<int>(list) + static_cast<int>(list_primary) +
           static_cast<int>(!install.empty()) + static_cast<int>(!use.empty()) +
           static_cast<int>(!remove.empty());
  }
};

std::string misuse_of_keyring(const keyring_options& options) {
  constexpr int most = messages::limits::query_relay_factor_max;
  if (options.actions() > 1)
    return "Only a single action is allowed";
  if (options.relay_factor < 0 || options.relay_factor > most)
    return fmt::format("Error parsing relay factor: Relay factor must be in range: [0, {}]", most);
  if (options.local_only && !options.lists())
    return "Error validating local-only: local-only can only be set for list requests";
  return {};
}

// "WAN:" and its keys, each with how many of the pool's members have it.
std::string pool_text(const boost::json::object& pool, std::string_view keys) {
  std::string text =
      "\n" + (bool_at(pool, "WAN") ? std::string("WAN") : text_at(pool, "Datacenter") + " (LAN)") +
      ":\n";
  const auto messages = object_at(pool, "Messages");
  for (const auto& each : messages)
    text += fmt::format("  ===> {}: {}\n", std::string_view(each.key()),
                        text_at(messages, std::string_view(each.key())));
  std::map<std::string, std::string> sorted;
  const auto counts = object_at(pool, keys);
  for (const auto& each : counts)
    sorted[std::string(each.key())] = number_at(counts, std::string_view(each.key()));
  for (const auto& [key, count] : sorted)
    text += fmt::format("  {} [{}/{}]\n", key, count, number_at(pool, "NumNodes"));
  return text;
}

int list_keys(const keyring_options& options, api_client::parameters query,
              const command_context& ctx) {
  if (!ctx.is_json())
    ctx.out(options.list ? "==> Gathering installed encryption keys...\n"
                         : "==> Gathering installed primary encryption keys...\n");
  if (options.local_only)
    query.emplace_back("local-only", "true");
  const auto answer = ctx.client.expect<object_list>("GET", "/v1/operator/keyring", query);
  if (!answer)
    return failed_request(ctx, "error", answer.error());
  if (ctx.is_json()) {
    show_json(answer->body, ctx);
    return 0;
  }
  for (const auto& pool : answer->value)
    ctx.out(pool_text(pool, options.list ? "Keys" : "PrimaryKeys"));
  return 0;
}

struct key_change {
  const char* says;
  const char* method;
  const std::string& key;
};

int change_keys(const api_client& client, const key_change& what,
                const api_client::parameters& query, const terminal& with) {
  with.out(fmt::format("==> {}\n", what.says));
  const boost::json::object body{{"Key", what.key}};
  const auto answer =
      client.expect(what.method, "/v1/operator/keyring", query, boost::json::serialize(body));
  if (!answer)
    return failed_request(with, "error", answer.error());
  return 0;
}

int keyring(command_context& ctx) {
  keyring_options options;
  ctx.add_format_flag("Output format of a list: pretty or json.");
  ctx.flags.add("install", &options.install, "Install this key on every member.")
      .add("list", &options.list, "List the installed keys and how many members have each.")
      .add("list-primary", &options.list_primary,
           "List the primary keys, which members encrypt with.")
      .add("local-only", &options.local_only, "List only the keys of the local datacenter.")
      .add("relay-factor", &options.relay_factor,
           "Number of extra members, 0 to 5, that relay each response. Use it on lossy networks.")
      .add("remove", &options.remove,
           "Remove this key from every member. The primary key cannot be removed.")
      .add("use", &options.use, "Make this installed key the primary key on every member.");
  if (const auto done = ctx.parse())
    return *done;
  if (options.actions() == 0)
    return ctx.usage_error("One of -list, -list-primary, -install, -use and -remove is required");
  if (const auto why = misuse_of_keyring(options); !why.empty())
    return ctx.fail(why);
  api_client::parameters query;
  if (options.relay_factor != 0)
    query.emplace_back("relay-factor", std::to_string(options.relay_factor));
  if (options.lists())
    return list_keys(options, query, ctx);
  if (!options.install.empty())
    return change_keys(ctx.client,
                       {"Installing new gossip encryption key...", "POST", options.install}, query,
                       ctx);
  if (!options.use.empty())
    return change_keys(
        ctx.client, {"Changing primary gossip encryption key...", "PUT", options.use}, query, ctx);
  return change_keys(ctx.client, {"Removing gossip encryption key...", "DELETE", options.remove},
                     query, ctx);
}

int keygen(command_context& ctx) {
  if (const auto done = ctx.parse_without_client())
    return *done;
  std::array<unsigned char, gossip_key_bytes> key{};
  if (RAND_bytes(key.data(), static_cast<int>(key.size())) != 1)
    return ctx.fail("Error reading random data");
  std::string text;
  messages::append_base64(text, {reinterpret_cast<const char*>(key.data()), key.size()});
  ctx.out(text + "\n");
  return 0;
}

}  // namespace

std::vector<command> pool_commands() {
  return {
      {"join", "Join the agent to a cluster", syntax::strict("[options] ADDRESS..."),
       "Makes the agent join a cluster by contacting existing members at the given addresses. "
       "Fails only if none can be joined.",
       "$0 join 10.0.0.1", join},
      {"force-leave", "Force a failed member into the left state", syntax::strict("[options] NODE"),
       "Marks a failed member as left, so that the cluster stops trying to reconnect to it. A "
       "server is also removed from the Raft configuration. A failed node that only the catalog "
       "still lists is deregistered, which also needs node:write.",
       "$0 force-leave web-3", force_leave},
      {"keyring", "Manage gossip encryption keys",
       syntax::lenient("[options]", {"install", "use", "remove"}),
       "Lists or changes the gossip encryption keys of all members. To rotate the key, run "
       "-install and -use with the new key, then -remove with the old one.",
       "$0 keyring -list\n$0 keyring -install \"$NEW\" && $0 keyring -use \"$NEW\"", keyring},
      {"keygen", "Generate a gossip encryption key", syntax::lenient(""),
       "Prints a random 32-byte key in Base64, for the agent's encrypt setting.",
       "$0 agent -encrypt \"$($0 keygen)\" -data-dir=/var/lib/troupe", keygen},
  };
}

}  // namespace troupe::gateway::cli
