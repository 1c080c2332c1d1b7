// Keys, sessions and transactions.
#include <algorithm>
#include <utility>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/proposal.pb.h"
#include "messages/session/session.pb.h"
#include "messages/txn/txn.pb.h"

namespace troupe::actors::consul {

namespace {

// The server sends all names, so a page is cut here.
void list_key_names(exchange& with, const m::KvKeys& request, m::KvKeyNames& out) {
  with.query_into("KVS.ListKeys", with.arguments(), out, "keys=Keys");
  const auto& page = request.page();
  auto& keys = *out.mutable_keys();
  keys.erase(keys.begin(), std::upper_bound(keys.begin(), keys.end(), page.after()));
  if (page.limit() == 0 || std::cmp_less(keys.size(), page.limit()))
    return;
  keys.erase(keys.begin() + page.limit(), keys.end());
  out.set_last(*keys.rbegin());
}

void write_key(exchange& with, const m::KvWrite& command, m::CommandResult& out) {
  const auto verb = command.verb();
  auto arguments = with.arguments();
  set(arguments, "Op", kv_verbs.at(verb));
  // Only conditional verbs have a result.
  out.set_done(with.write("KVS.Apply", std::move(arguments))->bits != 0 ||
               verb == m::KvWrite::SET || verb == m::KvWrite::DELETE ||
               verb == m::KvWrite::DELETE_TREE);
}

void create_session(exchange& with, const m::SessionCreate& command, m::CommandResult& out) {
  out.set_session_id(
      with.write("Session.Apply",
                 object({{"Op", "create"}, {"Session", with.encode(command.session())}}))
          ->bytes);
  out.set_done(true);
}

void destroy_session(exchange& with, const m::SessionDestroy& /*command*/, m::CommandResult& out) {
  with.write("Session.Apply", object({{"Op", "destroy"}, {"Session", with.arguments()}}));
  out.set_done(true);
}

value transaction_arguments(const exchange& with) {
  auto operations = with.arguments().take("Ops");
  for (auto& operation : operations.items) {
    if (auto node = operation.take("Node"); node.is != value::kind::nil) {
      auto row = node["Node"].is == value::kind::map ? node["Node"] : object();
      if (row["Datacenter"].is_zero())
        set(row, "Datacenter", with.datacenter());
      set(node, "Node", std::move(row));
      set(operation, "Node", std::move(node));
    }
    if (const auto& kv = operation["KV"]; kv.is != value::kind::nil) {
      auto entry = object({{"Key", kv["Key"]},
                           {"Value", kv["Value"]},
                           {"Flags", kv["Flags"]},
                           {"Session", kv["Session"]},
                           {"ModifyIndex", kv["Index"]}});
      set(operation, "KV", object({{"Verb", kv["Verb"]}, {"DirEnt", std::move(entry)}}));
    }
  }
  return object({{"Ops", std::move(operations)}});
}

void decode_transaction(exchange& with, reply from, m::TxnOutcome& out) {
  with.decode(object({{"results", *from["Results"]}, {"errors", *from["Errors"]}}), out);
}

void apply_transaction(exchange& with, const m::Txn& /*command*/, m::CommandResult& out) {
  decode_transaction(with, with.write("Txn.Apply", transaction_arguments(with)),
                     *out.mutable_txn());
  out.set_done(out.txn().errors().empty());
}

void read_in_transaction(exchange& with, const m::TxnRead& /*request*/, m::TxnReadReply& out) {
  decode_transaction(with, with.query("Txn.Read", transaction_arguments(with)),
                     *out.mutable_outcome());
}

}  // namespace

void add_kv_rows(request_table& table) {
  table.query<m::KvGet>("key=Key", "KVS.Get", "entries=Entries");
  table.query<m::KvList>("prefix=Key", "KVS.List", "entries=Entries");
  table.coded("prefix=Prefix separator=Seperator page", list_key_names);
  table.coded("verb entry=DirEnt", write_key);
  table.refuse("a stream of KV changes", "KvChangesQuery KvNewsQuery");
  table.refuse("kv apply or rollback", "KvApply KvPlanQuery KvResolve");
  table.refuse("KV quotas", "KvQuotaWrite KvQuotasQuery");
  table.refuse("KV history",
               "KvTrackingWrite KvHistoryTrim KvTrackingsQuery KvHistoryQuery KvDiffQuery "
               "KvValuesQuery");

  table.query<m::SessionInfo>("id=SessionID", "Session.Get", "sessions=Sessions");
  table.query<m::SessionRenew>("id=SessionID", "Session.Renew", "sessions=Sessions");
  table.query<m::SessionList>("", "Session.List", "sessions=Sessions");
  table.query<m::NodeSessions>("node=Node", "Session.NodeSessions", "sessions=Sessions");
  table.coded("session", create_session);
  table.coded("id=ID", destroy_session);

  table.coded("ops=Ops", apply_transaction);
  table.coded("ops=Ops", read_in_transaction);
}

}  // namespace troupe::actors::consul
