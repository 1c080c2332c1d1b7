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
    {"acl", {"Manage ACL tokens, policies and roles", "acl bootstrap"}},
    {"acl auth-method", {"Manage auth methods for login", "acl auth-method list"}},
    {"acl binding-rule", {"Manage the binding rules of auth methods", "acl binding-rule list"}},
    {"acl node", {"Revoke and reinstate node certificates", "acl node list-revoked"}},
    {"acl tokenless-agents",
     {"Allow or deny agents without an ACL token", "acl tokenless-agents status"}},
    {"acl policy", {"Manage ACL policies", "acl policy list"}},
    {"acl role", {"Manage ACL roles", "acl role list"}},
    {"acl templated-policy", {"Inspect templated policies", "acl templated-policy list"}},
    {"config", {"Manage config entries", "config read -kind=service-resolver -name=web"}},
    {"connect", {"Run service mesh proxies and manage the CA", "connect ca get-config"}},
    {"connect ca", {"Manage the service mesh CA", "connect ca get-config"}},
    {"intention", {"Manage service mesh intentions", "intention create -deny web db"}},
    {"peering", {"Manage peerings with other clusters", "peering list"}},
    {"troubleshoot", {"Diagnose service mesh connections", "troubleshoot proxy -sidecar-for=web"}},
    {"secure", {"Set up TLS, gossip encryption and ACLs", "secure -bind=10.0.0.1"}},
    {"tls", {"Create a CA and certificates for agent TLS", "tls ca create"}},
    {"tls ca", {"Create a certificate authority (CA)", "tls ca create"}},
    {"tls cert", {"Create TLS certificates", "tls cert create -server"}},
    {"acl token", {"Manage ACL tokens", "acl token list"}},
    {"data-dir",
     {"Inspect, export or recover a stopped server", "data-dir inspect /var/lib/troupe"}},
    {"kv", {"Read and write the key/value (KV) store", "kv put app/limit 10"}},
    {"catalog", {"List datacenters, nodes and services", "catalog services -tags"}},
    {"services",
     {"Manage service registrations and exports", "services register -name=web -port=8080"}},
    {"migrate", {"Move from Consul, and back", "migrate check"}},
    {"sync", {"Keep another system's services in the catalog", "sync kubernetes"}},
    {"snapshot", {"Save, restore and inspect snapshots", "snapshot save backup.snap"}},
    {"session", {"Manage sessions for locks", "session list"}},
    {"operator", {"Manage Raft, Autopilot and replication", "operator raft list-peers"}},
    {"operator autopilot",
     {"Configure Autopilot and show server health", "operator autopilot state"}},
    {"operator cluster",
     {"Choose a cluster after a rebuild or a split", "operator cluster accept"}},
    {"operator raft", {"Manage Raft peers and leadership", "operator raft list-peers"}},
    {"operator replication",
     {"Monitor and resume replication between datacenters", "operator replication status"}},
    {"operator upgrade", {"Show versions and finalize an upgrade", "operator upgrade status"}},
    {"operator usage", {"Report node and service counts", "operator usage instances"}},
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

std::string help_paragraphs(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto end = std::min(text.find("\n\n"), text.size());
    out += messages::wrapped_help(text.substr(0, end), "  ") + '\n';
    text.remove_prefix(std::min(end + 2, text.size()));
  }
  return out;
}

std::string environment_help(const messages::go_flags& flags) {
  if (flags.variables().empty())
    return {};
  std::string out = "Environment Variables\n\n";
  for (const auto& each : flags.variables())
    out += fmt::format("  {:<22}  {}\n", each.name, each.help);
  return out + '\n';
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
  const auto all = flags.describe();
  const bool has_own_flags = !all.empty() && all.front().heading.empty();
  return fmt::format(
      "Usage: {} {}{}{}\n\n{}Example:\n\n{}\n{}{}{}", program, self.name,
      self.arguments.usage.empty() ? "" : " ", self.arguments.usage,
      help_paragraphs(named(self.about, program)), indented(named(self.examples, program), "  $ "),
      has_own_flags ? "Command Options\n\n" : "", flags.usage(), environment_help(flags));
}

std::string overview(const std::vector<command>& commands, std::string_view program) {
  return fmt::format(
      "Usage: {0} [-version] [-help] [-autocomplete-install] <command> [<args>]\n\n"
      "Available commands are:\n{1}\n"
      "Most commands call an agent's HTTP API. Set CONSUL_HTTP_ADDR to its address\n"
      "(default: 127.0.0.1:8500) and CONSUL_HTTP_TOKEN to an ACL token.\n\n"
      "Example:\n\n  $ {0} agent -dev\n  $ {0} members\n  $ {0} help kv get\n",
      program, list_behind("", commands));
}

bool is_group(std::string_view name) {
  return groups.contains(name);
}

std::string help_of_group(std::string_view group, const std::vector<command>& commands,
                          std::string_view program) {
  return fmt::format(
      "Usage: {0} {1} <subcommand> [options] [args]\n\n  {4}.\n\nSubcommands:\n{2}\n"
      "Example:\n\n  $ {0} {3}\n",
      program, group, list_behind(std::string(group) + ' ', commands), groups.at(group).example,
      groups.at(group).synopsis);
}

}  // namespace troupe::gateway::cli
