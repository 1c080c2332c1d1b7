#include "actors/blocking_query/visible.hpp"

#include <string>
#include <utility>
#include <vector>

#include "actors/blocking_query/keep_if.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::actors::reads {

namespace {

bool reads(const caller& who, resource of, const std::string& name) {
  return who.may.allow(of, name, access::read);
}

bool reads_check(const caller& who, const m::HealthCheck& check) {
  return reads(who, resource::node, check.node()) &&
         (check.service_name().empty() || reads(who, resource::service, check.service_name()));
}

bool reads_instance(const caller& who, const m::CheckServiceNode& row) {
  return reads(who, resource::node, row.node().node()) &&
         reads(who, resource::service, row.service().service());
}

bool manages_acls(const caller& who) {
  return who.may.allow(resource::acl, {}, access::write);
}

bool reads_query(const caller& who, const m::PreparedQuery& query) {
  return manages_acls(who) || (has_acl_name(query) && reads(who, resource::query, query.name()));
}

void redact_query(const caller& who, m::PreparedQuery& query) {
  if (!query.token().empty() && !manages_acls(who))
    query.set_token(hidden_secret);
}

bool reads_result(const caller& who, const m::TxnResult& row) {
  switch (row.row_case()) {
    case m::TxnResult::kKv:
      return reads(who, resource::key, row.kv().key());
    case m::TxnResult::kNode:
      return reads(who, resource::node, row.node().node());
    case m::TxnResult::kService:
      return reads(who, resource::service, row.service().service());
    case m::TxnResult::kCheck:
      return row.check().service_name().empty()
                 ? reads(who, resource::node, row.check().node())
                 : reads(who, resource::service, row.check().service_name());
    case m::TxnResult::ROW_NOT_SET:
      break;
  }
  return true;
}

}  // namespace

// Leaders and servers are for those who look after them.
bool reads_entry(const caller& who, const m::TimelineEntry& entry) {
  namespace kinds = m::timeline_kinds;
  if (entry.kind() == kinds::leader || entry.kind() == kinds::server)
    return who.may.allow(resource::operator_, {}, access::read);
  if (entry.kind() == kinds::session)
    return reads(who, resource::session, entry.node());
  return reads(who, resource::node, entry.node()) &&
         (entry.service_name().empty() || reads(who, resource::service, entry.service_name()));
}

bool has_acl_name(const m::PreparedQuery& query) {
  return !query.name().empty() || !query.template_().type().empty();
}

bool leave_visible(const caller& who, m::KvEntries& answer) {
  return keep_if(*answer.mutable_entries(),
                 [&](const auto& row) { return reads(who, resource::key, row.key()); });
}

bool leave_visible(const caller& who, m::KvKeyNames& answer) {
  return keep_if(*answer.mutable_keys(),
                 [&](const auto& key) { return reads(who, resource::key, key); });
}

bool leave_visible(const caller& who, m::KvChanges& answer) {
  const bool entries = keep_if(*answer.mutable_entries(), [&](const auto& row) {
    return reads(who, resource::key, row.key());
  });
  const bool deleted = keep_if(*answer.mutable_deleted(),
                               [&](const auto& key) { return reads(who, resource::key, key); });
  return entries || deleted;
}

bool leave_visible(const caller& who, m::KvNews& answer) {
  const auto is_visible = [&](const auto& row) { return reads(who, resource::key, row.key()); };
  const bool entries = keep_if(*answer.mutable_entries(), is_visible);
  const bool removals = keep_if(*answer.mutable_removals(), is_visible);
  return entries || removals;
}

bool leave_visible(const caller& who, m::Nodes& answer) {
  return keep_if(*answer.mutable_nodes(),
                 [&](const auto& node) { return reads(who, resource::node, node.node()); });
}

bool leave_visible(const caller& who, m::Services& answer) {
  const bool hides_changes = keep_if(*answer.mutable_changes(), [&](const auto& row) {
    return reads(who, resource::service, row.name());
  });
  if (!answer.text().empty()) {
    if (who.may.may_under(resource::service, {}, access::read))
      return hides_changes;
    const auto text = "{\"services\":" + std::exchange(*answer.mutable_text(), {}) + "}";
    if (!m::from_json(text, answer))
      answer.clear_services();
  }
  std::vector<std::string> unseen;
  for (const auto& [name, tags] : answer.services()) {
    if (!reads(who, resource::service, name))
      unseen.push_back(name);
  }
  for (const auto& name : unseen)
    answer.mutable_services()->erase(name);
  return hides_changes || !unseen.empty();
}

