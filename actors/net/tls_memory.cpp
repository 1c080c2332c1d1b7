#include "actors/net/tls_memory.hpp"

#include <openssl/ssl.h>

#include "messages/ca/parts.hpp"

namespace troupe::actors::net {

messages::result<std::shared_ptr<const tls_context>> server_context_of(const std::string& chain,
                                                                       const std::string& key) {
  tls_settings settings;
  settings.min_version = "TLSv1_3";
  auto made = tls_context::make(settings, tls_side::accepts);
  if (!made)
    return made;
  const auto certificates = messages::certificates::read_certificates(chain);
  if (!certificates)
    return certificates.error();
  auto* context = (*made)->native();
  const auto private_key = messages::certificates::read_key(key);
  bool is_used = SSL_CTX_set_num_tickets(context, 0) == 1 && private_key != nullptr &&
                 SSL_CTX_use_certificate(context, certificates->front().get()) == 1 &&
                 SSL_CTX_use_PrivateKey(context, private_key.get()) == 1;
  for (std::size_t i = 1; is_used && i < certificates->size(); ++i)
    is_used = SSL_CTX_add1_chain_cert(context, (*certificates)[i].get()) == 1;
  if (!is_used)
    return messages::certificates::openssl_failure("loading a certificate");
  return made;
}

}  // namespace troupe::actors::net
