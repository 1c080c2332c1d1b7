// Mutual TLS between services, on buffers: the connection does the reading and writing.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/bio.h>
#include <openssl/types.h>
#include <openssl/x509.h>

#include "actors/mesh/mesh_proxy/byte_buffer.hpp"
#include "actors/mesh/mesh_proxy/identity_core.hpp"
#include "actors/mesh/mesh_proxy/retry_hint_core.hpp"
#include "messages/mesh/proxy_config.pb.h"
#include "messages/result.hpp"

struct ssl_session_st;

namespace troupe::actors::mesh_proxy {

enum class tls_role : std::uint8_t { server, client };

// One leaf, TLS policy, and the roots of each trust domain: this cluster's, and those of the peers
// that may connect (server) or are upstreams (client). Sessions resume only within one context.
class mesh_tls_context {
 public:
  static messages::result<std::shared_ptr<mesh_tls_context>> make(
      const messages::ProxyConfig& config, tls_role role);
  // Equal for two configurations that would make the same context.
  static std::string digest_of(const messages::ProxyConfig& config, tls_role role);

  std::int64_t leaf_expiry_unix_s() const { return leaf_expiry_unix_s_; }

 private:
  friend class mesh_tls_session;
  using session_pointer = std::unique_ptr<ssl_session_st, void (*)(ssl_session_st*)>;

  struct trust_domain {
    std::string peer;  // empty: this cluster
    std::shared_ptr<STACK_OF(X509)> roots;
    std::set<std::string> fingerprints;
  };

  // Null: it is not trusted.
  const trust_domain* domain_of(const service_identity& identity) const;

  // Each says why it fails.
  std::string load_leaf(const messages::LeafCertificate& leaf);
  std::string load_roots(const messages::ProxyConfig& config, tls_role role);

  std::shared_ptr<SSL_CTX> native_;
  std::map<std::string, trust_domain> domains_;             // by "domain" or "domain/dc"
  std::map<std::string, session_pointer> client_sessions_;  // by peer
  std::int64_t leaf_expiry_unix_s_ = 0;
};

// Whom a client expects.
struct tls_peer {
  std::string address;
  std::string sni;
  std::vector<std::string> spiffe_ids;                // any of them
  std::optional<std::string> peer_trust_domain = {};  // unset: it is in this cluster
  retry_hint hint = {};
};

enum class tls_status : std::uint8_t { needs_input, done, failed };

// All members append what is to be sent to `output`.
class mesh_tls_session {
 public:
  // Without a peer it is the server.
  mesh_tls_session(std::shared_ptr<mesh_tls_context> context, byte_buffer& output,
                   const tls_peer* peer = nullptr);
  ~mesh_tls_session();
  mesh_tls_session(const mesh_tls_session&) = delete;
  mesh_tls_session& operator=(const mesh_tls_session&) = delete;

  // Leaves in `input` what follows the handshake.
  tls_status handshake(std::string_view& input);
  // After every handshake, resumed ones too: the peer, if its chain is unexpired and its root is
  // among those that `current` has for its trust domain.
  std::optional<service_identity> authenticate(const mesh_tls_context& current);
  // A server lets this client resume.
  void offer_resumption();
  bool is_resumed() const;
  // Set once the peer has sent the retry extension. A server's is empty.
  const std::optional<retry_hint>& peer_hint() const { return peer_hint_; }

  // Consumes all input. Done: close_notify has arrived.
  tls_status decrypt(std::string_view input, byte_buffer& plaintext);
  bool encrypt(std::string_view plaintext);
  void send_close_notify();

  // A client's next connection to this peer makes a full handshake.
  void forget_session();
  const std::string& error() const { return error_; }

 private:
  friend class mesh_tls_context;

  static const BIO_METHOD* buffer_method();
  static bool add_resumption_extension(SSL_CTX* native);
  static bool add_retry_extension(SSL_CTX* native);
  static int verify_chain(X509_STORE_CTX* store, void* unused);
  static int keep_session(SSL* ssl, ssl_session_st* session);
  std::optional<service_identity> check_uri(const std::string& uri, const mesh_tls_context& by);
  tls_status status_of(int outcome);

  std::shared_ptr<mesh_tls_context> context_;
  byte_buffer& output_;
  std::string_view input_;
  SSL* ssl_ = nullptr;
  std::vector<std::string> expected_uris_;
  std::optional<std::string> expected_peer_domain_;
  std::string session_key_;  // empty: it is the server
  std::string error_;
  std::string own_hint_;
  std::optional<retry_hint> peer_hint_;
  bool peer_authorizes_resumption_ = false;
};

}  // namespace troupe::actors::mesh_proxy
