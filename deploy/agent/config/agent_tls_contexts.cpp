#include "deploy/agent/config/agent_tls_contexts.hpp"

#include <algorithm>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>

#include "actors/net/pem_files.hpp"
#include "actors/net/tls_http2.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_config_peering.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"

namespace troupe::agent {

using actors::net::system_trust;
using actors::net::tls_context;
using actors::net::tls_settings;
using actors::net::tls_side;
using actors::net::wanted_certificate;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

failure tls_lacks_ca(const std::string& setting) {
  return {errc::bad_request, "tls: " + setting + " needs a CA: set ca_file or ca_path"};
}

failure tls_removed_by_reload(const std::string& setting) {
  return {errc::bad_request,
          "tls: " + setting + " is in use and cannot be removed without a restart"};
}

// A server has the datacenter's CA itself, and a join token pins it.
bool needs_ca_files_for_rpc(const agent_config& config) {
  const auto& enrollment = config.enrollment;
  return !enrollment.wanted || !(config.server || enrollment.by_token);
}

// The agent writes this file again when it learns the roots, so damage must not stop its start.
std::string read_enrolled_cas(const std::filesystem::path& path) {
  auto file = actors::net::read_pem_file(path);
  if (!file || file->text.empty())
    return {};
  if (const auto parsed = actors::net::parse_certificates(*file); !parsed) {
    actors::log::warn(
        "tls: ignoring {}; if this agent then trusts no server, copy the file from another agent, "
        "or enroll again with a new token",
        parsed.error().detail);
    return {};
  }
  return std::move(file->text);
}

// Where the configuration names no certificate, the agent presents the one that it enrolled for.
tls_options with_enrolled_credentials(tls_options options, const enrollment_options& enrollment,
                                      const std::filesystem::path& data_dir) {
  const credential_files own(data_dir);
  std::error_code ignored;
  if (enrollment.wanted && std::filesystem::exists(own.certificate, ignored)) {
    for (auto* each : {&options.https, &options.dns, &options.internal}) {
      if (each->cert_file.empty())
        each->cert_file = each->key_file = own.certificate;
    }
    if (options.grpc.cert_file.empty() && options.grpc_uses_enrolled)
      options.grpc.cert_file = options.grpc.key_file = own.certificate;
  }
  if (!enrollment.gives_certificates())
    return options;
  options.internal.more_authorities = read_enrolled_cas(own.authorities);
  // An agent without a certificate may enroll: peer_links refuses it everything else.
  options.internal.wanted = wanted_certificate::any_or_none;
  return options;
}

result<void> load_context(tls_contexts::pointer& into, const tls_settings& settings,
                          tls_side side) {
  auto made = tls_context::make(settings, side);
  if (!made)
    return made.error();
  into = *std::move(made);
  return {};
}

void warn_once(tls_contexts& into, std::string warning) {
  if (std::ranges::count(into.warnings, warning) == 0)
    into.warnings.push_back(std::move(warning));
}

// For a listener that requires no client certificate.
void drop_empty_ca_path(tls_settings& settings, tls_contexts& into) {
  if (settings.ca_path.empty())
    return;
  if (const auto found = actors::net::read_certificate_directory(settings.ca_path);
      !found || !found->empty())
    return;
  warn_once(into, "tls: ca_path " + settings.ca_path + ": the directory holds no certificate");
  settings.ca_path.clear();
}

result<void> load_listener_contexts(const agent_config& started, const tls_options& wanted,
                                    tls_contexts& into) {
  const auto& before = started.resolved_tls;
  for (const auto& [is_open, was, now, context] :
       {std::tuple(started.ports.https > 0, &before.https, &wanted.https, &into.https),
        std::tuple(started.ports.dns_tls > 0, &before.dns, &wanted.dns, &into.dns),
        std::tuple(started.server, &before.internal, &wanted.internal, &into.rpc_server)}) {
    if (!is_open || (now->cert_file.empty() && was->cert_file.empty()))
      continue;
    if (now->cert_file.empty())
      return tls_removed_by_reload("cert_file");
    auto settings = *now;
    const bool verifies = settings.wanted == wanted_certificate::always ||
                          (context == &into.rpc_server && before.refuses_plain_links);
    if (!verifies)
      drop_empty_ca_path(settings, into);
    if (auto loaded = load_context(*context, settings, tls_side::accepts); !loaded)
      return loaded;
  }
  if (into.https)
    actors::net::prefer_http2(*into.https);
  return {};
}

result<void> load_grpc_context(const agent_config& started, const tls_options& wanted,
                               tls_contexts& into) {
  if (grpc_tls_api_port(started) <= 0)
    return {};
  if (wanted.grpc.cert_file.empty()) {
    const bool awaits_enrollment =
        started.resolved_tls.grpc.cert_file.empty() && wanted.grpc_uses_enrolled;
    return awaits_enrollment ? result<void>() : tls_removed_by_reload("cert_file");
  }
  auto loaded = load_context(into.grpc, wanted.grpc, tls_side::accepts);
  if (loaded) {
    actors::net::serve_http2(*into.grpc);
  } else {
    into.missing = loaded.error();
    into.warnings.push_back("ports.grpc_tls: not listening: " + loaded.error().detail);
  }
  return {};
}

result<void> load_client_contexts(const agent_config& started, tls_settings settings,
                                  tls_contexts& into) {
  // A public CA never vouches for a server.
  settings.system_roots = system_trust::never;
  if (started.resolved_tls.seals_links || !settings.cert_file.empty()) {
    // Without verify_outgoing the context only serves to report the certificate's expiry.
    auto loaded = load_context(into.rpc_client, settings, tls_side::dials);
    if (!loaded && started.resolved_tls.seals_links)
      return loaded;
  }
  if (!started.enable_agent_tls_for_checks)
    return {};
  if (!settings.names_ca_files())
    settings.system_roots = system_trust::always;
  if (settings.cert_file.empty())
    settings.key_file.clear();
  if (const auto loaded = load_context(into.checks, settings, tls_side::dials); !loaded) {
    into.missing = loaded.error();
    into.warnings.push_back("enable_agent_tls_for_checks: checks that use TLS will fail: " +
                            loaded.error().detail);
  }
  return {};
}

}  // namespace

