// /v1/event/...: section 3.6 of the API.
#pragma once

#include "gateway/http/endpoint.hpp"
#include "messages/gossip/event.pb.h"

namespace troupe::gateway {

struct event_fire : endpoint<m::FireEvent, m::AgentEvent, target::events> {
  static m::result<message> parse(api_request& http);
};

// [?name=]; blocks while the newest event is the one that ?index= names.
struct event_list : endpoint<m::EventsQuery, m::AgentEvents, target::events> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
