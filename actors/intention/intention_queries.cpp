#include "actors/intention/intention_queries.hpp"

namespace troupe::actors::reads {

std::uint64_t query<messages::IntentionMatchQuery>::run(
    const storage::read_transaction& /*txn*/, const messages::IntentionMatchQuery& /*request*/,
    const messages::filter::expression& /*filter*/, messages::IntentionMatches& /*out*/) {
  return 1;
}

watch_interest query<messages::IntentionMatchQuery>::interest(
    const storage::read_transaction& /*txn*/, const messages::IntentionMatchQuery& /*request*/) {
  return {};
}

}  // namespace troupe::actors::reads
