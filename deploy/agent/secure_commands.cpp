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
#include <sys/stat.h>
#include <unistd.h>

#include "actors/runtime/outside.hpp"
#include "deploy/agent/address_template/local_network.hpp"
#include "deploy/agent/agent_addresses.hpp"
#include "deploy/agent/commands.hpp"
#include "deploy/agent/node_identity.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/owner_file.hpp"
#include "messages/ascii.hpp"
#include "messages/base64.hpp"
#include "messages/certificates/authority.hpp"
#include "messages/certificates/join_token.hpp"
#include "messages/certificates/parts.hpp"
#include "messages/go_duration.hpp"
#include "messages/go_quote.hpp"
#include "messages/host_port.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
namespace certificates = messages::certificates;
using gateway::cli::command;
using gateway::cli::terminal;
using messages::failure;
using messages::result;
using texts = std::vector<std::string>;

// Behind troupe.hcl, whose settings they replace.
constexpr std::string_view settings_file = "troupe.secure.hcl";
constexpr std::string_view authority_file = "troupe.secure.authority.hcl";
constexpr std::int32_t server_port = 8300;
constexpr std::int64_t hours_a_token_lasts = 1;

int failed(const terminal& with, const std::string& why) {
  with.err(why + "\n");
  return 1;
}

// For its owner; in a folder of a group, which others may not look into, for that group, too: as
// one of it a service manager starts the agent.
result<void> write_secret(const fs::path& file, const std::string& text) {
  if (auto written = gateway::cli::write_for_owner(file.string(), text); !written)
    return written;
  constexpr mode_t of_group = 050;
  constexpr mode_t of_others = 07;
  constexpr mode_t with_group = 0640;
  struct stat folder {};
  if (::stat(file.parent_path().c_str(), &folder) == 0 &&
      (folder.st_mode & (of_group | of_others)) == of_group &&
      ::chown(file.c_str(), static_cast<uid_t>(-1), folder.st_gid) == 0)
    ::chmod(file.c_str(), with_group);
  return {};
}

result<fs::path> new_file_in(const fs::path& folder) {
  std::error_code why;
  if (fs::create_directories(folder, why))
    fs::permissions(folder, fs::perms::owner_all, why);
  if (why)
    return failure{messages::errc::io, folder.string() + ": " + why.message()};
  auto file = folder / settings_file;
  if (fs::exists(file, why))
    return failure{messages::errc::conflict,
                   file.string() + " is there already. `troupe secure token` lets others join."};
  return file;
}

