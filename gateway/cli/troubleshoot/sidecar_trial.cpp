#include "gateway/cli/troubleshoot/sidecar_trial.hpp"

#include <algorithm>
#include <cstring>
#include <memory>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "gateway/cli/commands/grpc_listener.hpp"
#include "gateway/cli/commands/trial_socket.hpp"
#include "messages/ca/parts.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::cli {

namespace {

template <class T, auto Free>
using openssl_owned = std::unique_ptr<T, messages::certificates::freed_by<Free>>;

std::string spiffe_id_of(X509* certificate) {
  const openssl_owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const auto* text = static_cast<const ASN1_STRING*>(
        GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type));
    if (type == GEN_URI)
      return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
              static_cast<std::size_t>(ASN1_STRING_length(text))};
  }
  return "no SPIFFE ID";
}

// `chain` begins with the leaf.
sidecar_trial verify_chain(STACK_OF(X509) * chain, const messages::ProxyConfig& config,
                           const messages::ProxyTarget& target) {
  namespace certificates = messages::certificates;
  X509* leaf = sk_X509_value(chain, 0);
  const openssl_owned<X509_STORE, X509_STORE_free> roots(X509_STORE_new());
  for (const auto& pem : target.has_peer() ? target.peer().roots() : config.roots()) {
    if (const auto root = certificates::read_certificate(pem))
      X509_STORE_add_cert(roots.get(), root->get());
  }
  const openssl_owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  X509_STORE_CTX_init(check.get(), roots.get(), leaf, chain);
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
  if (X509_verify_cert(check.get()) != 1) {
    const int error = X509_STORE_CTX_get_error(check.get());
    const X509* culprit = X509_STORE_CTX_get_current_cert(check.get());
    const auto time = [](const ASN1_TIME* at) {
      return certificates::utc_text(certificates::unix_s(at));
    };
    if (error == X509_V_ERR_CERT_HAS_EXPIRED)
      return {sidecar_fault::dates, "expired at " + time(X509_get0_notAfter(culprit))};
    if (error == X509_V_ERR_CERT_NOT_YET_VALID)
      return {sidecar_fault::dates, "is not valid before " + time(X509_get0_notBefore(culprit))};
    return {sidecar_fault::roots, std::string("is not signed by the mesh's CA roots: ") +
                                      X509_verify_cert_error_string(error)};
  }
  if (const auto found = spiffe_id_of(leaf);
      found != target.spiffe_id() && std::ranges::count(target.other_spiffe_ids(), found) == 0)
    return {sidecar_fault::identity, "names " + found + ", not " + target.spiffe_id()};
  return {};
}

}  // namespace

sidecar_trial try_sidecar(const std::string& host, int port, const messages::ProxyConfig& caller,
                          const messages::ProxyTarget& target) {
  const auto address = resolve_address(messages::host_port(host, static_cast<std::uint16_t>(port)));
  if (!address)
    return {sidecar_fault::unreachable, address.error().detail};
  const trial_socket socket(*address);
  if (socket.error() != 0)
    return {sidecar_fault::unreachable, std::strerror(socket.error())};
  const openssl_owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_client_method()));
  const openssl_owned<SSL, SSL_free> connection(SSL_new(context.get()));
  SSL_set_fd(connection.get(), socket.descriptor());
  if (auto sni = target.sni(); !sni.empty())
    SSL_ctrl(connection.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, sni.data());
  ERR_clear_error();
  SSL_connect(connection.get());  // under TLS 1.2 it fails, but after the server's certificate
  auto* chain = SSL_get_peer_cert_chain(connection.get());
  if (sk_X509_num(chain) <= 0) {
    const char* reason = ERR_reason_error_string(ERR_peek_error());
    return {sidecar_fault::no_tls, reason != nullptr ? reason : "no response"};
  }
  auto trial = verify_chain(chain, caller, target);
  trial.is_envoy = sk_X509_NAME_num(SSL_get0_peer_CA_list(connection.get())) > 0;
  return trial;
}

sidecar_trial verify_own_leaf(const messages::ProxyConfig& config) {
  const auto certificates = messages::certificates::read_certificates(config.leaf().cert_pem());
  if (!certificates)
    return {sidecar_fault::no_tls, "cannot be read: " + certificates.error().detail};
  STACK_OF(X509)* chain = sk_X509_new_null();
  for (const auto& each : *certificates)
    sk_X509_push(chain, each.get());
  messages::ProxyTarget own;
  own.set_spiffe_id(config.leaf().service_uri());
  auto trial = verify_chain(chain, config, own);
  sk_X509_free(chain);
  return trial;
}

}  // namespace troupe::gateway::cli
