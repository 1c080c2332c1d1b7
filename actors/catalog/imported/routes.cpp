// Registers and serves the request for the imported names.
#include <algorithm>
#include <utility>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/query.hpp"
#include "actors/catalog/imported/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "messages/peering/names.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/peering/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors {

template <>
struct reads::query<m::ImportedServicesQuery> {
  static const google::protobuf::Descriptor* filter_root() {
    return m::ImportedService::descriptor();
  }

  static std::uint64_t run(const storage::read_transaction& txn,
                           const m::ImportedServicesQuery& /*request*/,
                           const m::filter::expression& filter, m::ImportedServices& out) {
    for (const auto& peering : storage::read_peerings(txn)) {
      if (!m::peering::is_established(peering))
        continue;
      for (auto& name : storage::read_imported_names(txn, peering.id())) {
        auto& row = *out.add_services();
        row.set_service(std::move(name));
        row.set_source_peer(peering.name());
      }
    }
    auto& rows = *out.mutable_services();
    keep_if(rows, [&](const auto& row) { return filter.matches(row); });
    std::stable_sort(rows.pointer_begin(), rows.pointer_end(),
                     [](const auto* a, const auto* b) { return a->service() < b->service(); });
    return storage::largest_index(txn, {storage::index_names::imported_names});
  }

  static watch_interest interest(const storage::read_transaction& /*txn*/,
                                 const m::ImportedServicesQuery& /*request*/) {
    return {.topics = {storage::topics::imported_names}, .prefixes = {}};
  }
};

template void add_request_types<imported_service_requests>(request_types& all);

}  // namespace troupe::actors
