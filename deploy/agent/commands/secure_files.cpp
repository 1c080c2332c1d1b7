#include "deploy/agent/commands/secure_files.hpp"

#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/runtime/text_file.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "deploy/agent/enrollment/bootstrap_marker.hpp"
#include "gateway/cli/owner_file.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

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

result<void> make_private_folder(const fs::path& folder) {
  std::error_code why;
  if (fs::create_directories(folder, why))
    fs::permissions(folder, fs::perms::owner_all, why);
  if (why)
    return failure{errc::io, folder.string() + ": " + why.message()};
  return {};
}

// bootstrap_expect overrides the packaged troupe.hcl.
std::string node_settings(const secure_node& node, const std::string& datacenter) {
  auto text = fmt::format(R"(datacenter       = {}
server           = {}
bootstrap_expect = 0
bind_addr        = {}
)",
                          messages::go_quote(datacenter), node.server,
                          messages::go_quote(node.bind.empty() ? "0.0.0.0" : node.bind));
  std::error_code ignored;
  if (!node.data_dir.empty())
    text +=
        "data_dir         = " + messages::go_quote(fs::absolute(node.data_dir, ignored).string()) +
        "\n";
  return text + "ports { https = 8501 }\n";
}

// The data directory is the better place: a service manager may keep the agent from writing to its
// configuration.
result<void> allow_one_bootstrap(const secure_node& node) {
  const auto data_dir = data_dir_of(node);
  if (data_dir.empty())
    return write_bootstrap_marker(node.config_dir);
  const auto made = make_private_folder(data_dir);
  return made ? write_bootstrap_marker(data_dir) : made;
}

std::string joining_settings(const secure_node& node, const std::string& token,
                             const std::string& datacenter) {
  return fmt::format(
      R"(# Written by `troupe secure join`. The servers supply the other settings. Keep the join token
# secret until it has expired or is used up.
{}auto_config {{
  enabled     = true
  intro_token = {}
}}
)",
      node_settings(node, datacenter), messages::go_quote(token));
}

result<void> replace_join_token(secure_node node, const std::string& token,
                                const std::string& datacenter) {
  const auto file = node.settings_file();
  auto text = actors::read_text_file(file);
  if (!text)
    return text.error();
  const auto before =
      messages::hcl::parse_config_text(file.string(), *text, false, messages::hcl::skip_secret);
  if (!before)
    return before.error();
  if (messages::folded(before->datacenter()) != datacenter || before->server() != node.server)
    return failure{
        errc::conflict,
        fmt::format("{} configures a {} of {}, and this would make a {} of {}. To change "
                    "the role or datacenter, delete that file and the data directory.",
                    file.string(), before->server() ? "server" : "client", before->datacenter(),
                    node.server ? "server" : "client", datacenter)};
  const auto& old_token = before->auto_config().intro_token();
  const auto at = old_token.empty() ? std::string::npos : text->find(old_token);
  if (at != std::string::npos && (node.bind.empty() || node.bind == before->bind_addr()) &&
      (node.data_dir.empty() || node.data_dir == before->data_dir()))
    return write_secret(file, text->replace(at, old_token.size(), token));
  // A first server's file has the only copy of the first management token.
  if (auto saved = write_secret(file.string() + ".old", *text); !saved)
    return saved;
  if (node.bind.empty())
    node.bind = before->bind_addr();
  if (node.data_dir.empty())
    node.data_dir = before->data_dir();
  return write_secret(file, joining_settings(node, token, datacenter));
}

}  // namespace

std::string data_dir_of(const secure_node& node) {
  if (!node.data_dir.empty())
    return node.data_dir;
  std::vector<std::string> skipped;
  const auto configured = load_config_paths({node.config_dir}, "", skipped);
  // A relative one depends on where the agent is started.
  return configured && configured->data_dir().starts_with('/') ? configured->data_dir() : "";
}

result<void> write_first_server(const secure_node& node, const new_datacenter& made) {
  const auto file = node.settings_file();
  std::error_code ignored;
  if (fs::exists(file, ignored))
    return failure{errc::conflict,
                   file.string() + " already exists. To add nodes, run `troupe secure token`."};
  const auto settings = fmt::format(
      R"(# Written by `troupe secure`: mutual TLS, gossip encryption, and ACLs that deny by default.
{}encrypt          = "{}"
auto_encrypt {{ tls = true }}
exclude_unresponsive_nodes = true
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
      node_settings(node, made.name), made.gossip_key, made.management_token);
  const auto authority = fmt::format(
      R"(# The datacenter's root CA and its private key. Once the first server has started, the cluster
# stores them: then move this file to secure storage.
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
      made.root.cluster_id(), made.root.root().root_cert(), made.root.root().private_key());
  auto written = make_private_folder(node.config_dir);
  if (written)
    written = allow_one_bootstrap(node);
  if (written)
    written = write_secret(file.parent_path() / secure_authority_name, authority);
  return written ? write_secret(file, settings) : written;
}

result<void> write_joining_node(secure_node node, const std::string& token,
                                const messages::certificates::join_token& said) {
  const auto file = node.settings_file();
  std::error_code ignored;
  if (fs::exists(file, ignored))
    return replace_join_token(std::move(node), token, said.datacenter);
  if (said.federation && !said.federation->creates_datacenter)
    return failure{errc::conflict, "This token renews an existing server of " + said.datacenter +
                                       ", but there is no " + file.string() + "."};
  auto written = make_private_folder(node.config_dir);
  if (written && said.federation)
    written = allow_one_bootstrap(node);
  return written ? write_secret(file, joining_settings(node, token, said.datacenter)) : written;
}

}  // namespace troupe::agent