bool leave_visible(const caller& who, m::ServiceNodes& answer) {
  return keep_if(*answer.mutable_nodes(), [&](const auto& row) {
    return reads(who, resource::node, row.node()) &&
           reads(who, resource::service, row.service_name());
  });
}

bool leave_visible(const caller& who, m::NodeServices& answer) {
  const bool is_known = answer.has_node();
  if (!is_known || !reads(who, resource::node, answer.node().node())) {
    answer.clear_node();
    answer.clear_services();
    return is_known;
  }
  return keep_if(*answer.mutable_services(),
                 [&](const auto& row) { return reads(who, resource::service, row.service()); });
}

bool leave_visible(const caller& who, m::HealthChecks& answer) {
  return keep_if(*answer.mutable_checks(), [&](const auto& row) { return reads_check(who, row); });
}

bool leave_visible(const caller& who, m::ServiceHealth& answer) {
  return keep_if(*answer.mutable_instances(),
                 [&](const auto& row) { return reads_instance(who, row); });
}

bool leave_visible(const caller& who, m::ServicesOverview& answer) {
  const bool left_out = keep_if(*answer.mutable_services(), [&](const auto& row) {
    return reads(who, resource::service, row.name());
  });
  bool hides_nodes = false;
  for (auto& row : *answer.mutable_services())
    hides_nodes |= keep_if(*row.mutable_nodes(),
                           [&](const auto& node) { return reads(who, resource::node, node); });
  return left_out || hides_nodes;
}

bool leave_visible(const caller& who, m::NodesOverview& answer) {
  bool left_out = keep_if(*answer.mutable_nodes(),
                          [&](const auto& row) { return reads(who, resource::node, row.node()); });
  for (auto& row : *answer.mutable_nodes()) {
    left_out |= keep_if(*row.mutable_services(), [&](const auto& service) {
      return reads(who, resource::service, service.service());
    });
    left_out |=
        keep_if(*row.mutable_checks(), [&](const auto& check) { return reads_check(who, check); });
  }
  return left_out;
}

bool leave_visible(const caller& who, m::NodeSummaries& answer) {
  return keep_if(*answer.mutable_nodes(),
                 [&](const auto& row) { return reads(who, resource::node, row.node()); });
}

bool leave_visible(const caller& who, m::Coordinates& answer) {
  return keep_if(*answer.mutable_coordinates(),
                 [&](const auto& row) { return reads(who, resource::node, row.node()); });
}

bool leave_visible(const caller& who, m::Sessions& answer) {
  return keep_if(*answer.mutable_sessions(),
                 [&](const auto& row) { return reads(who, resource::session, row.node()); });
}

bool leave_visible(const caller& who, m::Timeline& answer) {
  return keep_if(*answer.mutable_entries(), [&](const auto& row) { return reads_entry(who, row); });
}

bool leave_visible(const caller& who, m::TxnReadReply& answer) {
  return keep_if(*answer.mutable_outcome()->mutable_results(),
                 [&](const auto& row) { return reads_result(who, row); });
}

bool leave_visible(const caller& who, m::ConfigEntries& answer) {
  return keep_if(*answer.mutable_entries(), [&](const auto& entry) {
    const auto guard =
        guard_of_entry(m::config_entries::kind_of(entry), m::config_entries::name_of(entry));
    return reads(who, guard.of, guard.name);
  });
}

bool leave_visible(const caller& who, m::PreparedQueries& answer) {
  bool left_out = false;  // the existence of unnamed queries is not reported
  keep_if(*answer.mutable_queries(), [&](const auto& query) {
    const bool is_visible = reads_query(who, query);
    left_out = left_out || (!is_visible && has_acl_name(query));
    return is_visible;
  });
  for (auto& query : *answer.mutable_queries())
    redact_query(who, query);
  return left_out;
}

bool leave_visible(const caller& who, m::PreparedQueryResult& answer) {
  return keep_if(*answer.mutable_instances(),
                 [&](const auto& row) { return reads_instance(who, row); });
}

bool leave_visible(const caller& who, m::PreparedQueryExplained& answer) {
  if (!answer.known())
    return false;
  redact_query(who, *answer.mutable_query());
  if (reads_query(who, answer.query()))
    return false;
  answer.clear_query();
  answer.set_known(false);
  return true;
}

bool leave_visible(const caller& who, m::AclTokens& answer) {
  if (manages_acls(who))
    return false;
  for (auto& token : *answer.mutable_tokens()) {
    if (token.accessor_id() != who.accessor)
      token.set_secret_id(hidden_secret);
  }
  return false;
}

}  // namespace troupe::actors::reads
