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
#include "deploy/agent/node/node_identity.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/parts.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
namespace certificates = messages::certificates;
using gateway::cli::command;
using gateway::cli::terminal;
using messages::failure;
using messages::result;
using texts = std::vector<std::string>;

constexpr std::int32_t server_port = 8300;
constexpr std::int64_t hours_a_token_lasts = 1;

int failed(const terminal& with, const std::string& why) {
  with.err(why + "\n");
  return 1;
}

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
  flags.add("config-dir", &node.config_dir, "The agent's folder of configuration.")
      .add("data-dir", &node.data_dir,
           "The agent's data directory. Default: data_dir of the configuration.")
      .add("bind", &node.bind, "The address at which other nodes reach this one.");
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

int secure(const command& self, const texts& args, const terminal& with) {
  secure_node node;
  node.server = true;
  std::string datacenter = "dc1";
  std::int64_t uses = 1;
  messages::go_flags flags;
  add_node_flags(flags, node);
  flags.add("datacenter", &datacenter, "The datacenter's name.")
      .add("uses", &uses, "How many nodes may join by each line that is printed.");
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  if (!flags.rest().empty())
    return wrong_words(self, flags, "secure " + flags.rest().front() + ": no such command", with);
  const auto address = own_address(node.bind);
  const auto root = certificates::make_root(
      certificates::random_root_options(actors::unix_now_ns() / certificates::ns_a_second));
  if (!address || !root)
    return failed(with, (address ? root.error() : address.error()).detail);
  const new_datacenter made{messages::folded(datacenter), new_gossip_key(), random_uuid(), *root};
  const auto for_clients = first_join_token(made, *address, uses, false);
  const auto for_servers = first_join_token(made, *address, uses, true);
  if (!for_clients || !for_servers)
    return failed(with, (for_clients ? for_servers : for_clients).error().detail);
  if (auto written = write_first_server(node, made); !written)
    return failed(with, written.error().detail);
  with.out(fmt::format(
      "==> Wrote {0}\n==> Wrote {1}\n\n"
      "Start this server:\n    {2}\n\n"
      "The first token, which may do everything (CONSUL_HTTP_TOKEN):\n    {3}\n\n"
      "On a client agent, within an hour:\n    {4} secure join {5}\n\n"
      "On another server, within an hour (this token gives access to everything):\n"
      "    {4} secure join -server {6}\n",
      node.settings_file().string(), (fs::path(node.config_dir) / secure_authority_name).string(),
      how_to_start(with, node), made.management_token, with.program, *for_clients, *for_servers));
  return 0;
}

// -- further nodes ------------------------------------------------------------------------

int make_token(const command& self, const texts& args, const terminal& with) {
  bool for_servers = false;
  std::int64_t uses = 1;
  std::string ttl = "1h";
  texts services;
  bool no_services = false;
  gateway::cli::api_client client;
  messages::go_flags flags;
  flags.add("server", &for_servers, "For servers. Such a token gives access to everything.")
      .add("uses", &uses, "How many nodes may join by it.")
      .add("service", &services,
           "Limits the services that the node may register without an ACL token. Repeatable. "
           "Default: any.")
      .add("no-services", &no_services, "The node may register no service without an ACL token.")
      .add("ttl", &ttl, "How long it is good for: 30m, 24h.");
  client.add_flags(flags);
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  if (const auto time = messages::parse_go_duration(ttl); !time || time->count() <= 0)
    return wrong_words(self, flags, "-ttl: \"" + ttl + "\" is no time", with);
  if (uses < 1)
    return wrong_words(self, flags, "-uses has to be 1 or more", with);
  boost::json::object wanted{{"Server", for_servers}, {"Uses", uses}, {"TTL", ttl}};
  if (!services.empty())
    wanted["Services"] = boost::json::array(services.begin(), services.end());
  if (no_services)
    wanted["NoServices"] = true;
  const auto answer =
      client.expect("PUT", "/v1/operator/join-token", {}, boost::json::serialize(wanted));
  if (!answer)
    return failed(with, "Error making a token: " + answer.error().detail);
  const auto made = gateway::cli::object_of(answer->body);
  const auto issued = certificates::read_join_token(gateway::cli::text_at(made, "Token"));
  if ((no_services || !services.empty()) && !(issued && issued->services))
    return failed(with, "Error making a token: limiting services needs 0.11.0 on all servers");
  with.out(fmt::format("{} secure join {}{}\n", with.program, for_servers ? "-server " : "",
                       gateway::cli::text_at(made, "Token")));
  return 0;
}

