// Registers and serves the request for a lookup's sources.
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/query.hpp"
#include "actors/lookup/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "messages/peering/names.hpp"
#include "storage/acl/read_permissions_index.hpp"
#include "storage/peering/read_peering.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::LookupSources& sources) {
  sources.set_peers_denied(!who.may.may_under(resource::service, {}, access::read));
  if (sources.peers_denied())
    sources.clear_peers();
  return sources.peers_denied();
}

template <>
struct reads::query<m::LookupSourcesQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }

  static std::uint64_t run(const storage::read_transaction& txn,
                           const m::LookupSourcesQuery& request,
                           const m::filter::expression& /*filter*/, acl_view& view,
                           m::LookupSources& out) {
    if (request.options().has_follow())
      out.set_grants(storage::grants_version(txn, request.context().token()));
    if (!request.with_peers())
      return 1;
    for (const auto& peering : storage::read_peerings(txn)) {
      if (m::peering::is_established(peering))
        out.add_peers(peering.name());
    }
    view.use_import_rules();
    view.filter(out);
    return 1;
  }

  static watch_interest interest(const storage::read_transaction& /*txn*/,
                                 const m::LookupSourcesQuery& /*request*/) {
    return {};
  }
};

// The reader knows the peers, and the router the datacenters.
bool rule<m::LookupSourcesQuery>::route(m::LookupSourcesQuery& request,
                                        router::router_state& router) {
  const auto& given = router.needs();
  auto names = given.others.expected_datacenters ? given.others.expected_datacenters()
                                                 : std::vector{router.own_node().datacenter};
  auto promise = router.make_response_promise<m::LookupSources>();
  router.request(given.state_reader, caf::infinite, std::move(request))
      .then(
          [promise, names = std::move(names)](m::LookupSources& found) mutable {
            found.mutable_datacenters()->Assign(names.begin(), names.end());
            promise.deliver(std::move(found));
          },
          [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return true;
}

template void add_request_types<lookup_requests>(request_types& all);

}  // namespace troupe::actors
