#include "actors/config_entry/service_config_query.hpp"

namespace troupe::actors::reads {

std::uint64_t query<messages::ServiceConfigQuery>::run(
    const storage::read_transaction& /*txn*/, const messages::ServiceConfigQuery& /*request*/,
    const messages::filter::expression& /*filter*/, messages::ServiceConfigEntries& /*out*/) {
  return 1;
}

watch_interest query<messages::ServiceConfigQuery>::interest(
    const storage::read_transaction& /*txn*/, const messages::ServiceConfigQuery& /*request*/) {
  return {};
}

}  // namespace troupe::actors::reads
