#include "storage/config_entry/access_change.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>

#include <google/protobuf/util/message_differencer.h>

#include "messages/config_entry/kinds.hpp"

namespace troupe::storage {

namespace {

using google::protobuf::util::MessageDifferencer;

bool intentions_may_reduce(const messages::ServiceIntentions& before,
                           const messages::ServiceIntentions& after) {
  using source_key = std::tuple<std::string_view, std::string_view, std::string_view>;
  const auto key_of = [](const messages::SourceIntention& one) {
    return source_key(one.name(), one.peer(), one.sameness_group());
  };
  std::map<source_key, const messages::SourceIntention*> former;
  for (const auto& source : before.sources())
    former.emplace(key_of(source), &source);
  for (const auto& source : after.sources()) {
    const auto was = former.extract(key_of(source));
    const bool is_same = was && was.mapped()->action() == source.action() &&
                         std::ranges::equal(was.mapped()->permissions(), source.permissions(),
                                            MessageDifferencer::Equals);
    // A new source brings the entry's JWT requirement to a caller that a wildcard has allowed.
    if (!is_same && (source.action() != "allow" || after.has_jwt()))
      return true;
  }
  return !MessageDifferencer::Equals(before.jwt(), after.jwt()) ||
         std::ranges::any_of(
             former, [](const auto& removed) { return removed.second->action() != "deny"; });
}

messages::ServiceDefaults without_tuning(messages::ServiceDefaults entry) {
  entry.clear_kind();
  entry.clear_name();
  entry.clear_mesh_gateway();
  entry.clear_upstream_config();
  entry.clear_local_connect_timeout_ms();
  entry.clear_local_request_timeout_ms();
  entry.clear_balance_inbound_connections();
  entry.clear_meta();
  entry.clear_create_index();
  entry.clear_modify_index();
  return entry;
}

}  // namespace

bool may_reduce_access(const messages::ConfigEntry& before, const messages::ConfigEntry& after) {
  const bool is_new = messages::config_entries::find_kind(before) == nullptr;
  const auto& entry = is_new ? after : before;
  if (entry.has_service_intentions())
    return intentions_may_reduce(before.service_intentions(), after.service_intentions());
  if (entry.has_service_defaults())
    return !MessageDifferencer::Equivalent(without_tuning(before.service_defaults()),
                                           without_tuning(after.service_defaults()));
  // These only choose among destinations, each of which enforces its own intentions.
  if (entry.has_service_resolver() || entry.has_service_splitter())
    return false;
  return !(is_new && (entry.has_exported_services() || entry.has_ingress_gateway() ||
                      entry.has_terminating_gateway()));
}

}  // namespace troupe::storage