// What others reach this server at.
result<std::string> own_address(const std::string& bind) {
  texts warnings;
  const address_source here{address_template::read_local_network(), &warnings};
  auto address = expand_address("-bind", bind, here);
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

std::string how_to_start(const terminal& with, const std::string& folder) {
  return fmt::format(
      "systemctl enable troupe && systemctl restart troupe\n"
      "    # or: {} agent -config-dir={} -data-dir=DIR",
      with.program, folder);
}

// -- the first server ---------------------------------------------------------------------

int secure(const command& self, const texts& args, const terminal& with) {
  std::string folder = "/etc/troupe";
  std::string bind = "0.0.0.0";
  std::string datacenter = "dc1";
  std::int64_t uses = 1;
  messages::go_flags flags;
  flags.add("config-dir", &folder, "The agent's folder of configuration.")
      .add("bind", &bind, "The address at which other nodes reach this one.")
      .add("datacenter", &datacenter, "The datacenter's name.")
      .add("uses", &uses, "How many nodes may join by the line that is printed.");
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  if (!flags.rest().empty())
    return wrong_words(self, flags, "secure " + flags.rest().front() + ": no such command", with);
  datacenter = messages::folded(datacenter);  // as its agents name it
  const auto file = new_file_in(folder);
  const auto address = own_address(bind);
  const auto now = actors::unix_now_ns() / certificates::ns_a_second;
  const auto root = certificates::make_root(certificates::random_root_options(now));
  if (!file || !address || !root)
    return failed(with, !file      ? file.error().detail
                        : !address ? address.error().detail
                                   : root.error().detail);
  certificates::join_token said;
  said.id = certificates::random_id();
  said.datacenter = datacenter;
  said.domain = "consul";
  said.for_servers = true;
  said.uses = static_cast<std::uint32_t>(std::max<std::int64_t>(uses, 1));
  said.ends_unix_s = now + hours_a_token_lasts * 3600;
  said.servers = {messages::host_port(*address, std::to_string(server_port))};
  const auto token = certificates::sign_join_token(root->root(), said);
  if (!token)
    return failed(with, token.error().detail);
  const auto first_token = random_uuid();
  const auto settings = fmt::format(
      R"(# Written by `troupe secure`: what nodes say to each other is sealed, and whoever shows no token may
# do nothing.
datacenter       = {}
server           = true
bootstrap_expect = 1
bind_addr        = {}
encrypt          = "{}"
ports {{ https = 8501 }}
auto_encrypt {{ tls = true }}
tls {{
  internal_rpc {{
    verify_incoming        = true
    verify_outgoing        = true
    verify_server_hostname = true
  }}
}}
acl {{
  enabled        = true
  default_policy = "deny"
  tokens {{ initial_management = "{}" }}
}}
)",
      messages::go_quote(datacenter), messages::go_quote(bind), new_gossip_key(), first_token);
  const auto authority = fmt::format(
      R"(# The datacenter's certificate authority. Its servers have it once the first one runs: keep this file
# somewhere else then.
connect {{
  ca_config {{
    cluster_id  = "{}"
    root_cert   = <<PEM
{}PEM
    private_key = <<PEM
{}PEM
  }}
}}
)",
      root->cluster_id(), root->root().root_cert(), root->root().private_key());
  const auto authority_path = file->parent_path() / authority_file;
  for (const auto& [path, text] :
       {std::pair(authority_path, authority), std::pair(*file, settings)}) {
    if (auto written = write_secret(path, text); !written)
      return failed(with, written.error().detail);
  }
  with.out(fmt::format(
      "==> Wrote {}\n==> Wrote {}\n\n"
      "Start this server:\n    {}\n\n"
      "The first token, which may do everything (CONSUL_HTTP_TOKEN):\n    {}\n\n"
      "On the next node, within an hour (-server makes it a server):\n    {} secure join {}\n",
      file->string(), authority_path.string(), how_to_start(with, folder), first_token,
      with.program, *token));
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
  flags.add("server", &for_servers, "For servers, too.")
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
  std::string folder = "/etc/troupe";
  std::string bind = "0.0.0.0";
  bool as_server = false;
  messages::go_flags flags;
  flags.add("config-dir", &folder, "The agent's folder of configuration.")
      .add("bind", &bind, "The address at which other nodes reach this one.")
      .add("server", &as_server, "This node becomes a server.");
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
  if (as_server && !said->for_servers)
    return failed(with, "The token is not for servers. `troupe secure token -server` makes one.");
  const auto file = new_file_in(folder);
  const auto address = own_address(bind);
  if (!file || !address)
    return failed(with, (file ? address.error() : file.error()).detail);
  const auto settings = fmt::format(
      R"(# Written by `troupe secure join`: the datacenter's servers tell the rest. The token is of no use to
# anybody once this node has joined.
datacenter       = {}
server           = {}
bootstrap_expect = 0
bind_addr        = {}
ports {{ https = 8501 }}
auto_config {{
  enabled     = true
  intro_token = "{}"
}}
)",
      messages::go_quote(said->datacenter), as_server, messages::go_quote(bind), token);
  if (auto written = write_secret(*file, settings); !written)
    return failed(with, written.error().detail);
  with.out(fmt::format("==> Wrote {}\n\nStart this node:\n    {}\n", file->string(),
                       how_to_start(with, folder)));
  return 0;
}

}  // namespace

std::vector<command> secure_commands() {
  return {
      {"secure", "Makes a datacenter that is sealed from the start", "[options]",
       "On the first server: writes the configuration of a datacenter with sealed links,\n"
       "an encrypted pool, an authority of its own and access control that denies\n"
       "everything, and prints the first token and the line by which the next node joins.\n"
       "`secure token` prints such a line for further nodes.",
       "$0 secure -bind=10.0.0.1", secure},
      {"secure join", "Makes this node one of a sealed datacenter", "[options] TOKEN",
       "Writes the configuration of a node that joins by a token.",
       "$0 secure join -server eyJhbGciOi...", join},
      {"secure token", "Lets further nodes join a sealed datacenter", "[options]",
       "Prints the line by which further nodes join.", "$0 secure token -server -uses=2",
       make_token},
  };
}

}  // namespace troupe::agent
