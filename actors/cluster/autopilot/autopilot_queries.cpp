#include "actors/cluster/autopilot/autopilot_queries.hpp"

#include "storage/cluster/read_autopilot.hpp"
#include "storage/cluster/tables.hpp"

namespace troupe::actors::reads {

using messages::filter::expression;
using storage::read_transaction;

std::uint64_t query<messages::AutopilotConfigurationQuery>::run(
    const read_transaction& txn, const messages::AutopilotConfigurationQuery&, const expression&,
    messages::AutopilotConfigurations& out) {
  return storage::read_autopilot(txn, out);
}

watch_interest query<messages::AutopilotConfigurationQuery>::interest(
    const read_transaction&, const messages::AutopilotConfigurationQuery&) {
  return {.topics = {storage::topics::autopilot}, .prefixes = {}};
}

}  // namespace troupe::actors::reads
