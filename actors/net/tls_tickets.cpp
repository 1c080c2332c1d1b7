#include "actors/net/tls_tickets.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>

#include <openssl/ssl.h>

#include "actors/runtime/outside.hpp"
#include "messages/ca/parts.hpp"

namespace troupe::actors::net {

namespace {

int record_chain_expiry(SSL* connection, void* /*unused*/) {
  const auto* chain = SSL_get0_verified_chain(connection);
  if (sk_X509_num(chain) <= 0)
    return 1;  // no certificate, or a resumed session, which keeps its record
  auto expiry = std::numeric_limits<std::int64_t>::max();
  for (int i = 0; i < sk_X509_num(chain); ++i)
    expiry = std::min(expiry,
                      messages::certificates::unix_s(X509_get0_notAfter(sk_X509_value(chain, i))));
  return SSL_SESSION_set1_ticket_appdata(SSL_get_session(connection), &expiry, sizeof expiry);
}

bool may_resume(SSL_SESSION* session) {
  if (SSL_SESSION_get0_peer(session) == nullptr)
    return true;
  void* record = nullptr;
  std::size_t size = 0;
  std::int64_t expiry = 0;
  if (SSL_SESSION_get0_ticket_appdata(session, &record, &size) != 1 || size != sizeof expiry)
    return false;
  std::memcpy(&expiry, record, size);
  return unix_now_ns() / messages::certificates::ns_a_second < expiry;
}

SSL_TICKET_RETURN check_ticket(SSL_SESSION* session, SSL_TICKET_STATUS status) {
  if ((status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW) || !may_resume(session))
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

}  // namespace

void expire_tickets_with_certificates(SSL_CTX* context) {
  SSL_CTX_set_session_ticket_cb(
      context, record_chain_expiry,
      [](SSL*, SSL_SESSION* session, const unsigned char*, std::size_t, SSL_TICKET_STATUS status,
         void*) { return check_ticket(session, status); },
      nullptr);
}

}  // namespace troupe::actors::net
