#include "gateway/http/txn/txn.hpp"

#include <algorithm>
#include <utility>

#include "gateway/http/ignored_keys.hpp"
#include "messages/catalog/service_ports.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_plan.hpp"
#include "messages/json/json_reader.hpp"
#include "messages/json/json_scanner.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/txn.hpp"
#include "messages/text/uuid.hpp"
#include "messages/txn/denial.hpp"
#include "messages/txn/txn_verbs.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

failure bad_body(const std::string& why) {
  return {errc::bad_request, "Failed to parse body: " + why};
}

// Go's name of the kind of a value that is no list.
std::string_view kind_of(std::string_view value) {
  switch (value.front()) {
    case '{':
      return "object";
    case '"':
      return "string";
    case 't':
    case 'f':
      return "bool";
    default:
      return "number";
  }
}

// The codec reads objects: the list is put into one, which needs no second syntax check.
result<m::TxnOps> decode_ops(const api_request& http) {
  const auto value = m::json::scan_value(http.body);
  if (!value)
    return bad_body(value.error().detail);
  m::TxnOps ops;
  if (*value == "null")
    return ops;
  if (!value->starts_with('['))
    return bad_body("json: cannot unmarshal " + std::string(kind_of(*value)) +
                    " into Go value of type api.TxnOps");
  const std::string wrapped = "{\"Ops\":" + std::string(*value) + "}";
  const auto& plan = m::json::plan_of(*m::TxnOps::descriptor());
  m::json::ignored_keys ignored;
  if (auto read = m::json::read_message(wrapped, ops, plan, {}, &ignored); !read)
    return bad_body(read.error().detail);
  warn_of_ignored_keys(http, ignored);
  return ops;
}

// Operations that name nothing are counted but not passed on.
result<m::TxnOps> parse_ops(const api_request& http) {
  auto ops = decode_ops(http);
  if (!ops)
    return ops;
  if (const auto count = static_cast<std::size_t>(ops->ops_size());
      count > m::limits::txn_operations_max) {
    messages::limit_reached<"txn_operations_max">();
    return failure{errc::too_large, "Transaction contains too many operations (" +
                                        std::to_string(count) + " > " +
                                        std::to_string(m::limits::txn_operations_max) + ")"};
  }
  auto& all = *ops->mutable_ops();
  all.erase(
      std::remove_if(all.begin(), all.end(),
                     [](const m::TxnOp& op) { return op.kind_case() == m::TxnOp::KIND_NOT_SET; }),
      all.end());
  for (auto& op : all) {
    if (!op.kv().session().empty())
      op.mutable_kv()->set_session(m::canonical_uuid(op.kv().session()));
    const auto value_bytes = op.kv().value().size();
    if (value_bytes > http.kv_value_bytes_max) {
      messages::limit_reached<"kv_value_bytes_max">();
      return failure{errc::too_large, "Value for key " + m::go_quote(op.kv().key()) +
                                          " is too large (" + std::to_string(value_bytes) + " > " +
                                          std::to_string(http.kv_value_bytes_max) + " bytes)"};
    }
  }
  return ops;
}

template <class Rows>
void write_rows(m::json_writer& out, const Rows& rows) {
  out.begin_array();
  for (const auto& row : rows)
    out.message(row);
  out.end_array();
}

void write_outcome(m::json_writer& out, const m::TxnOutcome& outcome) {
  out.key("Results");
  if (outcome.errors().empty())
    write_rows(out, outcome.results());
  else
    out.null();
  out.key("Errors");
  if (outcome.errors().empty())
    out.null();
  else
    write_rows(out, outcome.errors());
}

api_response txn_outcome_response(const m::TxnOutcome& outcome) {
  api_response response;
  response.content_type = json_type;
  if (!outcome.errors().empty()) {
    response.status = 409;
    const auto reason =
        has_denied_operation(outcome) ? m::error_reason::permission_denied : m::error_reason::none;
    response.header(m::error_reason_header, m::reason_name(reason));
    response.content_type = empty_json_type;
  }
  return response;
}

result<m::TxnRead> txn_query(api_request& http, result<m::TxnOps>& ops) {
  auto request = read_query<m::TxnRead>(http);
  if (!request)
    return request;
  if (!ops)
    return ops.error();
  // It never waits for a change.
  request->mutable_options()->clear_min_index();
  request->mutable_options()->clear_filter();
  request->mutable_ops()->Swap(ops->mutable_ops());
  return request;
}

result<m::Propose> txn_proposal(api_request& http, m::TxnOps& ops) {
  auto propose = write_request<m::Propose>(http);
  if (!propose)
    return propose;
  for (const auto& op : ops.ops()) {
    const auto& service = op.service().service();
    if (auto valid = m::check_ports(service.port(), service.ports()); !valid)
      return valid.error();
  }
  m::Txn txn;
  txn.mutable_ops()->Swap(ops.mutable_ops());
  auto& command = *propose->mutable_command();
  (m::names_session(txn) ? command.mutable_newer_txn() : command.mutable_txn())->Swap(&txn);
  return propose;
}

template <class Request>
result<std::unique_ptr<google::protobuf::Message>> boxed_txn(result<Request> request) {
  if (!request)
    return request.error();
  return std::unique_ptr<google::protobuf::Message>(std::make_unique<Request>(*std::move(request)));
}

}  // namespace

// An invalid query parameter is reported before an invalid body.
result<std::unique_ptr<google::protobuf::Message>> parse_txn(api_request& http) {
  auto ops = parse_ops(http);
  if (!ops || std::all_of(ops->ops().begin(), ops->ops().end(), m::only_reads))
    return boxed_txn(txn_query(http, ops));
  return boxed_txn(txn_proposal(http, *ops));
}

api_response txn_read::render(m::TxnReadReply& answer, const api_request& http) {
  auto response = txn_outcome_response(answer.outcome());
  const auto& meta = answer.meta();
  m::json_writer out(response.body, http.pretty);
  out.null_lists();
  out.begin_object();
  write_outcome(out, answer.outcome());
  write_query_meta(out, meta, "");
  out.end_object();
  response.header("X-Consul-Knownleader", meta.known_leader() ? "true" : "false")
      .header("X-Consul-Lastcontact", meta.last_contact_ms());
  return response;
}

api_response txn_write::render(m::CommandResult& answer, const api_request& http) {
  if (!answer.error().empty())
    return render_failure({errc::failed, answer.error()});
  auto response = txn_outcome_response(answer.txn());
  m::json_writer out(response.body, http.pretty);
  out.null_lists();
  out.begin_object();
  write_outcome(out, answer.txn());
  out.end_object();
  return response;
}

}  // namespace troupe::gateway
