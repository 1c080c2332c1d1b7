#include "gateway/http/intention/intention_names.hpp"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

bool is_default_tenancy(std::string_view name) {
  return name.empty() || messages::folded(name) == "default";
}

messages::failure missing_parameter(std::string_view parameter) {
  return {messages::errc::failed, fmt::format("required query parameter '{}' not set", parameter)};
}

messages::result<intention_name> parse_intention_name(std::string_view parameter,
                                                      std::string_view text, bool allows_peer) {
  const auto invalid = [&](std::string_view why) {
    return messages::failure{messages::errc::failed, fmt::format("{} {} is invalid: {}", parameter,
                                                                 messages::go_quote(text), why)};
  };
  constexpr std::string_view peer_prefix = "peer:";
  const bool has_peer = text.starts_with(peer_prefix);
  if (has_peer && !allows_peer)
    return invalid("cannot specify a peer here");
  if (std::ranges::count(text, '/') > 2)
    return invalid("input can contain at most two '/'");
  std::vector<std::string_view> scopes;
  auto service = text;
  for (auto at = service.find('/'); at != std::string_view::npos; at = service.find('/')) {
    scopes.push_back(service.substr(0, at));
    service.remove_prefix(at + 1);
  }
  if (service.empty() || (has_peer && scopes.empty()))
    return invalid("need to specify the service name as well");
  intention_name name{.peer = {}, .service = std::string(service)};
  if (has_peer) {
    name.peer = scopes.front().substr(peer_prefix.size());
    if (name.peer.empty())  // it would stand for the local service of that name
      return invalid("need to specify the peer name as well");
    scopes.erase(scopes.begin());
  }
  if (scopes.size() == 2 && !is_default_tenancy(scopes.front()))
    return invalid("Partitions is a Consul Enterprise feature");
  if (scopes.empty() || is_default_tenancy(scopes.back()))
    return name;
  const auto* field = parameter == "source"        ? "SourceNS"
                      : parameter == "destination" ? "DestinationNS"
                                                   : "match entry namespace";
  return messages::failure{messages::errc::failed,
                           fmt::format("Invalid {} {}: Namespaces is a Consul Enterprise feature",
                                       field, messages::go_quote(scopes.back()))};
}

messages::result<intention_name> required_intention_name(const api_request& http,
                                                         std::string_view parameter,
                                                         bool allows_peer) {
  if (std::ranges::count(http.query, parameter, &query_parameter::name) != 1 ||
      http.value(parameter).empty())
    return missing_parameter(parameter);
  return parse_intention_name(parameter, http.value(parameter), allows_peer);
}

}  // namespace troupe::gateway
