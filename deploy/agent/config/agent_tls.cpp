#include "deploy/agent/config/agent_tls.hpp"

#include <algorithm>

#include "actors/net/host_name.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

using messages::TlsProtocolConfig;

TlsProtocolConfig at_the_top(const messages::Config& from) {
  TlsProtocolConfig old;
  if (from.has_ca_file())
    old.set_ca_file(from.ca_file());
  if (from.has_ca_path())
    old.set_ca_path(from.ca_path());
  if (from.has_cert_file())
    old.set_cert_file(from.cert_file());
  if (from.has_key_file())
    old.set_key_file(from.key_file());
  if (from.has_tls_min_version())
    old.set_tls_min_version(from.tls_min_version());
  if (from.has_tls_cipher_suites())
    old.set_tls_cipher_suites(from.tls_cipher_suites());
  if (from.has_verify_incoming())
    old.set_verify_incoming(from.verify_incoming());
  if (from.has_verify_outgoing())
    old.set_verify_outgoing(from.verify_outgoing());
  if (from.has_verify_server_hostname())
    old.set_verify_server_hostname(from.verify_server_hostname());
  return old;
}

actors::net::tls_settings settings_of(const TlsProtocolConfig& from) {
  actors::net::tls_settings to;
  to.ca_file = from.ca_file();
  to.ca_path = from.ca_path();
  to.cert_file = from.cert_file();
  to.key_file = from.key_file();
  to.cipher_suites = from.tls_cipher_suites();
  if (!from.tls_min_version().empty())
    to.min_version = from.tls_min_version();
  return to;
}

actors::net::tls_settings grpc_settings_of(const messages::Config& config, TlsProtocolConfig grpc,
                                           bool https_verifies) {
  // As in Consul, the top-level verify_incoming does not reach gRPC. But a port that nobody asked
  // for must not be a way around the client certificates of HTTPS.
  grpc.set_verify_incoming(config.tls().defaults().verify_incoming() ||
                           (https_verifies && !config.ports().has_grpc_tls()));
  grpc.MergeFrom(config.tls().grpc());
  using wanted = actors::net::wanted_certificate;
  auto settings = settings_of(grpc);
  settings.wanted = grpc.verify_incoming() ? wanted::always : wanted::none;
  return settings;
}

}  // namespace

tls_options tls_options_of(const messages::Config& config) {
  auto common = at_the_top(config);
  common.MergeFrom(config.tls().defaults());
  auto https = common;
  if (config.has_verify_incoming_https())
    https.set_verify_incoming(config.verify_incoming_https());
  https.MergeFrom(config.tls().https());
  auto dns = common;
  dns.clear_verify_incoming();  // no resolver has a certificate to show
  dns.MergeFrom(config.tls().dns());
  auto internal = common;
  if (config.has_verify_incoming_rpc())
    internal.set_verify_incoming(config.verify_incoming_rpc());
  internal.MergeFrom(config.tls().internal_rpc());

  using wanted = actors::net::wanted_certificate;
  tls_options to;
  to.https = settings_of(https);
  to.https.wanted = https.verify_incoming() ? wanted::always : wanted::none;
  to.dns = settings_of(dns);
  to.dns.wanted = dns.verify_incoming() ? wanted::always : wanted::none;
  to.grpc = grpc_settings_of(config, common, https.verify_incoming());
  const auto& grpc = config.tls().grpc();
  to.grpc_uses_enrolled = !grpc.has_use_auto_cert() || grpc.use_auto_cert();
  to.internal = settings_of(internal);
  const bool knows_authorities = to.internal.names_ca_files();
  to.internal.wanted = internal.verify_incoming() ? wanted::always
                       : knows_authorities        ? wanted::any_or_none
                                                  : wanted::none;
  to.checks_server_names = internal.verify_server_hostname();
  to.seals_links = internal.verify_outgoing() || internal.verify_server_hostname();
  to.refuses_plain_links = internal.verify_incoming();
  return to;
}

std::string server_name_of(const std::string& datacenter, std::string domain) {
  while (domain.ends_with('.'))
    domain.pop_back();
  return "server." + datacenter + "." + domain;
}

bool names_a_server(const std::vector<std::string>& names, const std::string& datacenter,
                    const std::string& domain, bool datacenter_exists) {
  // With "client.dc1", the client agent named "server" would have the right name.
  if (datacenter.find('.') != std::string::npos || datacenter != messages::folded(datacenter))
    return false;
  // As in Consul, what the service mesh CA issues to services never makes a server.
  if (std::ranges::any_of(names, [](const std::string& name) {
        return name.starts_with("spiffe://") && name.find("/svc/") != std::string::npos;
      }))
    return false;
  const auto expected = server_name_of(datacenter, domain);
  return std::ranges::any_of(names, [&](const std::string& name) {
    return (datacenter_exists || !name.starts_with('*')) &&
           actors::net::dns_name_matches(name, expected);
  });
}

}  // namespace troupe::agent
