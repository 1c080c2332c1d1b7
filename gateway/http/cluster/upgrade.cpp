#include "gateway/http/cluster/upgrade.hpp"

#include "gateway/http/read_options.hpp"

namespace troupe::gateway {

api_response upgrade_finalize::render(m::RaftServersChanged& /*done*/,
                                      const api_request& /*http*/) {
  api_response response;
  response.content_type = json_type;
  response.body = "true";
  return response;
}

}  // namespace troupe::gateway
