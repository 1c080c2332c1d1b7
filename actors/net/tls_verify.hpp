// Verifies a peer's certificate as Go's crypto/tls does, for every TLS connection of the program.
// OpenSSL builds the chain; this file replaces the rules in which the two differ.
#pragma once

#include <string>

struct ssl_ctx_st;
struct ssl_st;

namespace troupe::actors::net {

// `pinned_ca`: see tls_settings::authority_fingerprint. It outlives the context's connections.
void install_verification(ssl_ctx_st* context, const std::string& pinned_ca);

// Sends the name as SNI, unless it is an IP address, and requires it among the server's SANs.
// False: the name cannot be sent.
bool expect_server_name(ssl_st* connection, const std::string& name);

// Why the handshake rejected the peer's certificate, with its names or dates. Empty: it did not.
std::string verification_error(const ssl_st* connection);

// The same without the details, for an X509_V_ERR code.
std::string verification_summary(int code);

}  // namespace troupe::actors::net
