#include "gateway/http/config_entry/gateway_services.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace troupe::gateway {

namespace {

// Where clients reach the service through an ingress listener.
void add_ingress_addresses(const m::GatewayService& link, const api_request& http,
                           std::set<std::string>& addresses) {
  if (link.port() == 0)
    return;
  for (std::string_view host : link.hosts()) {
    if (host.ends_with('.'))
      host.remove_suffix(1);
    addresses.insert(fmt::format("{}:{}", host, link.port()));
  }
  if (!link.hosts().empty())
    return;
  const auto datacenter = http.value("dc").empty() ? http.datacenter : http.value("dc");
  auto domain = http.dns_domain;
  if (domain.ends_with('.'))
    domain.remove_suffix(1);
  addresses.insert(
      fmt::format("{}.ingress.{}.{}:{}", link.service().name(), datacenter, domain, link.port()));
}

}  // namespace

m::result<m::GatewayServicesQuery> gateway_services::parse(api_request& http) {
  auto query = read_query(http, &message::mutable_gateway, "Missing gateway name");
  if (query)
    query->mutable_options()->clear_filter();  // as in Consul
  return query;
}

api_response gateway_services::render(m::GatewayServices& answer, const api_request& http) {
  return list_response(answer.meta(), answer.services(), http);
}

m::result<m::GatewayServicesQuery> gateway_service_summaries::parse(api_request& http) {
  auto query = gateway_services::parse(http);
  if (query)
    query->set_with_summaries(true);
  return query;
}

api_response gateway_service_summaries::render(m::GatewayServices& answer,
                                               const api_request& http) {
  std::map<std::string, std::set<std::string>> addresses;
  for (const auto& link : answer.services())
    add_ingress_addresses(link, http, addresses[link.service().name()]);
  for (auto& summary : *answer.mutable_summaries()) {
    const auto& own = addresses[summary.name()];
    summary.mutable_gateway_config()->mutable_addresses()->Assign(own.begin(), own.end());
  }
  return list_response(answer.meta(), answer.summaries(), http, {.effective_consistency = false});
}

}  // namespace troupe::gateway
