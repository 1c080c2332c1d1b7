// config read, list, write, delete, copy: configuration entries.
#include "gateway/cli/commands/config_commands.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>

#include "actors/system/text_file.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/intention_impact.hpp"
#include "gateway/cli/commands/peer_names.hpp"
#include "gateway/cli/commands/sidecar_impact.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/kinds/exported_services.hpp"
#include "messages/config_entry/named_peers.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/limits/config.hpp"

namespace troupe::gateway::cli {

namespace {

namespace config_entries = messages::config_entries;
using messages::ConfigEntry;
using messages::result;

// Which one is meant.
struct entry_name {
  std::string kind;
  std::string name;

  std::string text() const { return kind + "/" + name; }
  std::string path() const {
    return "/v1/config/" + escape(kind, false) + "/" + escape(name, false);
  }
};

// As the server will store it: proxy-defaults needs no name in its file.
entry_name name_of(ConfigEntry entry) {
  config_entries::find_kind(entry)->normalize(entry);
  return {config_entries::kind_of(entry), config_entries::name_of(entry)};
}

// Only if nobody has written it since.
struct cas_flags {
  bool cas = false;
  std::int64_t modify_index = 0;

  void add_to(messages::go_flags& flags) {
    flags
        .add("cas", &cas,
             "Check-and-set: proceed only if the entry's ModifyIndex equals -modify-index.")
        .add("modify-index", &modify_index,
             "Expected ModifyIndex for -cas. For a write, 0 means that the entry must not exist.");
  }
  api_client::parameters query() const {
    return cas ? api_client::parameters{{"cas", std::to_string(modify_index)}}
               : api_client::parameters{};
  }
};

// A file, or - for standard input; HCL, which JSON is as well.
// Unset: the error was printed.
std::optional<ConfigEntry> entry_in(const std::string& file, const terminal& with) {
  const auto text = file == "-" ? actors::decode_text("standard input", with.read_input())
                                : actors::read_text_file(
                                      file, {.bytes_max = messages::limits::config_file_bytes_max});
  std::vector<std::string> warnings;
  auto entry =
      text ? config_entries::read_hcl(*text, &warnings) : result<ConfigEntry>(text.error());
  for (const auto& warning : warnings)
    with.err("Warning: " + warning + "\n");
  if (entry)
    return *std::move(entry);
  failed_request(with, text ? "Failed to decode config entry input" : "Failed to load data",
                 entry.error());
  return std::nullopt;
}

int read_entry(command_context& ctx) {
  entry_name wanted;
  ctx.flags.add("kind", &wanted.kind, "Kind of the config entry, such as service-defaults.")
      .add("name", &wanted.name, "Name of the config entry.");
  if (const auto done = ctx.parse())
    return *done;
  if (wanted.kind.empty())
    return ctx.fail("Must specify the -kind parameter");
  if (wanted.name.empty())
    return ctx.fail("Must specify the -name parameter");
  const auto answer = ctx.client.expect("GET", wanted.path());
  if (!answer)
    return failed_request(ctx, "Error reading config entry " + wanted.text(), answer.error());
  ctx.out(indented_json(answer->body, "    ") + "\n");
  return 0;
}

int list_entries(command_context& ctx) {
  std::string kind;
  std::string filter;
  ctx.flags.add("kind", &kind, "Kind of the config entries to list. Required.")
      .add("filter", &filter, "Filter expression to apply to the entries.");
  if (const auto done = ctx.parse())
    return *done;
  if (kind.empty())
    return ctx.fail("Must specify the -kind parameter");
  api_client::parameters query;
  if (!filter.empty())
    query.emplace_back("filter", filter);
  const auto answer =
      ctx.client.expect<object_list>("GET", "/v1/config/" + escape(kind, false), query);
  if (!answer)
    return failed_request(ctx, fmt::format("Error listing config entries for kind \"{}\"", kind),
                          answer.error());
  for (const auto& each : answer->value)
    ctx.out(text_at(each, each.contains("Name") ? "Name" : "Kind") + "\n");
  return 0;
}

int write_entry(command_context& ctx) {
  cas_flags only;
  only.add_to(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (!only.cas && only.modify_index != 0)
    return ctx.fail("Cannot specify -modify-index without -cas");
  const auto entry = entry_in(ctx.flags.rest().front(), ctx);
  if (!entry)
    return 1;
  std::string body;
  config_entries::with_definition(
      *entry, [&](const auto& definition) { body = messages::to_json(definition); });
  const auto name = name_of(*entry).text();
  if (entry->has_service_intentions())
    warn_of_cut_traffic(ctx.client, entry->service_intentions(), ctx);
  warn_of_closed_sidecars(ctx.client, *entry, ctx);
  const auto answer = ctx.client.expect<bool>("PUT", "/v1/config", only.query(), body);
  if (!answer)
    return failed_request(ctx, "Error writing config entry " + name, answer.error());
  if (!answer->value)
    return ctx.fail("Config entry not updated: " + name);
  ctx.out("Config entry written: " + name + "\n");
  warn_of_unknown_peers(ctx.client, config_entries::peers_named_in(*entry), ctx);
  for (const auto& each : entry->exported_services().services()) {
    if (config_entries::is_never_exported(each.name()))
      ctx.err(fmt::format("Warning: the servers' own service \"{}\" is never exported.\n",
                          each.name()));
  }
  return 0;
}

// Why the flags name no entry; empty: they do.
std::string_view wrong_target(const std::string& file, const entry_name& given,
                              const cas_flags& only) {
  const bool names_one = !given.kind.empty() || !given.name.empty();
  if (!file.empty() && names_one)
    return "filename can't be used with kind or name";
  if (file.empty() && given.kind.empty())
    return names_one ? "Must specify the -kind parameter"
                     : "Must specify the -kind or -filename parameter";
  if (file.empty() && given.name.empty())
    return "Must specify the -name parameter";
  if (only.cas && only.modify_index <= 0)
    return "Must specify a -modify-index greater than 0 with -cas";
  if (!only.cas && only.modify_index != 0)
    return "Cannot specify -modify-index without -cas";
  return {};
}

int delete_entry(command_context& ctx) {
  std::string file;
  entry_name doomed;
  cas_flags only;
  ctx.flags
      .add("filename", &file, "File that contains the entry to delete, instead of -kind and -name.")
      .add("kind", &doomed.kind, "Kind of the config entry, such as service-defaults.")
      .add("name", &doomed.name, "Name of the config entry.");
  only.add_to(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (const auto why = wrong_target(file, doomed, only); !why.empty())
    return ctx.fail(why);
  if (!file.empty()) {
    const auto entry = entry_in(file, ctx);
    if (!entry)
      return 1;
    doomed = name_of(*entry);
  }
  if (doomed.kind == "service-intentions") {
    messages::ServiceIntentions emptied;
    emptied.set_name(doomed.name);
    warn_of_cut_traffic(ctx.client, emptied, ctx);
  }
  ConfigEntry no_defaults;
  if (doomed.kind == "service-defaults")
    no_defaults.mutable_service_defaults()->set_name(doomed.name);
  else if (doomed.kind == "proxy-defaults")
    no_defaults.mutable_proxy_defaults();
  warn_of_closed_sidecars(ctx.client, std::move(no_defaults), ctx);
  const auto answer = ctx.client.expect<boost::json::value>("DELETE", doomed.path(), only.query());
  if (!answer)
    return failed_request(ctx, "Error deleting config entry " + doomed.text(), answer.error());
  // Without -cas, the response is an empty object.
  if (answer->value != boost::json::value(true) &&
      (only.cas || answer->value != boost::json::value(json_object())))
    return ctx.fail("Config entry not deleted: " + doomed.text());
  ctx.out("Config entry deleted: " + doomed.text() + "\n");
  return 0;
}

struct copied_entry {
  entry_name name;
  std::string body;
  std::string error = {};
};

// What others depend on comes first, and what restricts traffic before the gateways that admit it.
constexpr auto copy_order = std::to_array<std::string_view>(
    {"mesh", "proxy-defaults", "service-defaults", "jwt-provider", "service-intentions",
     "service-resolver", "service-splitter", "service-router", "inline-certificate",
     "file-system-certificate"});

result<std::vector<copied_entry>> entries_to_copy(const api_client& client,
                                                  const std::string& source) {
  std::vector<copied_entry> entries;
  for (const auto& stored : config_entries::stored_kinds()) {
    const std::string kind(stored.name);
    const auto response = client.expect<object_list>("GET", "/v1/config/" + kind, {{"dc", source}});
    if (!response)
      return messages::failure{response.error().code, kind + ": " + response.error().detail};
    if (response->is_filtered)
      return messages::failure{messages::errc::forbidden,
                               "ACLs hide some entries of kind " + kind + " from this token"};
    for (const auto& each : response->value)
      entries.push_back({{kind, text_at(each, each.contains("Name") ? "Name" : "Kind")},
                         boost::json::serialize(each)});
  }
  std::ranges::stable_sort(entries, {}, [](const copied_entry& entry) {
    return std::ranges::find(copy_order, entry.name.kind);
  });
  return entries;
}

int copy_all_entries(command_context& ctx) {
  std::string source;
  ctx.flags.add("source", &source, "The datacenter to copy from. Required.");
  if (const auto done = ctx.parse())
    return *done;
  if (source.empty())
    return ctx.usage_error("Error: name the datacenter to copy from with -source");
  return copy_config_entries(ctx, source);
}

}  // namespace

int copy_config_entries(const command_context& ctx, const std::string& source) {
  auto left = entries_to_copy(ctx.client, source);
  if (!left)
    return failed_request(ctx, "Error reading the config entries of " + source, left.error());
  const auto total = left->size();
  // Entries of one kind can depend on each other too, so refused ones are retried after progress.
  do {
    for (auto& entry : *left) {
      const auto response = ctx.client.expect("PUT", "/v1/config", {}, entry.body);
      entry.error = response ? std::string() : response.error().detail;
      if (response)
        ctx.out("Config entry written: " + entry.name.text() + "\n");
    }
  } while (std::erase_if(*left, [](const copied_entry& entry) { return entry.error.empty(); }) > 0);
  for (const auto& entry : *left)
    ctx.err(fmt::format("Error writing config entry {}: {}\n", entry.name.text(), entry.error));
  ctx.out(
      fmt::format("Copied {} of {} config entries from {}\n", total - left->size(), total, source));
  return left->empty() ? 0 : 1;
}

std::vector<command> config_commands() {
  return {
      {"config read", "Show a config entry", syntax::lenient("[options]"),
       "Prints a config entry as JSON, in a form that `$0 config write` accepts.",
       "$0 config read -kind=service-resolver -name=web", read_entry},
      {"config list", "List config entries", syntax::lenient("[options]"),
       "Lists the names of the config entries of one kind.",
       "$0 config list -kind=service-resolver", list_entries},
      {"config write", "Create or update a config entry", syntax::strict("[options] FILE"),
       "Writes the config entry in an HCL or JSON file; - reads standard input. Supported kinds: "
       "service-defaults, proxy-defaults, service-router, service-splitter, service-resolver, "
       "service-intentions, ingress-gateway, terminating-gateway, api-gateway, http-route, "
       "tcp-route, inline-certificate, file-system-certificate, jwt-provider, exported-services "
       "and mesh.",
       "$0 config write web.hcl\n$0 config write -cas -modify-index=123 web.hcl", write_entry},
      {"config delete", "Delete a config entry", syntax::strict("[options]"),
       "Deletes the config entry given by -kind and -name, or by -filename.",
       "$0 config delete -kind=service-resolver -name=web\n$0 config delete -filename=web.hcl",
       delete_entry},
      {"config copy", "Copy all config entries from another datacenter",
       syntax::strict("[options]"),
       "Writes a secondary's config entries of every kind to the primary datacenter, in dependency "
       "order. Use it after the primary was rebuilt, while replication is stopped. It replaces "
       "entries of the same name, deletes none, and exits with 1 unless all were copied.",
       "$0 config copy -source=dc2", copy_all_entries},
  };
}

}  // namespace troupe::gateway::cli
