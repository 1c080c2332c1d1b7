// The JWT providers that intentions, API gateways and their routes name. Pure.
#pragma once

#include <set>
#include <string>

#include "messages/config_entry/entry_conflicts.hpp"
#include "messages/mesh/intention.pb.h"

namespace troupe::messages::config_entries {

// In lower case, as entries are stored.
using provider_names = std::set<std::string>;

void add_provider_names(const JwtRequirement& requirement, provider_names& names);
void add_provider_names(const google::protobuf::RepeatedPtrField<Intention>& intentions,
                        provider_names& names);
void add_provider_names(const ApiGateway& gateway, provider_names& names);
void add_provider_names(const HttpRoute& route, provider_names& names);

// Why the change is refused: intentions name a missing provider, or a provider in use is deleted.
// Empty: it is not.
std::string jwt_conflict(const stored_entries& stored, const entry_change& change);

}  // namespace troupe::messages::config_entries
