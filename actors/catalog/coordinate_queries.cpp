#include "actors/catalog/coordinate_queries.hpp"

#include "storage/catalog/read_coordinate.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/change_set.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

using messages::Coordinates;
using messages::CoordinatesQuery;
using messages::NodeCoordinatesQuery;
using messages::filter::expression;
using storage::read_transaction;

std::uint64_t query<CoordinatesQuery>::run(const read_transaction& txn, const CoordinatesQuery&,
                                           const expression&, Coordinates& out) {
  return storage::read_coordinates(txn, out);
}

watch_interest query<CoordinatesQuery>::interest(const read_transaction&, const CoordinatesQuery&) {
  return {.topics = {storage::topics::coordinates}, .prefixes = {}};
}

std::uint64_t query<CoordinatesQuery>::version(const read_transaction& txn,
                                               const CoordinatesQuery&) {
  return storage::largest_index(txn, {storage::index_names::coordinates});
}

std::uint64_t query<NodeCoordinatesQuery>::run(const read_transaction& txn,
                                               const NodeCoordinatesQuery& request,
                                               const expression&, Coordinates& out) {
  return storage::read_node_coordinates(txn, request.node(), out);
}

watch_interest query<NodeCoordinatesQuery>::interest(const read_transaction&,
                                                     const NodeCoordinatesQuery& request) {
  return {.topics = {storage::topics::coordinate(request.node())}, .prefixes = {}};
}

}  // namespace troupe::actors::reads
