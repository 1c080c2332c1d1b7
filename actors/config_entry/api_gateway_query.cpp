#include "actors/config_entry/api_gateway_query.hpp"

#include "storage/config_entry/api_gateway_reader.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

std::uint64_t query<messages::ApiGatewayQuery>::run(const storage::read_transaction& txn,
                                                    const messages::ApiGatewayQuery& request,
                                                    const messages::filter::expression& /*filter*/,
                                                    messages::ApiGatewayEntries& out) {
  storage::api_gateway_reader(txn).read_entries(request.gateway(), *out.mutable_entries());
  return storage::largest_index(txn, {storage::index_names::config_entries});
}

watch_interest query<messages::ApiGatewayQuery>::interest(
    const storage::read_transaction& txn, const messages::ApiGatewayQuery& request) {
  storage::api_gateway_reader reader(txn);
  storage::api_gateway_reader::entry_list entries;
  reader.read_entries(request.gateway(), entries);
  return {.topics = reader.topics(), .prefixes = {}};
}

}  // namespace troupe::actors::reads
