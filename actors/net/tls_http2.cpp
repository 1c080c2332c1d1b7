#include "actors/net/tls_http2.hpp"

#include <array>

#include <openssl/ssl.h>

namespace troupe::actors::net {

namespace {

// Not called for a client that offers nothing, as Envoy does with Consul's bootstrap.
// NOLINTNEXTLINE(readability-function-size): OpenSSL's signature
int choose_http2(SSL* /*of*/, const unsigned char** out, unsigned char* out_size,
                 const unsigned char* offered, unsigned offered_size, void* /*unused*/) {
  static constexpr std::array<unsigned char, 3> http2 = {2, 'h', '2'};
  unsigned char* chosen = nullptr;
  if (SSL_select_next_proto(&chosen, out_size, http2.data(), http2.size(), offered, offered_size) !=
      OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  *out = chosen;
  return SSL_TLSEXT_ERR_OK;
}

}  // namespace

void serve_http2(const tls_context& context) {
  SSL_CTX_set_alpn_select_cb(context.native(), choose_http2, nullptr);
  SSL_CTX_set_mode(context.native(), SSL_MODE_RELEASE_BUFFERS);
}

}  // namespace troupe::actors::net
