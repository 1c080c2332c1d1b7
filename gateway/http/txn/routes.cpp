// The routes of this folder's endpoints.
#include "gateway/http/route_table.hpp"
#include "gateway/http/txn/txn.hpp"

namespace troupe::gateway::routing {

namespace {

void serve_txn(gateway& self, exchange& what, google::protobuf::Message& message) {
  if (message.GetDescriptor() == txn_read::message::descriptor())
    serve_parsed<txn_read>(self, what, static_cast<txn_read::message&>(message));
  else
    serve_parsed<txn_write>(self, what, static_cast<txn_write::message&>(message));
}

constexpr body_parser either_txn = {parse_txn, serve_txn};

void run_txn(gateway& self, exchange& what) {
  if (what.parse_elsewhere != nullptr)
    return what.parse_elsewhere(self, what, either_txn);
  const auto message = parse_txn(what.request);
  if (!message)
    return respond(self, what, render_failure(message.error()));
  serve_txn(self, what, **message);
}

constexpr audited_fields txn_objects[] = {
    {"Node", "node", "node", ""},
    {"NodeService", "service", "service", "id"},
    {"HealthCheck", "check", "name", "check_id"},
    {"ServiceProxy", "proxy-destination", "destination_service_name", ""},
    {"TxnKvOp", "key", "key", ""},
    {"TxnServiceOp", "node", "node", ""},
    {"HealthCheck", "node", "node", ""},
};
constexpr route_traits transaction_route{body_kind::transaction, admit_as::method, txn_objects};

// clang-format off
constexpr route all_txn_routes[] = {
    {"/v1/txn", {{{PUT, &run_txn}}}, transaction_route},
};
// clang-format on

}  // namespace

route_table txn_routes() {
  return all_txn_routes;
}

}  // namespace troupe::gateway::routing
