#include "deploy/agent/commands/secure_files.hpp"

#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/system/text_file.hpp"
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
bootstrap_expect = {}
bind_addr        = {}
)",
                          messages::go_quote(datacenter), node.server, node.bootstrap_expect,
                          messages::go_quote(node.bind.empty() ? "0.0.0.0" : node.bind));
  std::error_code ignored;
  if (!node.data_dir.empty())
    text +=
        "data_dir         = " + messages::go_quote(fs::absolute(node.data_dir, ignored).string()) +
        "\n";
  std::vector<std::string> quoted;
  quoted.reserve(node.retry_join.size());
  for (const auto& address : node.retry_join)
    quoted.push_back(messages::go_quote(address));
  if (!quoted.empty())
    text += fmt::format("retry_join       = [{}]\n", fmt::join(quoted, ", "));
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

bool has_cluster_data(const secure_node& node) {
  const auto data_dir = data_dir_of(node);
  std::error_code ignored;
  return !data_dir.empty() && fs::exists(fs::path(data_dir) / "cluster-id", ignored);
}

result<void> check_rebuilding_server(const secure_node& node) {
  if (has_cluster_data(node))
    return failure{
        errc::conflict,
        fmt::format("{0} holds a cluster's data. To keep it, see recovery.md#quorum-loss in the "
                    "manual. To drop it, stop the agent, and run `troupe data-dir recover -reset "
                    "{0}`.",
                    data_dir_of(node))};
  std::vector<std::string> skipped;
  const auto configured = load_config_paths({node.config_dir}, "", skipped);
  if (node.retry_join.empty() && (!configured || configured->retry_join().empty()))
    return failure{errc::bad_request,
                   "The new servers must find each other: add -retry-join=ADDRESS for each one."};
  return {};
}

// Lets a server that has no data bootstrap the token's datacenter, alone or with the others.
result<void> prepare_bootstrap(const secure_node& node,
                               const messages::certificates::join_token& claims) {
  if (node.bootstrap_expect > 0)
    return check_rebuilding_server(node);
  if (!claims.federation || !claims.federation->creates_datacenter || has_cluster_data(node))
    return {};
  return allow_one_bootstrap(node);
}

result<void> replace_join_token(secure_node node, const std::string& token,
                                const messages::certificates::join_token& claims) {
  const auto& datacenter = claims.datacenter;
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
  const std::vector<std::string> old_joins(before->retry_join().begin(),
                                           before->retry_join().end());
  if (node.bind.empty())
    node.bind = before->bind_addr();
  if (node.data_dir.empty())
    node.data_dir = before->data_dir();
  if (node.retry_join.empty())
    node.retry_join = old_joins;
  const bool creates =
      node.bootstrap_expect > 0 || (claims.federation && claims.federation->creates_datacenter);
  const bool keeps_expect =
      !creates || std::cmp_equal(node.bootstrap_expect, before->bootstrap_expect());
  // The same command again must not allow a second bootstrap.
  if (token != old_token || !keeps_expect) {
    if (auto prepared = prepare_bootstrap(node, claims); !prepared)
      return prepared;
  }
  if (at != std::string::npos && node.bind == before->bind_addr() &&
      node.data_dir == before->data_dir() && node.retry_join == old_joins && keeps_expect)
    return write_secret(file, text->replace(at, old_token.size(), token));
  // A first server's file has the only copy of the first management token.
  if (auto saved = write_secret(file.string() + ".old", *text); !saved)
    return saved;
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
    return replace_join_token(std::move(node), token, said);
  if (said.federation && !said.federation->creates_datacenter && node.bootstrap_expect == 0)
    return failure{
        errc::conflict,
        fmt::format(
            "Without -rebuild, this token renews an existing server of {0}, but there is no {1}.\n"
            "To add a server, run `troupe secure token -server` in {0}. If {0} has lost all "
            "of its servers, run `troupe secure federate -rebuild -uses=SERVERS {0}` in the "
            "primary, and use the whole command that it prints.",
            said.datacenter, file.string())};
  auto written = make_private_folder(node.config_dir);
  if (written)
    written = prepare_bootstrap(node, said);
  return written ? write_secret(file, joining_settings(node, token, said.datacenter)) : written;
}

}  // namespace troupe::agent
