#include <ctime>
#include <vector>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>

#include "actors/mesh/mesh_proxy/certificate_facts.hpp"
#include "actors/mesh/mesh_proxy/mesh_tls.hpp"
#include "actors/net/pem_files.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr long server_sessions_max = 1'024;
constexpr const char* default_tls12_ciphers = "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr const char* tls13_ciphers =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

using certificate_pointer = std::unique_ptr<X509, decltype(&X509_free)>;

auto pem_reader(const std::string& pem) {
  return std::unique_ptr<BIO, decltype(&BIO_free)>(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
}

int no_passphrase(char* /*into*/, int /*size*/, int /*is_writing*/, void* /*unused*/) {
  return -1;
}

std::vector<certificate_pointer> read_certificates(const std::string& pem) {
  std::vector<certificate_pointer> all;
  const auto reader = pem_reader(pem);
  while (auto* next = PEM_read_bio_X509(reader.get(), nullptr, no_passphrase, nullptr)) {
    all.emplace_back(next, X509_free);
    net::cache_extensions(next);
  }
  ERR_clear_error();
  return all;
}

const messages::MeshDirectionalTls& policy_of(const messages::ProxyConfig& config, tls_role role) {
  return role == tls_role::server ? config.mesh().tls().incoming() : config.mesh().tls().outgoing();
}

// By name, in a stable order.
std::map<std::string, const messages::PeerTrustBundle*> peers_of(
    const messages::ProxyConfig& config, tls_role role) {
  std::map<std::string, const messages::PeerTrustBundle*> all;
  if (role == tls_role::server) {
    for (const auto& bundle : config.peers())
      all.emplace(bundle.peer(), &bundle);
  } else {
    for (const auto& upstream : config.upstreams()) {
      for (const auto& [id, target] : upstream.targets()) {
        if (!target.peer().roots().empty())
          all.emplace(target.peer().peer(), &target.peer());
      }
    }
  }
  all.erase("");
  return all;
}

// Zero: unknown.
int version_number(const std::string& name, int automatic) {
  if (name.empty() || name == "TLS_AUTO")
    return automatic;
  static constexpr std::pair<std::string_view, int> versions[] = {{"TLSv1_0", TLS1_VERSION},
                                                                  {"TLSv1_1", TLS1_1_VERSION},
                                                                  {"TLSv1_2", TLS1_2_VERSION},
                                                                  {"TLSv1_3", TLS1_3_VERSION}};
  for (const auto& [known, number] : versions) {
    if (name == known)
      return number;
  }
  return 0;
}

std::string apply_policy(SSL_CTX* native, const messages::MeshDirectionalTls& policy) {
  const int min = version_number(policy.tls_min_version(), TLS1_2_VERSION);
  const int max = version_number(policy.tls_max_version(), TLS1_3_VERSION);
  if (min == 0 || max < std::max(min, TLS1_2_VERSION))
    return "the mesh entry's TLS versions allow neither TLS 1.2 nor TLS 1.3";
  std::string ciphers;
  for (const auto& suite : policy.cipher_suites()) {
    const std::string_view name = OPENSSL_cipher_name(suite.c_str());
    if (name == "(NONE)")
      return "the mesh entry's cipher suite " + messages::go_quote(suite) + " is not supported";
    ciphers.append(ciphers.empty() ? "" : ":").append(name);
  }
  if (SSL_CTX_set_min_proto_version(native, std::max(min, TLS1_2_VERSION)) != 1 ||
      SSL_CTX_set_max_proto_version(native, max) != 1 ||
      SSL_CTX_set_cipher_list(native, ciphers.empty() ? default_tls12_ciphers : ciphers.c_str()) !=
          1 ||
      SSL_CTX_set_ciphersuites(native, tls13_ciphers) != 1 ||
      SSL_CTX_set1_groups_list(native, "X25519:P-256:P-384:P-521") != 1)
    return "the mesh entry's TLS settings are not supported: " + take_openssl_error();
  return {};
}

// Sessions stay in memory: a stateless ticket would need the client's certificate parsed again,
// which costs OpenSSL 3.0 more than the rest of the handshake.
void configure_server(SSL_CTX* native) {
  static constexpr unsigned char session_scope[] = "mesh";
  SSL_CTX_set_options(native, SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_session_id_context(native, session_scope, sizeof session_scope);
  SSL_CTX_sess_set_cache_size(native, server_sessions_max);
  SSL_CTX_set_num_tickets(native, 0);  // see offer_resumption()
}

}  // namespace

messages::result<std::shared_ptr<mesh_tls_context>> mesh_tls_context::make(
    const messages::ProxyConfig& config, tls_role role) {
  const bool is_server = role == tls_role::server;
  auto made = std::make_shared<mesh_tls_context>();
  auto* native = SSL_CTX_new(is_server ? TLS_server_method() : TLS_client_method());
  made->native_ = {native, SSL_CTX_free};
  if (native == nullptr || !mesh_tls_session::add_resumption_extension(native) ||
      !mesh_tls_session::add_retry_extension(native))
    return messages::failure{messages::errc::failed, take_openssl_error()};
  SSL_CTX_set_options(native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_clear_options(native, SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
  SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_verify(native, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(native, mesh_tls_session::verify_chain, nullptr);
  if (is_server) {
    configure_server(native);
  } else {
    SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
    SSL_CTX_sess_set_new_cb(native, mesh_tls_session::keep_session);
  }
  auto why = apply_policy(native, policy_of(config, role));
  if (why.empty())
    why = made->load_leaf(config.leaf());
  if (why.empty())
    why = made->load_roots(config, role);
  if (!why.empty())
    return messages::failure{messages::errc::failed, std::move(why)};
  return made;
}

std::string mesh_tls_context::digest_of(const messages::ProxyConfig& config, tls_role role) {
  messages::ProxyConfig inputs;
  inputs.set_trust_domain(config.trust_domain());
  *inputs.mutable_roots() = config.roots();
  for (const auto& [name, bundle] : peers_of(config, role))
    *inputs.add_peers() = *bundle;
  inputs.mutable_leaf()->set_cert_pem(config.leaf().cert_pem());
  inputs.mutable_leaf()->set_private_key_pem(config.leaf().private_key_pem());
  *inputs.mutable_mesh()->mutable_tls()->mutable_incoming() = policy_of(config, role);
  const auto bytes = inputs.SerializeAsString();
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

std::string mesh_tls_context::load_leaf(const messages::LeafCertificate& leaf) {
  const auto chain = read_certificates(leaf.cert_pem());
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(pem_reader(leaf.private_key_pem()).get(), nullptr, no_passphrase,
                              nullptr),
      EVP_PKEY_free);
  bool is_loaded = !chain.empty() && key &&
                   SSL_CTX_use_certificate(native_.get(), chain.front().get()) == 1 &&
                   SSL_CTX_use_PrivateKey(native_.get(), key.get()) == 1 &&
                   SSL_CTX_check_private_key(native_.get()) == 1;
  for (std::size_t at = 1; is_loaded && at < chain.size(); ++at)
    is_loaded = SSL_CTX_add1_chain_cert(native_.get(), chain[at].get()) == 1;
  if (!is_loaded)
    return "the leaf certificate or its key is unusable: " + take_openssl_error();
  leaf_expiry_unix_s_ = expiry_unix_s(chain.front().get());
  return {};
}

// The context's own store stays empty: verify_chain() chooses the roots by trust domain.
std::string mesh_tls_context::load_roots(const messages::ProxyConfig& config, tls_role role) {
  // A configured root may itself be signed by an outside CA.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(native_.get()), X509_V_FLAG_PARTIAL_CHAIN);
  const auto read_domain = [](const std::string& peer, const auto& pems) {
    const auto free_all = [](STACK_OF(X509) * all) { sk_X509_pop_free(all, X509_free); };
    trust_domain made{.peer = peer, .roots = {sk_X509_new_null(), free_all}, .fingerprints = {}};
    for (const auto& pem : pems) {
      for (const auto& root : read_certificates(pem)) {
        if (X509_add_cert(made.roots.get(), root.get(), X509_ADD_FLAG_UP_REF) == 1)
          made.fingerprints.insert(fingerprint_of(root.get()));
      }
    }
    return made;
  };
  // A peer's unusable roots affect only that peer, and it cannot add to another trust domain.
  auto own = read_domain({}, config.roots());
  if (own.fingerprints.empty())
    return "there is no CA root";
  domains_.emplace(messages::folded(config.trust_domain()), std::move(own));
  for (const auto& [name, bundle] : peers_of(config, role)) {
    const auto scope = bundle->datacenter_only() ? "/" + bundle->datacenter() : std::string();
    domains_.emplace(messages::folded(bundle->trust_domain()) + scope,
                     read_domain(name, bundle->roots()));
  }
  return {};
}

const mesh_tls_context::trust_domain* mesh_tls_context::domain_of(
    const service_identity& identity) const {
  auto found = domains_.find(identity.trust_domain);
  if (found == domains_.end())
    found = domains_.find(identity.trust_domain + "/" + identity.datacenter);
  return found == domains_.end() ? nullptr : &found->second;
}

}  // namespace troupe::actors::mesh_proxy
