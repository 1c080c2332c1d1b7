// Registers the requests of cluster peering, and defines what the router does with them.
#include <algorithm>
#include <utility>

#include <caf/actor_registry.hpp>
#include <fmt/format.h>

#include "actors/blocking_query/visible.hpp"
#include "actors/peering/identity.hpp"
#include "actors/peering/interface.hpp"
#include "actors/peering/peering_queries.hpp"
#include "actors/peering/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/limits/catalog.hpp"
#include "messages/peering/names.hpp"

namespace troupe::actors {

namespace {

m::result<void> check_peering_meta(const google::protobuf::Map<std::string, std::string>& meta) {
  for (const auto& [key, value] : meta) {
    if (key.starts_with("consul-"))
      return m::failure{
          m::errc::failed,
          "meta tags failed validation: the key prefix 'consul-' is reserved for internal use"};
  }
  const auto is_valid = [](const auto& pair) {
    return !pair.first.empty() && pair.first.size() <= m::limits::meta_key_bytes_max &&
           pair.second.size() <= m::limits::meta_value_bytes_max;
  };
  if (meta.size() <= m::limits::meta_pairs_max && std::ranges::all_of(meta, is_valid))
    return {};
  return m::failure{m::errc::failed,
                    fmt::format("meta tags failed validation: expected at most {} pairs, keys of 1 "
                                "to {} bytes, and values of at most {} bytes",
                                m::limits::meta_pairs_max, m::limits::meta_key_bytes_max,
                                m::limits::meta_value_bytes_max)};
}

template <class Request>
m::result<void> check_new_peering(const Request& request) {
  if (!m::peering::is_valid_peer_name(request.peer_name()))
    return m::failure{m::errc::failed, m::peering::invalid_peer_name_error(request.peer_name())};
  if (!request.partition().empty() && request.partition() != "default")
    return m::failure{m::errc::bad_request, "Partitions are a Consul Enterprise feature"};
  return check_peering_meta(request.meta());
}

}  // namespace

early_response<m::PeeringTokenIssued> rule<m::PeeringTokenRequest>::settle(
    m::PeeringTokenRequest& request, const router::settling& /*here*/) {
  if (auto valid = check_new_peering(request); !valid)
    return valid.error();
  if (auto valid = peering::check_addresses(request.server_external_addresses()); !valid)
    return valid.error();
  return std::nullopt;
}

early_response<m::PeeringChanged> rule<m::PeeringEstablishRequest>::settle(
    m::PeeringEstablishRequest& request, const router::settling& /*here*/) {
  if (auto valid = check_new_peering(request); !valid)
    return valid.error();
  if (auto valid = peering::decode_token(request.peering_token()); !valid)
    return valid.error();
  return std::nullopt;
}

bool rule<m::PeeringsQuery>::route(m::PeeringsQuery& request, router::router_state& router) {
  const auto peering = router.handler<answerer::peering>();
  if (!peering) {
    router.fail(peering_disabled());
    return true;
  }
  auto promise = router.make_response_promise<m::PeeringList>();
  router.request(router.needs().state_reader, caf::infinite, std::move(request))
      .then([promise,
             peering](m::PeeringList& list) mutable { promise.delegate(peering, std::move(list)); },
            [promise](const caf::error& why) mutable { promise.deliver(why); });
  return true;
}

// Whoever may change the exports sees all of them.
bool leave_visible(const caller& who, m::PeerExports& answer) {
  if (who.may.allow(resource::mesh, {}, access::write))
    return false;
  auto& all = *answer.mutable_services();
  const auto hidden = std::remove_if(all.begin(), all.end(), [&](const m::PeerExport& each) {
    return !may_read(who, resource::service, each.name());
  });
  const bool hides_any = hidden != all.end();
  all.erase(hidden, all.end());
  return hides_any;
}

template void add_request_types<peering_requests>(request_types& all);

}  // namespace troupe::actors
