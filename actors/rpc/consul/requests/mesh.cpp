// What proxies read.
#include "actors/rpc/consul/exchange.hpp"

namespace troupe::actors::consul {

void add_mesh_rows(request_table& table) {
  table.refuse("traffic statistics",
               "TrafficReport TrafficQuery IntentionImpactQuery ObservedPairsQuery "
               "ConnectionsObserved ObservedConnectionsClear");
}

}  // namespace troupe::actors::consul
