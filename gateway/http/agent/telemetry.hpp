// /v1/agent/metrics and /v1/agent/host: section 3.5 of the API, as far as it is about this process
// and the machine under it.
#pragma once

#include "gateway/http/endpoint.hpp"
#include "messages/agent/metrics.pb.h"

namespace troupe::gateway {

// [?format=prometheus], or a scraper's Accept.
struct agent_metrics : endpoint<m::AgentMetricsQuery, m::AgentMetrics, target::self> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct agent_host : endpoint<m::AgentHostQuery, m::AgentHost, target::self> {
  static m::result<message> parse(api_request& http);
};

}  // namespace troupe::gateway
