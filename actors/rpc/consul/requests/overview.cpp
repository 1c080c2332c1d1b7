// What the UI and `troupe status` read.
#include "actors/rpc/consul/exchange.hpp"

namespace troupe::actors::consul {

void add_overview_rows(request_table& table) {
  table.refuse("the timeline", "TimelineQuery");
}

}  // namespace troupe::actors::consul
