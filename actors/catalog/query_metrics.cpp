// Counts queries by service. Only a service with instances gets its own series, so that queries for
// arbitrary names cannot use up the limit.
#include <mutex>
#include <string>
#include <unordered_map>

#include "actors/catalog/catalog_queries.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/catalog/read_catalog.hpp"

namespace troupe::actors::reads {

namespace {

// Five families share limits::metrics_max with the series of proxies.
constexpr std::size_t counted_services_max = 400;
constexpr std::size_t counted_name_bytes_max = 256;

// Each caller's lambda has its own type, and so its own tables. A thread locks only at its first
// query for a service.
template <class Make>
void count_by_service(const storage::read_transaction& txn,
                      const messages::ServiceSelection& selection, Make make) {
  using counters = std::unordered_map<std::string, counter_metric*>;
  static std::mutex mutex;
  static counters shared;
  static counter_metric* const other = make({{"service", "_other"}});
  thread_local counters known;

  const auto& name = selection.service();
  auto found = known.find(name);
  if (found == known.end() && known.size() < counted_services_max &&
      name.size() <= counted_name_bytes_max && storage::has_instances(txn, selection)) {
    const std::lock_guard lock(mutex);
    if (shared.size() < counted_services_max)
      shared.try_emplace(name, make({{"service", name}}));
    known = shared;
    found = known.find(name);
  }
  (found == known.end() ? other : found->second)->add();
}

}  // namespace

void query<messages::ServiceNodesQuery>::count(const storage::read_transaction& txn,
                                               const messages::ServiceNodesQuery& request) {
  if (request.selection().by() == messages::ServiceSelection::CONNECT)
    return count_by_service(txn, request.selection(), [](const metric_labels& labels) {
      return &process_metrics().counter({"catalog.connect.query", labels},
                                        "Catalog queries for a service's mesh endpoints.");
    });
  count_by_service(txn, request.selection(), [](const metric_labels& labels) {
    return &process_metrics().counter({"catalog.service.query", labels},
                                      "Catalog queries for a service.");
  });
}

void query<messages::ServiceHealthQuery>::count(const storage::read_transaction& txn,
                                                const messages::ServiceHealthQuery& request) {
  if (request.selection().by() == messages::ServiceSelection::CONNECT)
    return count_by_service(txn, request.selection(), [](const metric_labels& labels) {
      return &process_metrics().counter({"health.connect.query", labels},
                                        "Health queries for a service's mesh endpoints.");
    });
  if (request.selection().by() == messages::ServiceSelection::INGRESS)
    return count_by_service(txn, request.selection(), [](const metric_labels& labels) {
      return &process_metrics().counter({"health.ingress.query", labels},
                                        "Health queries for a service's ingress gateways.");
    });
  count_by_service(txn, request.selection(), [](const metric_labels& labels) {
    return &process_metrics().counter({"health.service.query", labels},
                                      "Health queries for a service, including those of DNS.");
  });
}

}  // namespace troupe::actors::reads
