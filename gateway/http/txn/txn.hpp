// PUT /v1/txn: section 3.7 of the API. A transaction that only reads and one that writes go
// different ways and are answered differently.
#pragma once

#include <memory>

#include "actors/rpc/writes.hpp"
#include "actors/txn/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::gateway {

// A TxnRead, or a Propose if an operation writes.
m::result<std::unique_ptr<google::protobuf::Message>> parse_txn(api_request& http);

struct txn_read : endpoint<m::TxnRead> {
  static api_response render(reply& answer, const api_request& http);
};

struct txn_write : endpoint<m::Propose> {
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