result<void> check_tls_settings(const agent_config& config) {
  const auto& tls = config.resolved_tls;
  const bool enrolls = config.enrollment.wanted;
  for (const auto& [is_used, settings] :
       {std::pair(tls.seals_links || (config.server && tls.has_certificate()), &tls.internal),
        std::pair(config.ports.https > 0 && (enrolls || !tls.https.cert_file.empty()), &tls.https),
        std::pair(config.ports.dns_tls > 0 && (enrolls || !tls.dns.cert_file.empty()), &tls.dns)}) {
    if (auto valid = actors::net::check_tls_parameters(*settings); !valid && is_used)
      return valid;
  }
  if (needs_ca_files_for_rpc(config) && !tls.internal.names_ca_files()) {
    if (tls.refuses_plain_links && config.server)  // a client agent accepts no RPC
      return tls_lacks_ca("verify_incoming");
    if (tls.checks_server_names)
      return tls_lacks_ca("verify_server_hostname");
    if (tls.seals_links)
      return tls_lacks_ca(config.enrollment.wanted ? "auto_encrypt.tls" : "verify_outgoing");
  }
  for (const auto& [name, port, settings] :
       {std::tuple("verify_incoming for HTTPS", config.ports.https, &tls.https),
        std::tuple("verify_incoming for DNS", config.ports.dns_tls, &tls.dns)}) {
    if (port > 0 && settings->wanted == wanted_certificate::always && !settings->names_ca_files())
      return tls_lacks_ca(name);
  }
  if (config.server && tls.refuses_plain_links && !tls.has_certificate() &&
      !config.enrollment.wanted)
    return failure{errc::bad_request,
                   "tls: verify_incoming needs a server certificate: set cert_file and key_file"};
  return {};
}

result<tls_contexts> load_tls_contexts(const agent_config& started, const tls_options& wanted,
                                       const std::filesystem::path& data_dir) {
  const bool verifies_rpc = started.resolved_tls.seals_links ||
                            (started.server && started.resolved_tls.refuses_plain_links);
  if (verifies_rpc && needs_ca_files_for_rpc(started) && !wanted.internal.names_ca_files())
    return tls_removed_by_reload("the RPC CA");
  const auto options = with_enrolled_credentials(wanted, started.enrollment, data_dir);
  tls_contexts loaded;
  if (auto done = load_listener_contexts(started, options, loaded); !done)
    return done.error();
  if (auto done = load_grpc_context(started, options, loaded); !done)
    return done.error();
  if (auto done = load_client_contexts(started, options.internal, loaded); !done)
    return done.error();
  for (const auto* each : {&wanted.internal, &wanted.https, &wanted.dns}) {
    if (const auto valid = actors::net::check_tls_parameters(*each); !valid)
      warn_once(loaded, valid.error().detail + "; correct it before you enable TLS");
  }
  return loaded;
}

result<void> validate_tls_files(const agent_config& config, std::vector<std::string>& warnings) {
  const auto loaded = load_tls_contexts(config, config.resolved_tls, config.data_dir);
  if (loaded) {
    warnings.insert(warnings.end(), loaded->warnings.begin(), loaded->warnings.end());
    return {};
  }
  if (loaded.error().code != errc::io)
    return loaded.error();
  warnings.push_back(loaded.error().detail + "; the agent will not start unless it can read this");
  return {};
}

}  // namespace troupe::agent
