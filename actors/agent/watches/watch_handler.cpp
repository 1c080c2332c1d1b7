#include "actors/agent/watches/watch_handler.hpp"

#include <string>
#include <utility>

#include "actors/agent/watches/http_handler.hpp"
#include "actors/health_prober/probes/script_probe.hpp"

namespace troupe::actors::watches {

std::unique_ptr<probe> call_of(const messages::CheckDefinition& handler, const watch_news& news,
                               probe_environment& environment) {
  const auto index = std::to_string(news.index);
  if (handler.http().empty())
    return std::make_unique<script_probe>(
        handler, environment,
        child_input{.text = news.json, .variables = {"CONSUL_INDEX=" + index}});
  auto call = handler;
  call.set_body(news.json);
  auto& headers = *call.mutable_header();
  headers["X-Consul-Index"].add_values(index);
  if (!headers.contains("Content-Type"))
    headers["Content-Type"].add_values("application/json");
  if (!headers.contains("User-Agent"))
    headers["User-Agent"].add_values("Consul Watch");
  return make_http_handler(std::move(call), environment);
}

}  // namespace troupe::actors::watches
