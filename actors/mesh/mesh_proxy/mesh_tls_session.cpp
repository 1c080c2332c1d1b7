#include <algorithm>
#include <cstring>
#include <limits>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "actors/mesh/mesh_proxy/certificate_facts.hpp"
#include "actors/mesh/mesh_proxy/mesh_tls.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::int64_t session_lifetime_s = 3'600;
constexpr std::size_t client_sessions_max = 1'024;
constexpr unsigned resumption_extension = 0xff74;  // from the range for private use
constexpr unsigned hello_and_response =
    SSL_EXT_CLIENT_HELLO | SSL_EXT_TLS1_2_SERVER_HELLO | SSL_EXT_TLS1_3_ENCRYPTED_EXTENSIONS;
constexpr std::size_t spiffe_id_bytes = 2'048;  // the standard's limit; a peer's CA signs anything

std::int64_t session_start_unix_s(const SSL_SESSION* session) {
#if OPENSSL_VERSION_PREREQ(3, 3)
  return SSL_SESSION_get_time_ex(session);
#else
  return SSL_SESSION_get_time(session);
#endif
}

// What a full handshake has verified. It stays with the session, for those that resume it.
struct verified_chain {
  std::int64_t expiry_unix_s = 0;  // the earliest
  std::string root_fingerprint;
  std::string uri;

  bool store_in(SSL_SESSION* session) const {
    const auto bytes =
        std::string(reinterpret_cast<const char*>(&expiry_unix_s), sizeof expiry_unix_s) +
        root_fingerprint + uri;
    return SSL_SESSION_set1_ticket_appdata(session, bytes.data(), bytes.size()) == 1;
  }

  // Expired, if nothing was stored.
  static verified_chain of(SSL_SESSION* session) {
    void* data = nullptr;
    std::size_t size = 0;
    verified_chain made;
    if (session == nullptr || SSL_SESSION_get0_ticket_appdata(session, &data, &size) != 1 ||
        size < sizeof expiry_unix_s + fingerprint_bytes)
      return made;
    std::memcpy(&made.expiry_unix_s, data, sizeof expiry_unix_s);
    const auto rest = std::string_view(static_cast<char*>(data), size).substr(sizeof expiry_unix_s);
    made.root_fingerprint = rest.substr(0, fingerprint_bytes);
    made.uri = rest.substr(fingerprint_bytes);
    return made;
  }
};

std::int64_t now_unix_s() {
  return unix_now_ns() / 1'000'000'000;
}

// SSL_get_error() believes whatever other code of this thread has left in the queue.
void clear_stale_errors() {
  if (ERR_peek_error() != 0)
    ERR_clear_error();
}

}  // namespace

