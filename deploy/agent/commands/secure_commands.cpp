// secure, secure token, secure join: a datacenter whose links are sealed and that denies everything
// without a token, from the first server on. What they write is configuration like any other.
#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <openssl/rand.h>

#include "actors/runtime/outside.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/commands/secure_federate.hpp"
#include "deploy/agent/commands/secure_files.hpp"
#include "deploy/agent/config/address_template/local_network.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/enrollment/enrollment.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/acl/reasons.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/parts.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"
#include "storage/data_dir/cluster_identity.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
namespace certificates = messages::certificates;
using gateway::cli::command;
using gateway::cli::command_context;
using gateway::cli::syntax;
using gateway::cli::terminal;
using messages::failure;
using messages::result;
using texts = std::vector<std::string>;

constexpr std::int32_t server_port = 8300;
constexpr std::int64_t hours_a_token_lasts = 1;

// What others reach this server at.
result<std::string> own_address(const std::string& bind) {
  texts warnings;
  const address_source here{address_template::read_local_network(), &warnings};
  auto address = expand_address("-bind", bind.empty() ? "0.0.0.0" : bind, here);
  return address ? detect_advertise(*address, here) : address;
}

std::string new_gossip_key() {
  constexpr std::size_t bytes = 32;
  std::string raw(bytes, '\0');
  messages::ensure(RAND_bytes(reinterpret_cast<unsigned char*>(raw.data()), bytes) == 1);
  std::string text;
  messages::append_base64(text, raw);
  return text;
}

std::string how_to_start(const terminal& with, const secure_node& node) {
  return fmt::format(
      "systemctl enable troupe && systemctl restart troupe\n"
      "    # or: {} agent -config-dir={}{}",
      with.program, node.config_dir, data_dir_of(node).empty() ? " -data-dir=DIR" : "");
}

void add_node_flags(messages::go_flags& flags, secure_node& node) {
  flags.add("config-dir", &node.config_dir, "The agent's configuration directory.")
      .add("data-dir", &node.data_dir,
           "The agent's data directory. Default: data_dir from the configuration.")
      .add("bind", &node.bind,
           "Address at which other nodes reach this node. Default: the host's private address.");
}

// -- the first server ---------------------------------------------------------------------

result<std::string> first_join_token(const new_datacenter& made, const std::string& address,
                                     std::int64_t uses, bool for_servers) {
  const auto now_ns = actors::unix_now_ns();
  certificates::join_token said;
  said.id = certificates::random_id();
  said.datacenter = made.name;
  said.domain = "consul";
  said.for_servers = for_servers;
  said.uses = static_cast<std::uint32_t>(std::max<std::int64_t>(uses, 1));
  said.issued_unix_ms = now_ns / 1'000'000;
  said.ends_unix_s = now_ns / certificates::ns_a_second + hours_a_token_lasts * 3600;
  said.servers = {messages::host_port(address, std::to_string(server_port))};
  return certificates::sign_join_token(made.root.root(), said);
}

