// The API's own description, which deploy/reference/openapi.py generates.
#include "gateway/http/agent/agent.hpp"
#include "gateway/ui/page.hpp"

namespace troupe::gateway {

api_response openapi_description(const api_request& /*http*/, const gateway_options& /*options*/) {
  return json_text_response(std::string(*ui::find_reference("openapi.json")));
}

}  // namespace troupe::gateway
