// Failover to other datacenters, as a service asks for it in its metadata.
#pragma once

#include <optional>
#include <string_view>

#include "messages/catalog/catalog.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

// Below this level only `answered-elsewhere` counts, since older servers ignore `failover`.
inline constexpr unsigned failover_meta_feature_level = 10;

// "nearest" or a list of datacenters, under either key.
std::optional<std::string_view> failover_of(const messages::NodeService& service);

// The latest registration of a service decides.
void record_failover(write_transaction& txn, const messages::NodeService& row);

// For instances that were written while `failover` was plain metadata: agents do not register an
// unchanged instance again.
void record_earlier_failovers(apply_context& batch);

}  // namespace troupe::storage