int secure(command_context& ctx) {
  secure_node node;
  node.server = true;
  std::string datacenter = "dc1";
  std::int64_t uses = 1;
  add_node_flags(ctx.flags, node);
  ctx.flags.add("datacenter", &datacenter, "Name of the new datacenter.")
      .add("uses", &uses, "Number of nodes that can use each printed join token.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  const auto address = own_address(node.bind);
  const auto root = certificates::make_root(
      certificates::random_root_options(actors::unix_now_ns() / certificates::ns_a_second));
  if (!address || !root)
    return ctx.fail((address ? root.error() : address.error()).detail);
  const new_datacenter made{messages::folded(datacenter), new_gossip_key(), random_uuid(), *root};
  const auto for_clients = first_join_token(made, *address, uses, false);
  const auto for_servers = first_join_token(made, *address, uses, true);
  if (!for_clients || !for_servers)
    return ctx.fail((for_clients ? for_servers : for_clients).error().detail);
  if (auto written = write_first_server(node, made); !written)
    return ctx.fail(written.error().detail);
  ctx.out(fmt::format(
      "==> Wrote {0}\n==> Wrote {1}\n\n"
      "Start this server:\n    {2}\n\n"
      "Initial management token (CONSUL_HTTP_TOKEN):\n    {3}\n\n"
      "Let DNS find services, on all agents:\n    {4} secure dns\n\n"
      "On a client agent, within an hour:\n    {4} secure join {5}\n\n"
      "On another server, within an hour (this join token grants full access):\n"
      "    {4} secure join -server {6}\n",
      node.settings_file().string(), (fs::path(node.config_dir) / secure_authority_name).string(),
      how_to_start(ctx, node), made.management_token, ctx.program, *for_clients, *for_servers));
  return 0;
}

// -- further nodes ------------------------------------------------------------------------

int make_token(command_context& ctx) {
  bool for_servers = false;
  std::int64_t uses = 1;
  std::string ttl = "1h";
  texts services;
  bool no_services = false;
  ctx.flags
      .add("server", &for_servers,
           "Create a join token for servers. It grants full access to the cluster.")
      .add("uses", &uses, "Number of nodes that can use the join token.")
      .add("service", &services,
           "Service that the node's configuration files may define without an ACL token. API and "
           "CLI registrations still need one. Can be repeated. Default: any service.")
      .add("no-services", &no_services,
           "Require an ACL token for every service that the node registers.")
      .add("ttl", &ttl, "Time until the join token expires, such as 30m or 24h.");
  if (const auto done = ctx.parse())
    return *done;
  if (const auto time = messages::parse_go_duration(ttl); !time || time->count() <= 0)
    return ctx.usage_error("-ttl: \"" + ttl + "\" is not a positive duration, such as 30m");
  if (uses < 1)
    return ctx.usage_error("-uses must be at least 1");
  boost::json::object wanted{{"Server", for_servers}, {"Uses", uses}, {"TTL", ttl}};
  if (!services.empty())
    wanted["Services"] = boost::json::array(services.begin(), services.end());
  if (no_services)
    wanted["NoServices"] = true;
  const auto answer = ctx.client.expect<boost::json::object>("PUT", "/v1/operator/join-token", {},
                                                             boost::json::serialize(wanted));
  if (!answer)
    return ctx.fail("Error creating a join token: " + answer.error().detail);
  const auto& made = answer->value;
  const auto issued = certificates::read_join_token(gateway::cli::text_at(made, "Token"));
  if ((no_services || !services.empty()) && !(issued && issued->services))
    return ctx.fail(
        "Error creating a join token: limiting services requires 0.11.0 on all servers");
  ctx.out(fmt::format("{} secure join {}{}\n", ctx.program, for_servers ? "-server " : "",
                      gateway::cli::text_at(made, "Token")));
  return 0;
}

bool leads_own_cluster(const fs::path& data_dir) {
  const auto identity =
      storage::parse_cluster_identity(storage::read_small_file(data_dir / "cluster-id"));
  return !data_dir.empty() && identity && !identity->has_other_voters;
}

// Prints the failure. A node that has enrolled may be given its used token again.
bool may_join_despite(const failure& why, const secure_node& node, const terminal& with) {
  if (why.code != messages::errc::forbidden) {
    with.out(
        "==> No server has confirmed the join token, so check the agent's log after its start: " +
        why.detail + "\n");
    return true;
  }
  std::error_code error;
  const auto data_dir = data_dir_of(node);
  const bool is_new =
      !data_dir.empty() && !fs::exists(credential_files(data_dir).folder, error) && !error;
  with.err((is_new ? "Error: " : "Warning: this works only if this node has already enrolled: ") +
           why.detail + "\n");
  return !is_new;
}

// Empty: the token suits the flags.
std::string token_mismatch(const certificates::join_token& claims, bool is_server, bool rebuilds) {
  if (claims.ends_unix_s < actors::unix_now_ns() / certificates::ns_a_second)
    return claims.federation
               ? "The federation token has expired. Repeat `troupe secure federate` in the primary."
               : fmt::format(
                     "The join token has expired. Run `troupe secure token{}` on a "
                     "server to create a new one.",
                     is_server ? " -server" : "");
  if (is_server && !claims.for_servers)
    return "This join token is not valid for servers. Create one with `troupe secure token "
           "-server`.";
  if (!is_server && claims.federation)
    return "This is a federation token, for a server: add -server.";
  if (rebuilds && (!claims.federation || claims.uses < 2))
    return "-rebuild needs a token for several servers, from `troupe secure federate -rebuild "
           "-uses=SERVERS`. For any other token, omit it.";
  return {};
}

int join(command_context& ctx) {
  secure_node node;
  bool rebuilds = false;
  add_node_flags(ctx.flags, node);
  ctx.flags.add("server", &node.server, "Configure this node as a server.")
      .add("retry-join", &node.retry_join,
           "Address or cloud auto-join entry to write into retry_join. Can be repeated.")
      .add("rebuild", &rebuilds,
           "Bootstrap a lost secondary datacenter together with the other servers that use this "
           "token of `secure federate -rebuild`. They find each other by retry_join.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  const auto& token = ctx.flags.rest().front();
  const auto said = certificates::read_join_token(token);
  if (!said && token.find('.') == token.rfind('.'))
    return ctx.fail(said.error().detail + ". The token is incomplete: copy the whole line.");
  if (!said)
    return ctx.fail(said.error().detail);
  if (const auto mismatch = token_mismatch(*said, node.server, rebuilds); !mismatch.empty())
    return ctx.fail(mismatch);
  node.bootstrap_expect = rebuilds ? said->uses : 0;
  std::error_code ignored;
  if (node.server && !said->federation && !fs::exists(node.settings_file(), ignored) &&
      leads_own_cluster(data_dir_of(node)))
    return ctx.fail(
        fmt::format("{0} holds a single-server cluster, which would stay a second "
                    "one. Stop the agent, and run `troupe data-dir recover -reset {0}`.",
                    fs::path(data_dir_of(node)).string()));
  // A configured node keeps its address.
  if (!node.bind.empty() || !fs::exists(node.settings_file(), ignored)) {
    if (const auto address = own_address(node.bind); !address)
      return ctx.fail(address.error().detail);
  }
  if (const auto checked = check_join_token(token, *said, node.server);
      !checked && !may_join_despite(checked.error(), node, ctx))
    return 1;
  if (auto written = write_joining_node(node, token, *said); !written)
    return ctx.fail(written.error().detail);
  if (!node.server && said->for_servers)
    ctx.err(
        "Warning: this token also admits servers, and stays in this client's configuration. "
        "`troupe secure token` creates one for clients only.\n");
  ctx.out(fmt::format("==> Wrote {}\n\nStart this node:\n    {}\n", node.settings_file().string(),
                      how_to_start(ctx, node)));
  return 0;
}

int share_dns_token(command_context& ctx) {
  bool disables = false;
  ctx.flags.add("disable", &disables, "Delete the token.");
  if (const auto done = ctx.parse())
    return *done;
  const std::string accessor(messages::acl::shared_dns_accessor);
  const auto path = "/v1/acl/token/" + accessor;
  const auto found = ctx.client.expect("GET", path);
  if (!found && found.error().reason != messages::reasons::requested_token_not_found)
    return ctx.fail("Error reading the DNS token: " + found.error().detail);
  boost::json::object token{{"AccessorID", accessor},
                            {"Description", "DNS token of all enrolled agents"}};
  token["TemplatedPolicies"].emplace_array().emplace_back(
      boost::json::object{{"TemplateName", "builtin/dns"}});
  // An existing one stays as it is: an operator may have narrowed it.
  if (found.has_value() == disables) {
    const auto written =
        disables ? ctx.client.expect("DELETE", path)
                 : ctx.client.expect("PUT", "/v1/acl/token", {}, boost::json::serialize(token));
    if (!written)
      return ctx.fail("Error writing the DNS token: " + written.error().detail);
  }
  ctx.out(disables
              ? "Agents share no DNS token\n"
              : fmt::format(
                    "Enrolled agents without acl.tokens.dns fetch the token {} within about 10 s.\n"
                    "Any client of their DNS port can look up all services and nodes.\n",
                    accessor));
  return 0;
}

int revoke_token(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  const boost::json::object body{{"Token", ctx.flags.rest().front()}};
  const auto response =
      ctx.client.expect("PUT", "/v1/operator/join-token/revoke", {}, boost::json::serialize(body));
  if (!response)
    return ctx.fail("Error revoking the join token: " + response.error().detail);
  ctx.out("Join token revoked\n");
  return 0;
}

}  // namespace

std::vector<command> secure_commands() {
  return {
      {"secure", "Set up TLS, gossip encryption and ACLs", syntax::strict("[options]"),
       "Run this on the first server. It writes the configuration of a new datacenter with a "
       "built-in CA, mutual TLS, gossip encryption and default-deny ACLs. It prints the initial "
       "management token and the join commands for clients and servers.\n\nSubcommands: `secure "
       "token` creates more join tokens, `secure join` configures a node with one, `secure revoke` "
       "revokes one, `secure dns` lets DNS find services, and `secure federate` adds a datacenter.",
       "$0 secure -bind=10.0.0.1", secure},
      {"secure join", "Configure this node to join a secure datacenter",
       syntax::strict("[options] TOKEN"),
       "Writes a configuration with which the agent uses a join token to obtain its TLS "
       "certificate and gossip key. A node that has joined before enrolls again with the new token "
       "when it next starts.",
       "$0 secure join -server eyJhbGciOi...", join},
      {"secure token", "Create a join token", syntax::strict("[options]"),
       "Creates a join token and prints the command to run on the new nodes.",
       "$0 secure token -server -uses=2", make_token},
      {"secure revoke", "Revoke a join token", syntax::strict("[options] TOKEN"),
       "Prevents further nodes from enrolling with a join token. Nodes that have already enrolled "
       "stay members: see `$0 acl node revoke`. Requires acl:write.",
       "$0 secure revoke eyJhbGciOi...", revoke_token},
      {"secure dns", "Give all enrolled agents a read-only DNS token", syntax::strict("[options]"),
       "DNS queries carry no token, so under default deny they find nothing. This creates a token "
       "that reads all services, nodes and prepared queries. Enrolled agents of every datacenter "
       "fetch it, also those that join later. Requires acl:write.",
       "$0 secure dns", share_dns_token},
      secure_federate_command(),
  };
}

}  // namespace troupe::agent
