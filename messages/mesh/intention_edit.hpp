// What an IntentionWrite makes of a service-intentions entry. Pure.
#pragma once

#include <string>

#include "messages/mesh/intention_commands.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::intentions {

// Whether it names its intention by ID.
bool is_by_id(const IntentionWrite& write);
failure unknown_id(const IntentionWrite& write);

// What is wrong with it whatever is stored. Fails with errc::failed and Consul's text.
result<void> validate_legacy_write(const IntentionWrite& write);

// `entry`: the stored one, which holds the ID if there is one; else empty. The result is normalized
// and valid, or has no sources: then the entry is to be deleted.
result<ServiceIntentions> edited(ServiceIntentions entry, const IntentionWrite& write);

}  // namespace troupe::messages::intentions
