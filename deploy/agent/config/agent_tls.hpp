// What the configuration says of TLS, for each listener.
#pragma once

#include <string>
#include <vector>

#include "actors/net/tls_context.hpp"
#include "messages/agent/config_struct.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

struct tls_options {
  actors::net::tls_settings https;
  actors::net::tls_settings dns;
  actors::net::tls_settings grpc;
  bool grpc_uses_enrolled = true;      // use_auto_cert
  actors::net::tls_settings internal;  // between nodes
  bool seals_links = false;            // that this node dials
  bool refuses_plain_links = false;    // of others
  bool checks_server_names =
      false;  // only a certificate of server.<datacenter>.<domain> is a server's

  // A port that accepts connections needs a certificate.
  bool has_certificate() const { return !internal.cert_file.empty(); }
};

tls_options tls_options_of(const tls_block& tls);

// "server.dc1.consul": the name of a server's certificate.
std::string server_name_of(const std::string& datacenter, std::string domain);

// Whether a verified certificate with these DNS and URI names is a server's of the datacenter that
// the peer claims. A wildcard counts only for a datacenter that exists: *.service.consul on a web
// server does not make it a server of a datacenter "service".
bool names_a_server(const std::vector<std::string>& names, const std::string& datacenter,
                    const std::string& domain, bool datacenter_exists);

}  // namespace troupe::agent
