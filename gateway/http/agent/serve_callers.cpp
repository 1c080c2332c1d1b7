#include "gateway/http/agent/serve_callers.hpp"

#include <cmath>
#include <string>

#include "actors/rpc/admission/heaviest_callers.hpp"
#include "gateway/http/gateway.hpp"
#include "messages/agent/callers.pb.h"

namespace troupe::gateway {

void serve_callers(gateway& self, exchange& what) {
  const auto list = [&self](exchange& allowed) {
    const auto rounded = [](double value, double steps) {
      return std::round(value * steps) / steps;
    };
    google::protobuf::RepeatedPtrField<messages::CallerLoad> rows;
    for (const auto& each : actors::admission::heaviest_callers(self.own_node().access)) {
      auto& row = *rows.Add();
      row.set_origin(each.origin);
      row.set_accessor_id(each.token);
      row.set_load(rounded(each.cost / 1e6, 1000));
      row.set_reads(rounded(each.reads, 10));
      row.set_writes(rounded(each.writes, 10));
      row.set_bytes(std::round(each.bytes));
      row.set_shed(rounded(each.shed, 10));
    }
    self.respond(allowed, array_response(rows, allowed.request));
  };
  self.when_allowed(what, actors::resource::agent, std::string(what.request.node_name),
                    actors::access::read, list);
}

}  // namespace troupe::gateway
