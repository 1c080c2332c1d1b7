// What a caller may see of the key/value store.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/kv_shard/requests.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::KvEntries& answer) {
  return reads::keep_if(*answer.mutable_entries(),
                        [&](const auto& row) { return may_read(who, resource::key, row.key()); });
}

bool leave_visible(const caller& who, m::KvKeyNames& answer) {
  return reads::keep_if(*answer.mutable_keys(),
                        [&](const auto& key) { return may_read(who, resource::key, key); });
}

bool leave_visible(const caller& who, m::KvChanges& answer) {
  const bool entries = reads::keep_if(*answer.mutable_entries(), [&](const auto& row) {
    return may_read(who, resource::key, row.key());
  });
  const bool deleted = reads::keep_if(*answer.mutable_deleted(), [&](const auto& key) {
    return may_read(who, resource::key, key);
  });
  return entries || deleted;
}

bool leave_visible(const caller& who, m::KvNews& answer) {
  const auto is_visible = [&](const auto& row) { return may_read(who, resource::key, row.key()); };
  const bool entries = reads::keep_if(*answer.mutable_entries(), is_visible);
  const bool removals = reads::keep_if(*answer.mutable_removals(), is_visible);
  return entries || removals;
}

bool leave_visible(const caller& who, m::KvTrackings& response) {
  return reads::keep_if(*response.mutable_trackings(), [&](const auto& row) {
    return may_read(who, resource::key, row.prefix());
  });
}

bool leave_visible(const caller& who, m::KvQuotas& response) {
  return reads::keep_if(*response.mutable_quotas(), [&](const auto& row) {
    return may_read(who, resource::operator_, {}) || may_read(who, resource::key, row.prefix());
  });
}

}  // namespace troupe::actors
