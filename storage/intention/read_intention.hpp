// Intentions within one transaction. Their index is that of config entries.
#pragma once

#include <optional>
#include <string_view>

#include "messages/mesh/intention.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

using intention_rows = google::protobuf::RepeatedPtrField<messages::Intention>;

// The destination is found without case.
std::optional<messages::ServiceIntentions> intentions_entry(const transaction& txn,
                                                            std::string_view destination);
std::optional<messages::ServiceIntentions> intentions_entry_with_id(const transaction& txn,
                                                                    std::string_view id);

messages::Intention to_intention(const messages::ServiceIntentions& entry,
                                 const messages::SourceIntention& source);

// Each fills `out`, highest precedence first. Matches include wildcards.
void read_intentions(const transaction& txn, intention_rows& out);
void match_destination(const transaction& txn, std::string_view destination, intention_rows& out);
void match_source(const transaction& txn, std::string_view source, intention_rows& out);

}  // namespace troupe::storage
