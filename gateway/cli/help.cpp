#include "gateway/cli/help.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace troupe::gateway::cli {

namespace {

struct group {
  std::string_view synopsis;
  std::string_view example;
};

const std::map<std::string_view, group> groups{
    {"acl", {"Says who may do what", "acl bootstrap"}},
    {"acl auth-method", {"Lets people log in", "acl auth-method list"}},
    {"acl binding-rule", {"Says what logins may do", "acl binding-rule list"}},
    {"acl node", {"Revokes and reinstates nodes", "acl node list-revoked"}},
    {"acl tokenless-agents",
     {"Allows or denies agents without a token", "acl tokenless-agents status"}},
    {"acl policy", {"Looks after policies", "acl policy list"}},
    {"acl role", {"Looks after roles", "acl role list"}},
    {"acl templated-policy", {"Shows policies for a name", "acl templated-policy list"}},
    {"config",
     {"Looks after configuration entries", "config read -kind=service-resolver -name=web"}},
    {"connect", {"Runs mesh proxies and manages their CA", "connect ca get-config"}},
    {"connect ca", {"Manages the CA that signs service certificates", "connect ca get-config"}},
    {"intention", {"Controls which services may connect", "intention create -deny web db"}},
    {"secure", {"Makes and extends sealed datacenters", "secure -bind=10.0.0.1"}},
    {"tls", {"Makes certificates", "tls ca create"}},
    {"tls ca", {"Makes authorities", "tls ca create"}},
    {"tls cert", {"Makes certificates of an authority", "tls cert create -server"}},
    {"acl token", {"Looks after tokens", "acl token list"}},
    {"data-dir",
     {"Inspect, export or recover a stopped server", "data-dir inspect /var/lib/troupe"}},
    {"kv", {"Reads and writes the key/value store", "kv put app/limit 10"}},
    {"catalog", {"Lists datacenters, nodes and services", "catalog services -tags"}},
    {"services", {"Registers and exports services", "services register -name=web -port=8080"}},
    {"snapshot", {"Saves and restores the whole state", "snapshot save backup.snap"}},
    {"session", {"Looks after sessions, which hold locks", "session list"}},
    {"operator", {"Looks after the servers", "operator raft list-peers"}},
    {"operator autopilot",
     {"Shows and sets by what rules servers are looked after", "operator autopilot state"}},
    {"operator raft", {"Shows and changes which servers there are", "operator raft list-peers"}},
    {"operator replication",
     {"Shows and resumes replication between datacenters", "operator replication status"}},
    {"operator usage", {"Shows how much there is", "operator usage instances"}},
};

std::string first_word(std::string_view name) {
  return std::string(name.substr(0, name.find(' ')));
}

// The next words behind `prefix`, each with its synopsis.
std::string list_behind(std::string_view prefix, const std::vector<command>& commands) {
  std::map<std::string, std::string_view> entries;
  std::size_t width = 0;
  for (const auto& each : commands) {
    if (!each.name.starts_with(prefix))
      continue;
    const auto word = first_word(each.name.substr(prefix.size()));
    const auto inner = groups.find(std::string(prefix) + word);
    entries[word] = inner == groups.end() ? each.synopsis : inner->second.synopsis;
    width = std::max(width, word.size());
  }
  std::string out;
  for (const auto& [word, synopsis] : entries)
    out += fmt::format("    {:<{}}    {}\n", word, width, synopsis);
  return out;
}

// Each line behind a margin.
std::string indented(std::string_view text, std::string_view margin) {
  std::string out;
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    out += fmt::format("{}{}\n", margin, text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace

std::string named(std::string_view text, std::string_view program) {
  constexpr std::string_view placeholder = "$0";
  std::string out(text);
  for (auto at = out.find(placeholder); at != std::string::npos;
       at = out.find(placeholder, at + program.size()))
    out.replace(at, placeholder.size(), program);
  return out;
}

std::string help_of(const command& self, const messages::go_flags& flags,
                    std::string_view program) {
  return fmt::format("Usage: {} {}{}{}\n\n{}\nExample:\n\n{}\n{}", program, self.name,
                     self.arguments.empty() ? "" : " ", self.arguments,
                     indented(named(self.about, program), "  "),
                     indented(named(self.examples, program), "  $ "), flags.usage());
}

std::string overview(const std::vector<command>& commands, std::string_view program) {
  return fmt::format(
      "Usage: {0} [-version] [-help] [-autocomplete-install] <command> [<args>]\n\n"
      "Available commands are:\n{1}\n"
      "Example:\n\n  $ {0} agent -dev\n  $ {0} members\n  $ {0} help kv get\n",
      program, list_behind("", commands));
}

bool is_group(std::string_view name) {
  return groups.contains(name);
}

std::string help_of_group(std::string_view group, const std::vector<command>& commands,
                          std::string_view program) {
  return fmt::format(
      "Usage: {0} {1} <subcommand> [options] [args]\n\nSubcommands:\n{2}\n"
      "Example:\n\n  $ {0} {3}\n",
      program, group, list_behind(std::string(group) + ' ', commands), groups.at(group).example);
}

}  // namespace troupe::gateway::cli
