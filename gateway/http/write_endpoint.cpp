#include "gateway/http/write_endpoint.hpp"

#include "messages/error_reason.hpp"

namespace troupe::gateway {

api_response refusal_response(const m::CommandResult& outcome) {
  return render_failure(
      {outcome.code() == 0 ? m::errc::failed : static_cast<m::errc>(outcome.code()),
       outcome.error(), m::reason_numbered(outcome.reason())});
}

api_response write_endpoint::render(reply& outcome, const api_request& /*http*/) {
  if (!outcome.error().empty())
    return refusal_response(outcome);
  return json_text_response(outcome.done() ? "true" : "false");
}

}  // namespace troupe::gateway
