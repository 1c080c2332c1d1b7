#include "actors/net/http_client/curl_tls.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "actors/net/http_client/curl_handles.hpp"
#include "actors/net/tls_verify.hpp"

namespace troupe::actors::http_client {

namespace {

bool has_host_in_san(X509* certificate) {
  const owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const int type = sk_GENERAL_NAME_value(names.get(), i)->type;
    if (type == GEN_DNS || type == GEN_IPADD)
      return true;
  }
  return false;
}

// libcurl matches the Common Name of a certificate without such a SAN, which RFC 9525 forbids.
int require_san(int is_valid, X509_STORE_CTX* chain) {
  if (is_valid == 0 || has_host_in_san(X509_STORE_CTX_get0_cert(chain)))
    return is_valid;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_HOSTNAME_MISMATCH);
  return 0;
}

int handover_index() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

std::string tls_reason_text(int reason) {
  if (reason == SSL_R_WRONG_VERSION_NUMBER)
    return "tls: first record does not look like a TLS handshake";
  const auto* text =
      ERR_reason_error_string(ERR_PACK(ERR_LIB_SSL, 0, static_cast<unsigned long>(reason)));
  return std::string("tls: ") + (text == nullptr ? "protocol error" : text);
}

}  // namespace

CURLcode require_san_in_context(CURL* /*easy*/, void* context, void* /*unused*/) {
  SSL_CTX_set_verify(static_cast<SSL_CTX*>(context), SSL_VERIFY_PEER, require_san);
  return CURLE_OK;
}

// libcurl offers no hook for the connection itself, but OpenSSL's info callback sees it before the
// ClientHello is written.
CURLcode tls_handover::prepare(CURL* /*easy*/, void* context, void* self) {
  auto* const of_curl = static_cast<SSL_CTX*>(context);
  // It trusts no CA, so a connection that is not handed over fails.
  SSL_CTX_set_verify(of_curl, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_info_callback(of_curl, on_start);
  return SSL_CTX_set_app_data(of_curl, self) == 1 ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

void tls_handover::on_start(const SSL* connection, int where, int value) {
  if (SSL_get_ex_data(connection, handover_index()) != nullptr)
    return on_progress(connection, where, value);  // OpenSSL keeps the callback until it returns
  if (where != SSL_CB_HANDSHAKE_START)
    return;
  auto& self = *static_cast<tls_handover*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(connection)));
  if (!self.adopt(const_cast<SSL*>(connection)))
    self.error_ = "tls: invalid server name";
}

bool tls_handover::adopt(SSL* connection) {
  if (handshakes_ == server_names_.size())
    return false;
  const auto& name = server_names_[handshakes_++];
  auto* const context = context_->native();
  SSL_set_tlsext_host_name(connection, nullptr);
  // An empty name would accept any certificate of a trusted CA.
  if (name.empty() || !net::expect_server_name(connection, name) ||
      SSL_set_ex_data(connection, handover_index(), this) != 1 ||
      SSL_set_min_proto_version(connection, SSL_CTX_get_min_proto_version(context)) != 1 ||
      SSL_set_SSL_CTX(connection, context) != context)
    return false;
  SSL_set_options(connection, SSL_CTX_get_options(context));
  SSL_set_verify(connection, SSL_CTX_get_verify_mode(context), nullptr);
  SSL_set_info_callback(connection, on_progress);
  return true;
}

void tls_handover::on_progress(const SSL* connection, int where, int value) {
  auto& error = static_cast<tls_handover*>(SSL_get_ex_data(connection, handover_index()))->error_;
  if (!error.empty())
    return;
  // With TLS 1.3 a server rejects a client certificate after the handshake.
  if (where == SSL_CB_READ_ALERT && value >> 8 == SSL3_AL_FATAL)
    error = tls_reason_text(SSL_AD_REASON_OFFSET + (value & 0xFF));
  if (where != SSL_CB_CONNECT_EXIT || value > 0)
    return;
  error = net::verification_error(connection);
  if (error.empty() && ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_SSL)
    error = tls_reason_text(ERR_GET_REASON(ERR_peek_error()));
}

}  // namespace troupe::actors::http_client