const BIO_METHOD* mesh_tls_session::buffer_method() {
  static const BIO_METHOD* const method = [] {
    auto* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "mesh buffers");
    BIO_meth_set_read_ex(made, [](BIO* bio, char* into, std::size_t size, std::size_t* count) {
      auto& input = static_cast<mesh_tls_session*>(BIO_get_data(bio))->input_;
      BIO_clear_retry_flags(bio);
      *count = input.copy(into, size);
      input.remove_prefix(*count);
      if (*count == 0)
        BIO_set_retry_read(bio);
      return *count == 0 ? 0 : 1;
    });
    BIO_meth_set_write_ex(
        made, [](BIO* bio, const char* from, std::size_t size, std::size_t* count) {
          auto& output = static_cast<mesh_tls_session*>(BIO_get_data(bio))->output_;
          BIO_clear_retry_flags(bio);
          if (size > output.space().size())
            return 0;
          std::memcpy(output.space().data(), from, size);
          output.commit(size);
          *count = size;
          return 1;
        });
    BIO_meth_set_ctrl(
        made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  return method;
}

mesh_tls_session::mesh_tls_session(std::shared_ptr<mesh_tls_context> context, byte_buffer& output,
                                   const tls_peer* peer)
    : context_(std::move(context)), output_(output), ssl_(SSL_new(context_->native_.get())) {
  auto* bio = ssl_ == nullptr ? nullptr : BIO_new(buffer_method());
  if (bio == nullptr) {
    error_ = take_openssl_error();
    return;
  }
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_app_data(ssl_, this);
  if (peer == nullptr) {
    SSL_set_accept_state(ssl_);
    return;
  }
  SSL_set_connect_state(ssl_);
  own_hint_ = peer->hint.encode();
  expected_uris_ = peer->spiffe_ids;
  expected_peer_domain_ = peer->peer_trust_domain;
  session_key_ = peer->address + ' ' + peer->sni;
  for (const auto& uri : expected_uris_)
    session_key_.append(" ").append(uri);
  if (!peer->sni.empty() && SSL_set_tlsext_host_name(ssl_, peer->sni.c_str()) != 1)
    error_ = "invalid SNI: " + take_openssl_error();
  const auto kept = context_->client_sessions_.find(session_key_);
  if (kept == context_->client_sessions_.end())
    return;
  auto* session = kept->second.get();
  const auto now = now_unix_s();
  if (now < verified_chain::of(session).expiry_unix_s &&
      now < session_start_unix_s(session) + session_lifetime_s) {
    // A copy, since OpenSSL spends a TLS 1.3 session on its first use.
    const mesh_tls_context::session_pointer copy(SSL_SESSION_dup(session), SSL_SESSION_free);
    SSL_set_session(ssl_, copy.get());
  }
}

mesh_tls_session::~mesh_tls_session() {
  // Else a reset connection would take its session out of the cache.
  if (ssl_ != nullptr && error_.empty())
    SSL_set_shutdown(ssl_, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
  SSL_free(ssl_);
}

// Consul's built-in proxy and Connect-native Go servers check intentions only in a full handshake.
// So a client resumes only with a server that echoes this empty extension.
bool mesh_tls_session::add_resumption_extension(SSL_CTX* native) {
  const auto add = [](SSL*, unsigned, unsigned, const unsigned char**, std::size_t* size, X509*,
                      std::size_t, int*, void*) {
    *size = 0;
    return 1;
  };
  const auto parse = [](SSL* ssl, unsigned, unsigned, const unsigned char*, std::size_t, X509*,
                        std::size_t, int*, void*) {
    static_cast<mesh_tls_session*>(SSL_get_app_data(ssl))->peer_authorizes_resumption_ = true;
    return 1;
  };
  return SSL_CTX_add_custom_ext(native, resumption_extension, hello_and_response, add, nullptr,
                                nullptr, parse, nullptr) == 1;
}

bool mesh_tls_session::add_retry_extension(SSL_CTX* native) {
  const auto add = [](SSL* ssl, unsigned, unsigned, const unsigned char** bytes, std::size_t* size,
                      X509*, std::size_t, int*, void*) {
    const auto& hint = static_cast<mesh_tls_session*>(SSL_get_app_data(ssl))->own_hint_;
    *bytes = reinterpret_cast<const unsigned char*>(hint.data());
    *size = hint.size();
    return 1;
  };
  const auto parse = [](SSL* ssl, unsigned, unsigned, const unsigned char* bytes, std::size_t size,
                        X509*, std::size_t, int*, void*) {
    static_cast<mesh_tls_session*>(SSL_get_app_data(ssl))->peer_hint_ =
        retry_hint::decode({reinterpret_cast<const char*>(bytes), size});
    return 1;
  };
  return SSL_CTX_add_custom_ext(native, retry_extension, hello_and_response, add, nullptr, nullptr,
                                parse, nullptr) == 1;
}

int mesh_tls_session::keep_session(SSL* ssl, SSL_SESSION* session) {
  auto& self = *static_cast<mesh_tls_session*>(SSL_get_app_data(ssl));
  if (!self.peer_authorizes_resumption_)
    return 0;
  auto& sessions = self.context_->client_sessions_;
  if (sessions.size() >= client_sessions_max && !sessions.contains(self.session_key_))
    sessions.erase(sessions.begin());
  if (auto* copy = SSL_SESSION_dup(session))
    sessions.insert_or_assign(self.session_key_,
                              mesh_tls_context::session_pointer(copy, SSL_SESSION_free));
  return 0;
}

void mesh_tls_session::forget_session() {
  context_->client_sessions_.erase(session_key_);
}

int mesh_tls_session::verify_chain(X509_STORE_CTX* store, void* /*unused*/) {
  auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& self = *static_cast<mesh_tls_session*>(SSL_get_app_data(ssl));
  const auto uris = uri_names_of(X509_STORE_CTX_get0_cert(store));
  if (uris.size() != 1)
    self.error_ = "the peer's certificate must have exactly one URI SAN";
  const auto claimed =
      uris.size() == 1 ? self.check_uri(uris.front(), *self.context_) : std::nullopt;
  if (!claimed) {
    X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
    return 0;
  }
  // No other root takes part in building the chain, whatever intermediates the peer has sent.
  X509_STORE_CTX_set0_trusted_stack(store, self.context_->domain_of(*claimed)->roots.get());
  if (X509_verify_cert(store) != 1) {
    self.error_ = std::string("the peer's certificate is not trusted: ") +
                  X509_verify_cert_error_string(X509_STORE_CTX_get_error(store));
    return 0;
  }
  const auto* chain = X509_STORE_CTX_get0_chain(store);
  const int length = sk_X509_num(chain);
  verified_chain verified{.expiry_unix_s = std::numeric_limits<std::int64_t>::max(),
                          .root_fingerprint = fingerprint_of(sk_X509_value(chain, length - 1)),
                          .uri = uris.front()};
  for (int at = 0; at < length; ++at)
    verified.expiry_unix_s =
        std::min(verified.expiry_unix_s, expiry_unix_s(sk_X509_value(chain, at)));
  auto* session = SSL_get_session(ssl);
  SSL_SESSION_set_timeout(
      session,
      std::clamp<std::int64_t>(verified.expiry_unix_s - now_unix_s() - 2, 1, session_lifetime_s));
  return verified.store_in(session) ? 1 : 0;
}

std::optional<service_identity> mesh_tls_session::check_uri(const std::string& uri,
                                                            const mesh_tls_context& by) {
  auto identity = parse_service_identity(uri);
  const auto* domain = identity ? by.domain_of(*identity) : nullptr;
  const bool is_client = !session_key_.empty();
  const bool is_of_peer = domain != nullptr && !domain->peer.empty();
  // A peer names the IDs of its services itself, so they must not lead into another trust domain.
  const auto is_in_expected_domain = [&] {
    return expected_peer_domain_ ? is_of_peer && identity->is_in(*expected_peer_domain_)
                                 : !is_of_peer;
  };
  const auto is_it = [&](const auto& each) { return identity == parse_service_identity(each); };
  std::string fault;
  if (!identity || (is_of_peer && uri.size() > spiffe_id_bytes)) {
    fault = "which is not a service";
  } else if (domain == nullptr || (is_client && !is_in_expected_domain())) {
    fault = is_client ? "which is in another trust domain"
                      : "which is in another trust domain, and not in that of a peer that this "
                        "service is exported to";
  } else if (is_client && std::ranges::none_of(expected_uris_, is_it)) {
    fault = "not for " + messages::go_quote(expected_uris_.empty() ? "" : expected_uris_.front());
  } else {
    identity->peer = domain->peer;
    return identity;
  }
  error_ = "the peer's certificate is for " + messages::go_quote(uri.substr(0, 512)) + ", " + fault;
  return std::nullopt;
}

std::optional<service_identity> mesh_tls_session::authenticate(const mesh_tls_context& current) {
  const auto verified = verified_chain::of(SSL_get_session(ssl_));
  if (now_unix_s() > verified.expiry_unix_s) {
    error_ = "the peer's certificate has expired";
    return std::nullopt;
  }
  auto identity = check_uri(verified.uri, current);
  if (identity && !current.domain_of(*identity)->fingerprints.contains(verified.root_fingerprint)) {
    error_ = "the root of the peer's certificate is no longer trusted";
    return std::nullopt;
  }
  return identity;
}

bool mesh_tls_session::is_resumed() const {
  return SSL_session_reused(ssl_) == 1;
}

void mesh_tls_session::offer_resumption() {
  if (!is_resumed() && SSL_new_session_ticket(ssl_) == 1)
    SSL_do_handshake(ssl_);
}

tls_status mesh_tls_session::status_of(int outcome) {
  const int cause = SSL_get_error(ssl_, outcome);
  if (cause == SSL_ERROR_WANT_READ)
    return tls_status::needs_input;
  if (cause == SSL_ERROR_ZERO_RETURN)
    return tls_status::done;
  auto text = take_openssl_error();
  if (error_.empty())
    error_ = std::move(text);
  return tls_status::failed;
}

tls_status mesh_tls_session::handshake(std::string_view& input) {
  if (!error_.empty())
    return tls_status::failed;
  clear_stale_errors();
  input_ = input;
  const int outcome = SSL_do_handshake(ssl_);
  input = std::exchange(input_, {});
  if (outcome == 1)
    return tls_status::done;
  if (status_of(outcome) == tls_status::needs_input)
    return tls_status::needs_input;
  if (error_.empty())
    error_ = "closed by the peer";
  return tls_status::failed;
}

tls_status mesh_tls_session::decrypt(std::string_view input, byte_buffer& plaintext) {
  clear_stale_errors();
  input_ = input;
  // There is always room for a whole record, so OpenSSL keeps no plaintext back.
  while (!input_.empty()) {
    const auto space = plaintext.space();
    std::size_t count = 0;
    if (SSL_read_ex(ssl_, space.data(), space.size(), &count) != 1) {
      const auto status = status_of(0);
      if (status == tls_status::needs_input)
        continue;
      input_ = {};
      return status;
    }
    plaintext.commit(count);
  }
  return tls_status::needs_input;
}

bool mesh_tls_session::encrypt(std::string_view plaintext) {
  std::size_t count = 0;
  if (SSL_write_ex(ssl_, plaintext.data(), plaintext.size(), &count) == 1)
    return true;
  error_ = take_openssl_error();
  return false;
}

void mesh_tls_session::send_close_notify() {
  if (SSL_shutdown(ssl_) < 0)
    ERR_clear_error();
}

}  // namespace troupe::actors::mesh_proxy
