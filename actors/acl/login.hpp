// What token somebody is to have who logs in: by the auth method that they name, and the binding
// rules that choose by who they are.
#pragma once

#include <string>

#include "messages/acl/acl.pb.h"
#include "messages/result.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::reads {

// A token without ids, or what is to be asked first. Fails with Consul's status and text.
messages::result<messages::AclLoggedIn> token_of_login(const storage::read_transaction& txn,
                                                       const messages::AclLogin& login,
                                                       const std::string& datacenter);

}  // namespace troupe::actors::reads
