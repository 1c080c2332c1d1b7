// What a server does with an external node's registration before it proposes it.
#pragma once

#include "messages/catalog/catalog.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::external {

// Refuses a check that no agent would run. An unchanged check without a status gets its stored one,
// or a job that repeats its registrations would fail the service each time.
messages::result<void> prepare_registration(const storage::environment& state,
                                            messages::RegisterRequest& request);

}  // namespace troupe::actors::external
