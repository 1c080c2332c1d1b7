// The routes of this folder's endpoints.
#include "gateway/http/route_table.hpp"
#include "gateway/http/txn/txn.hpp"

namespace troupe::gateway::routing {

namespace {

void run_txn(gateway& self, exchange& what) {
  if (is_read_only_txn(what.request))
    serve<txn_read>(self, what);
  else
    serve<txn_write>(self, what);
}

// clang-format off
constexpr route routes[] = {
    {"/v1/txn", {{{PUT, &run_txn}}}},
};
// clang-format on

}  // namespace

route_table txn_routes() {
  return routes;
}

}  // namespace troupe::gateway::routing
