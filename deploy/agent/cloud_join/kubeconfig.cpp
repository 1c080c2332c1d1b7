#include "deploy/agent/cloud_join/kubeconfig.hpp"

#include <filesystem>
#include <limits>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <sys/mman.h>
#include <unistd.h>

#include "actors/net/tls_context.hpp"
#include "actors/system/http_text.hpp"
#include "actors/system/text_file.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/base64.hpp"

namespace troupe::agent::cloud_join {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

// A kubeconfig file, or a cluster, user or context in one.
struct kube_section {
  document fields;
  fs::path folder;  // of the file, for relative paths

  std::string text(const std::string& name) const { return fields[name].text(); }
  // kubectl reads YAML 1.1.
  bool is_true(const std::string& name) const {
    const auto word = actors::folded(text(name));
    return word == "true" || word == "yes" || word == "y" || word == "on";
  }

  // NAME-data, or the content of the file NAME. Empty if neither is set.
  result<std::string> pem(const std::string& name) const {
    if (const auto data = text(name + "-data"); !data.empty()) {
      auto decoded = messages::decode_base64(data);
      return decoded ? std::move(decoded) : failure{errc::failed, name + "-data is not base64"};
    }
    if (text(name).empty())
      return std::string();
    auto content = read_credential_file(folder / text(name));
    if (content && content->empty())
      return failure{errc::failed, "the file of " + name + " is empty"};
    return content;
  }
};

struct kube_identity {
  std::string authorization;
  std::string certificate;  // PEM
  std::string key;
  std::optional<std::int64_t> plugin_expiry_ns = {};
};

// Empty: there is no kubeconfig.
std::vector<std::string> kubeconfig_paths(const cloud_entry& entry) {
  if (!entry["kubeconfig"].empty())
    return {entry["kubeconfig"]};
  std::vector<std::string> paths;
  std::istringstream list(first_of({variable("KUBECONFIG"), variable("HOME") + "/.kube/config"}));
  for (std::string path; std::getline(list, path, ':');) {
    if (std::error_code unreachable; fs::exists(path, unreachable))
      paths.push_back(path);
  }
  return paths;
}

result<std::vector<kube_section>> load_kubeconfigs(const std::vector<std::string>& paths) {
  std::vector<kube_section> files;
  for (const auto& path : paths) {
    const auto text = actors::read_text_file(path, {.bytes_max = cloud_credential_bytes_max});
    if (!text)
      return text.error();
    const auto parsed = document::from_yaml(*text);
    if (!parsed)
      return failure{errc::failed, path + ": " + parsed.error().detail};
    std::error_code ignored;
    files.push_back({*parsed, fs::absolute(path, ignored).parent_path()});
  }
  return files;
}

// `kind` is "context", "cluster" or "user". The first file that defines the name wins.
result<kube_section> find_section(const std::vector<kube_section>& files, const std::string& kind,
                                  const std::string& name) {
  for (const auto& file : files) {
    for (const auto& each : file.fields[kind + "s"].items()) {
      if (each["name"].text() == name)
        return kube_section{each[kind], file.folder};
    }
  }
  return failure{errc::failed,
                 fmt::format("the kubeconfig has no {} {}", kind, messages::go_quote(name))};
}

std::string exec_info(const kube_section& plugin, const kube_section& cluster,
                      const std::string& ca) {
  std::string info;
  messages::json_writer out(info, false);
  out.begin_object().key("apiVersion").text(plugin.text("apiVersion"));
  out.key("kind").text("ExecCredential").key("spec").begin_object();
  out.key("interactive").boolean(false);
  if (plugin.is_true("provideClusterInfo")) {
    std::string encoded;
    messages::append_base64(encoded, ca);
    out.key("cluster").begin_object().key("server").text(cluster.text("server"));
    out.key("tls-server-name").text(cluster.text("tls-server-name"));
    out.key("certificate-authority-data").text(encoded).end_object();
  }
  out.end_object().end_object();
  return info;
}

std::string bearer(const std::string& token, api_session& session) {
  session.hide(token);
  return token.empty() ? "" : "Bearer " + token;
}

result<kube_identity> run_plugin(const kube_section& plugin, const std::string& info,
                                 api_session& session) {
  const auto command = plugin.text("command");
  if (command.empty() || plugin.text("interactiveMode") == "Always")
    return failure{errc::failed, "the exec plugin needs a command, and must not be interactive"};
  const bool is_path = command.find('/') != std::string::npos;
  std::vector<std::string> arguments{is_path ? (plugin.folder / command).string() : command};
  for (const auto& each : plugin.fields["args"].items())
    arguments.push_back(each.text());
  std::vector<std::string> variables{"KUBERNETES_EXEC_INFO=" + info};
  for (const auto& each : plugin.fields["env"].items())
    variables.push_back(each["name"].text() + "=" + each["value"].text());
  const auto output =
      program_output(arguments, std::move(variables), [&session] { return session.has_ended(); });
  const auto printed = output ? document::from_json(*output) : output.error();
  if (!printed)
    return failure{errc::failed,
                   fmt::format("exec plugin {}: {}", command, printed.error().detail)};
  const auto status = (*printed)["status"];
  kube_identity identity{bearer(status["token"].text(), session),
                         status["clientCertificateData"].text(), status["clientKeyData"].text()};
  if (identity.authorization.empty() && identity.certificate.empty())
    return failure{errc::failed, fmt::format("exec plugin {} printed no credentials", command)};
  const auto expiry = messages::parse_go_time(status["expirationTimestamp"].text());
  identity.plugin_expiry_ns =
      expiry && *expiry != 0 ? *expiry : std::numeric_limits<std::int64_t>::max();
  return identity;
}

result<kube_identity> static_identity(const kube_section& user, api_session& session) {
  if (user.fields["auth-provider"].is_set())
    return failure{errc::failed, "auth-provider is not supported: use an exec plugin or a token"};
  if (!user.text("as").empty() || !user.text("as-uid").empty() ||
      !user.fields["as-groups"].items().empty())
    return failure{errc::failed, "impersonation (as) is not supported in a kubeconfig"};
  const auto token = user.text("tokenFile").empty()
                         ? result<std::string>(user.text("token"))
                         : read_credential_file(user.folder / user.text("tokenFile"));
  const auto certificate = user.pem("client-certificate");
  const auto key = user.pem("client-key");
  for (const auto* each : {&token, &certificate, &key}) {
    if (!*each)
      return each->error();
  }
  kube_identity identity{bearer(*token, session), *certificate, *key};
  if (token->empty() && !user.text("username").empty()) {
    identity.authorization =
        http::basic_credentials(user.text("username") + ":" + user.text("password"));
    session.hide(user.text("password"));
    session.hide(identity.authorization);
  }
  return identity;
}

// tls_context reads its certificate from a file. This one is only in memory.
result<std::shared_ptr<const actors::net::tls_context>> client_context(
    actors::net::tls_settings settings, const kube_identity& identity) {
  if (identity.certificate.empty() && identity.key.empty())
    return actors::net::tls_context::make(settings, actors::net::tls_side::dials);
  const auto pem = identity.certificate + "\n" + identity.key + "\n";
  const int file = ::memfd_create("kubeconfig", MFD_CLOEXEC);
  if (file < 0)
    return failure{errc::io, "cannot create a memory file for the client certificate"};
  const bool is_written = std::cmp_equal(::write(file, pem.data(), pem.size()), pem.size());
  settings.cert_file = settings.key_file = fmt::format("/proc/self/fd/{}", file);
  auto context = is_written ? actors::net::tls_context::make(settings, actors::net::tls_side::dials)
                            : failure{errc::io, "cannot write its memory file"};
  ::close(file);
  if (!context)
    return failure{errc::failed, "client certificate: " + context.error().detail};
  return context;
}

result<cluster_access> access_by(const kube_section& cluster, const kube_section& user,
                                 api_session& session) {
  cluster_access access{base_url(cluster.text("server")), {}, {}};
  if (auto safe = require_tls("the kubeconfig's server", access.server); !safe)
    return safe.error();
  const auto ca = cluster.pem("certificate-authority");
  if (!ca)
    return ca.error();
  actors::net::tls_settings settings;
  settings.more_authorities = *ca;
  settings.believes_anybody = cluster.is_true("insecure-skip-tls-verify");
  if (settings.believes_anybody && !ca->empty())
    return failure{errc::failed, "insecure-skip-tls-verify conflicts with certificate-authority"};
  auto identity = static_identity(user, session);
  if (const kube_section plugin{user.fields["exec"], user.folder};
      plugin.fields.is_set() && identity && identity->authorization.empty() &&
      identity->certificate.empty())
    identity = run_plugin(plugin, exec_info(plugin, cluster, *ca), session);
  const auto context = identity ? client_context(settings, *identity) : identity.error();
  if (!context)
    return context.error();
  access.authorization = identity->authorization;
  access.plugin_expiry_ns = identity->plugin_expiry_ns;
  access.options.tls = *context;
  access.options.server_name = cluster.text("tls-server-name");
  if (!cluster.text("proxy-url").empty()) {
    const auto proxy = actors::parse_proxy_url(cluster.text("proxy-url"));
    if (!proxy)
      return failure{errc::failed, "the kubeconfig's proxy-url is not a valid proxy URL"};
    access.options.proxy = *proxy;
  }
  return access;
}

result<cluster_access> in_cluster_access(const cloud_entry& entry, api_session& session) {
  const auto host = variable("KUBERNETES_SERVICE_HOST");
  const auto port = variable("KUBERNETES_SERVICE_PORT");
  if (host.empty() || port.empty())
    return failure{errc::failed,
                   "there is no kubeconfig, and KUBERNETES_SERVICE_HOST and "
                   "KUBERNETES_SERVICE_PORT are not set as in a pod"};
  const fs::path folder =
      first_of({entry["service_account_dir"], "/var/run/secrets/kubernetes.io/serviceaccount"});
  const auto token = read_credential_file(folder / "token");
  actors::net::tls_settings settings;
  settings.ca_file = folder / "ca.crt";
  const auto context = token ? client_context(settings, {}) : token.error();
  if (!context)
    return context.error();
  return cluster_access{
      "https://" + messages::host_port(host, port), bearer(*token, session), {.tls = *context}};
}

}  // namespace

result<cluster_access> find_cluster_access(const cloud_entry& entry, api_session& session) {
  const auto files = load_kubeconfigs(kubeconfig_paths(entry));
  if (!files)
    return files.error();
  if (files->empty())
    return in_cluster_access(entry, session);
  std::string current;
  for (const auto& file : *files)
    current = first_of({current, file.text("current-context")});
  if (current.empty())
    return failure{errc::failed, "the kubeconfig has no current-context"};
  const auto context = find_section(*files, "context", current);
  if (!context)
    return context.error();
  const auto cluster = find_section(*files, "cluster", context->text("cluster"));
  if (!cluster)
    return cluster.error();
  const auto user = context->text("user").empty()
                        ? kube_section()
                        : find_section(*files, "user", context->text("user"));
  if (!user)
    return user.error();
  return access_by(*cluster, *user, session);
}

}  // namespace troupe::agent::cloud_join
