#include "actors/config_entry/service_config_query.hpp"

#include "actors/telemetry/timing.hpp"
#include "storage/config_entry/read_service_config.hpp"

namespace troupe::actors::reads {

std::uint64_t query<messages::ServiceConfigQuery>::run(
    const storage::read_transaction& txn, const messages::ServiceConfigQuery& request,
    const messages::filter::expression& /*filter*/, messages::ServiceConfigEntries& out) {
  static auto& times =
      process_metrics().sample({"config_entry.resolve_service_config"},
                               "Time to read a service's central configuration, in milliseconds.");
  const scope_timer timer(times);
  return storage::read_service_config(txn, request, out);
}

watch_interest query<messages::ServiceConfigQuery>::interest(
    const storage::read_transaction& txn, const messages::ServiceConfigQuery& request) {
  return {.topics = storage::service_config_topics(txn, request), .prefixes = {}};
}

}  // namespace troupe::actors::reads
