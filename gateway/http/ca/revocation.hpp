// /v1/operator/join-token/revoke.
#pragma once

namespace troupe::gateway {

class exchange;
class gateway;

void serve_join_token_revoke(gateway& self, exchange& what);

}  // namespace troupe::gateway
