#include "gateway/http/agent/serve_services.hpp"

#include "gateway/http/agent/agent.hpp"
#include "gateway/http/gateway.hpp"
#include "messages/limits/http.hpp"

namespace troupe::gateway {

void serve_services(gateway& self, exchange& what) {
  if (what.request.pretty || what.request.has("filter"))
    return serve<agent_services>(self, what);
  auto query = agent_services_json::parse(what.request);
  if (!query)
    return self.respond(what, render_failure(query.error()));
  const auto list = self.needs().services ? self.needs().services->load() : nullptr;
  if (!list || list->bytes() > messages::limits::io_thread_bytes_max ||
      !self.knows(query->context()))
    return serve_parsed<agent_services_json>(self, what, *query);
  auto answer = list->read(query->context());
  self.respond(what, answer ? agent_services_json::render(*answer, what.request)
                            : render_failure(answer.error()));
}

}  // namespace troupe::gateway
