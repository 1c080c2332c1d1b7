// Session resumption skips certificate verification. So a ticket records when the first certificate
// in the client's chain expires, and after that the client needs a full handshake.
//
// Each context has its own ticket key: no ticket survives a reload, which may have removed a CA.
#pragma once

struct ssl_ctx_st;

namespace troupe::actors::net {

void expire_tickets_with_certificates(ssl_ctx_st* context);

}  // namespace troupe::actors::net