int join(const command& self, const texts& args, const terminal& with) {
  secure_node node;
  messages::go_flags flags;
  add_node_flags(flags, node);
  flags.add("server", &node.server, "This node becomes a server.");
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  if (flags.rest().size() != 1)
    return wrong_words(self, flags, "One token is needed", with);
  const auto& token = flags.rest().front();
  const auto said = certificates::read_join_token(token);
  if (!said)
    return failed(with, said.error().detail);
  if (said->ends_unix_s < actors::unix_now_ns() / certificates::ns_a_second)
    return failed(with,
                  "The token has ended. `troupe secure token` on a server makes another one.");
  if (node.server && !said->for_servers)
    return failed(with, "The token is not for servers. `troupe secure token -server` makes one.");
  if (!node.server && said->federation)
    return failed(with, "This is a federation token, for a server: add -server.");
  std::error_code ignored;
  // A configured node keeps its address.
  if (!node.bind.empty() || !fs::exists(node.settings_file(), ignored)) {
    if (const auto address = own_address(node.bind); !address)
      return failed(with, address.error().detail);
  }
  if (auto written = write_joining_node(node, token, *said); !written)
    return failed(with, written.error().detail);
  if (!node.server && said->for_servers)
    with.err(
        "Warning: this token also admits servers, and stays in this client's configuration. "
        "`troupe secure token` creates one for clients only.\n");
  with.out(fmt::format("==> Wrote {}\n\nStart this node:\n    {}\n", node.settings_file().string(),
                       how_to_start(with, node)));
  return 0;
}

int revoke_token(const command& self, const texts& args, const terminal& with) {
  gateway::cli::api_client client;
  messages::go_flags flags;
  client.add_flags(flags);
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  if (flags.rest().size() != 1)
    return wrong_words(self, flags, "Error: give exactly one join token", with);
  const boost::json::object body{{"Token", flags.rest().front()}};
  const auto response =
      client.expect("PUT", "/v1/operator/join-token/revoke", {}, boost::json::serialize(body));
  if (!response)
    return failed(with, "Error revoking the join token: " + response.error().detail);
  with.out("Join token revoked\n");
  return 0;
}

}  // namespace

std::vector<command> secure_commands() {
  return {
      {"secure", "Makes a datacenter that is sealed from the start", "[options]",
       "On the first server: writes the configuration of a datacenter with sealed links,\n"
       "an encrypted pool, an authority of its own and access control that denies\n"
       "everything, and prints the first token and the lines by which clients and\n"
       "servers join. `secure token` prints such a line for further nodes.",
       "$0 secure -bind=10.0.0.1", secure},
      {"secure join", "Makes this node one of a sealed datacenter", "[options] TOKEN",
       "Writes the configuration of a node that joins by a token. A node that has\n"
       "joined before enrolls again with the new token when it next starts.",
       "$0 secure join -server eyJhbGciOi...", join},
      {"secure token", "Lets further nodes join a sealed datacenter", "[options]",
       "Prints the line by which further nodes join.", "$0 secure token -server -uses=2",
       make_token},
      {"secure revoke", "Revokes a join token", "[options] TOKEN",
       "No further node can enroll with the token. Nodes that already have stay\n"
       "members: see `acl node revoke`. Needs acl:write.",
       "$0 secure revoke eyJhbGciOi...", revoke_token},
      secure_federate_command(),
  };
}

}  // namespace troupe::agent
