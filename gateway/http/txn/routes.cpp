// The routes of this folder's endpoints.
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"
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
constexpr operation txn_operations[] = {
    {section::kv, "PUT /v1/txn", run_txn, transaction_route,
     {.summary = "Run KV and catalog operations atomically", .acl = "that of each operation", .query = "@read",
      .body = "TxnOp[]", .response = "TxnResponse",
      .statuses = {{{409, "Rolled back; Errors has the causes.", "TxnResponse"}}}}},
};

constexpr api_definition txn_definitions[] = {
    define_schema("TxnResponse", "+QueryMetaFields Results:TxnResult[]? Errors:TxnError[]?"),
};
// clang-format on

}  // namespace

route_table txn_routes() {
  return {txn_operations, txn_definitions};
}

}  // namespace troupe::gateway::routing
