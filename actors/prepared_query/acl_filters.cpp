// What a caller may see of prepared queries.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/prepared_query/requests.hpp"

namespace troupe::actors {

namespace {

bool reads_query(const caller& who, const m::PreparedQuery& query) {
  return manages_acls(who) || (has_acl_name(query) && may_read(who, resource::query, query.name()));
}

void redact_query(const caller& who, m::PreparedQuery& query) {
  if (!query.token().empty() && !manages_acls(who))
    query.set_token(hidden_secret);
}

}  // namespace

bool has_acl_name(const m::PreparedQuery& query) {
  return !query.name().empty() || !query.template_().type().empty();
}

bool leave_visible(const caller& who, m::PreparedQueries& answer) {
  bool left_out = false;  // the existence of unnamed queries is not reported
  reads::keep_if(*answer.mutable_queries(), [&](const auto& query) {
    const bool is_visible = reads_query(who, query);
    left_out = left_out || (!is_visible && has_acl_name(query));
    return is_visible;
  });
  for (auto& query : *answer.mutable_queries())
    redact_query(who, query);
  return left_out;
}

bool leave_visible(const caller& who, m::PreparedQueryResult& answer) {
  return reads::keep_if(*answer.mutable_instances(),
                        [&](const auto& row) { return reads_entry(who, row); });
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

}  // namespace troupe::actors
