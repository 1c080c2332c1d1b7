// Registers the requests of intentions, and defines what the router does with them.
#include "actors/mesh/intention/intention_queries.hpp"
#include "actors/mesh/intention/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors {

namespace {

// Each name has a list of its own in the response, and by source a scan of all entries.
constexpr int match_names_max = 256;

}  // namespace

m::result<void> require_connect(const router::settling& here) {
  if (here.connect_enabled)
    return {};
  return m::failure{m::errc::failed, "Connect must be enabled in order to use this endpoint"};
}

early_response<m::IntentionMatches> rule<m::IntentionMatchQuery>::settle(
    m::IntentionMatchQuery& request, const router::settling& here) {
  if (request.names_size() > match_names_max) {
    messages::limit_reached<"match_names_max">();
    return m::failure{m::errc::bad_request, "at most " + std::to_string(match_names_max) +
                                                " names can be matched at once"};
  }
  return settle_connect(here);
}

m::result<void> rule<m::IntentionMatchQuery>::permit(const m::IntentionMatchQuery& request,
                                                     const asking& who) {
  if (request.names().empty())
    return m::failure{m::errc::bad_request, "at least one name is required"};
  for (const auto& name : request.names()) {
    if (auto allowed = authorize(who.by, resource::intention, name, access::read); !allowed)
      return allowed;
  }
  return {};
}

// The decision alone discloses no intention.
m::result<void> rule<m::IntentionCheckQuery>::permit(const m::IntentionCheckQuery& request,
                                                     const asking& who) {
  return authorize(who.by, request.explain() ? resource::intention : resource::service,
                   request.destination(), access::read);
}

template void add_request_types<intention_requests>(request_types& all);

}  // namespace troupe::actors
