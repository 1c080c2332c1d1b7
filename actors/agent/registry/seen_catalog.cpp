#include "actors/agent/registry/seen_catalog.hpp"

#include "actors/agent/registry/catalog_diff.hpp"
#include "actors/rpc/results/checks_digest.hpp"
#include "messages/catalog/check_ids.hpp"

namespace troupe::actors {

namespace m = messages;

namespace {

// When the leader registered the node; 0 if it has not. A watch can miss the node's removal, but
// this index differs afterwards.
std::uint64_t join_index_of(const m::HealthChecks& catalog) {
  for (const auto& check : catalog.checks()) {
    if (check.check_id() == m::serf_health_id)
      return check.create_index();
  }
  return 0;
}

state_position origin_of(const m::QueryMeta& meta) {
  return {meta.cluster_id(), meta.generation(), meta.restored()};
}

}  // namespace

void seen_catalog::note_read(const local_state& state, const std::string& node_id,
                             const m::HealthChecks& catalog, const m::NodeServices& services) {
  name_is_taken_ = !services.node().id().empty() && services.node().id() != node_id;
  note_seen(state, catalog);
  origin_ = origin_of(catalog.meta());
  was_read_ = true;
}

void seen_catalog::note_seen(const local_state& state, const m::HealthChecks& catalog) {
  watched_digest_ = digest_of_checks(catalog);
  seen_join_index_ = join_index_of(catalog);
  seen_checks_.clear();
  if (!state.acls_enabled())
    return;
  for (const auto& check : catalog.checks())
    seen_checks_.insert(check.check_id());
}

bool seen_catalog::advance_health_index(const m::QueryMeta& meta) {
  // The watch may overtake a read.
  if (has_same_origin(meta) && meta.index() < health_read_at_)
    return false;
  health_read_at_ = meta.index();
  return true;
}

bool seen_catalog::has_same_origin(const m::QueryMeta& meta) const {
  return origin_of(meta) == origin_;
}

bool seen_catalog::shows_change(const local_state& state, const m::HealthChecks& catalog) const {
  return join_index_of(catalog) != seen_join_index_ || !shows_checks(state, catalog, seen_checks_);
}

}  // namespace troupe::actors
