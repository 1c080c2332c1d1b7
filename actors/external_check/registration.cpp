#include "actors/external_check/registration.hpp"

#include "actors/external_check/external_definition.hpp"
#include "actors/rpc/results/canonical_bytes.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/lmdb/checked_read.hpp"

namespace troupe::actors::external {

namespace m = messages;

namespace {

// By the request alone: the caller is not authorized yet, and must learn nothing of the state.
m::result<void> validate_registration(const m::RegisterRequest& request) {
  const auto mark = request.node_meta().find(external_node_key);
  if (mark != request.node_meta().end() && !m::parse_go_bool(mark->second))
    return m::failure{m::errc::bad_request,
                      "Invalid NodeMeta: external-node must be true or false"};
  if (!marks_external_node(request.node_meta()))
    return {};
  for (const auto& check : request.checks()) {
    if (!expects_runner(check) || check.check_id() == esm_ping_check)
      continue;
    if (const auto plan = plan_external_check(check); !plan)
      return m::failure{
          m::errc::bad_request,
          "Invalid external check " + m::go_quote(check.check_id()) + ": " + plan.error().detail};
  }
  return {};
}

void complete_checks(const storage::transaction& txn, m::RegisterRequest& request) {
  const auto node = txn.get<storage::node_table>(storage::node_table::key(request.node()));
  const bool was_marked = node && marks_external_node(node->meta());
  const bool is_marked =
      node && request.skip_node_update() ? was_marked : marks_external_node(request.node_meta());
  if ((!was_marked && !is_marked) || txn.contains<storage::check_table>(storage::check_table::key(
                                         request.node(), m::serf_health_id)))
    return;
  for (auto& check : *request.mutable_checks()) {
    if (!expects_runner(check))
      continue;
    check.set_type(external_check_type);
    if (!check.status().empty() || !was_marked || !is_marked)
      continue;
    const auto stored =
        txn.get<storage::check_table>(storage::check_table::key(request.node(), check.check_id()));
    if (stored && stored->service_id() == check.service_id() &&
        canonical_bytes(stored->definition()) == canonical_bytes(check.definition())) {
      check.set_status(stored->status());
      check.set_output(stored->output());
    }
  }
}

}  // namespace

m::result<void> prepare_registration(const storage::environment& state,
                                     m::RegisterRequest& request) {
  if (auto valid = validate_registration(request); !valid)
    return valid;
  if (std::ranges::none_of(request.checks(), expects_runner))
    return {};
  const auto read = storage::checked_read(state, [&](const auto& txn) {
    complete_checks(txn, request);
    return true;
  });
  return read ? m::result<void>() : read.error();
}

}  // namespace troupe::actors::external
