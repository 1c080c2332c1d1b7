// Validates, against the leader's state, how a write uses the operator's policy templates.
#pragma once

#include "actors/rpc/router/other_servers.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/result.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::router {

messages::result<void> check_template_links(const messages::AclWrite& write,
                                            const storage::read_transaction& txn);

// An older secondary would drop a link to a template, and with it the template's denials.
messages::result<void> check_templates_replicate(const messages::AclWrite& write,
                                                 const other_servers& others);

}  // namespace troupe::actors::router
