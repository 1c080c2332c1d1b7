// The CA, and the certificates of services and agents.
#include "actors/rpc/consul/exchange.hpp"
#include "messages/ca/connect.pb.h"

namespace troupe::actors::consul {

namespace {

void read_roots(exchange& with, const m::CaRootsQuery& /*request*/, m::CaRoots& out) {
  with.decode(with.query("ConnectCA.Roots", object()), out);
}

}  // namespace

void add_certificate_rows(request_table& table) {
  table.coded("", read_roots);
  table.refuse("join tokens", "JoinTokenRequest JoinTokenRevoke");
}

}  // namespace troupe::actors::consul
