#include "deploy/agent/config/agent_tls.hpp"

#include <algorithm>

#include "actors/net/host_name.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

actors::net::tls_settings settings_of(const tls_protocol_block& from) {
  using wanted = actors::net::wanted_certificate;
  actors::net::tls_settings to;
  to.ca_file = from.ca_file;
  to.ca_path = from.ca_path;
  to.cert_file = from.cert_file;
  to.key_file = from.key_file;
  to.cipher_suites = from.tls_cipher_suites;
  if (!from.tls_min_version.empty())
    to.min_version = from.tls_min_version;
  to.wanted = from.verify_incoming ? wanted::always : wanted::none;
  return to;
}

}  // namespace

tls_options tls_options_of(const tls_block& tls) {
  tls_options to{.https = settings_of(tls.https),
                 .dns = settings_of(tls.dns),
                 .grpc = settings_of(tls.grpc),
                 .grpc_uses_enrolled = tls.grpc.use_auto_cert,
                 .internal = settings_of(tls.internal_rpc),
                 .seals_links = tls.internal_rpc.verify_outgoing,
                 .refuses_plain_links = tls.internal_rpc.verify_incoming,
                 .checks_server_names = tls.internal_rpc.verify_server_hostname};
  if (!to.refuses_plain_links && to.internal.names_ca_files())
    to.internal.wanted = actors::net::wanted_certificate::any_or_none;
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
