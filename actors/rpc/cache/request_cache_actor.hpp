// The actor `request_cache`: answers of ?cached reads. One a node, on an io_thread. It owns the
// entries and who waits for them. It fetches with the caller's token. On a client agent it also
// sends the queries of the token_resolver.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <unordered_map>

#include <caf/typed_response_promise.hpp>

// A parameter there has the name of a member of CAF's.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wshadow"
#include "actors/runtime/io_actor.hpp"
#pragma GCC diagnostic pop
#include "actors/acl/requests.hpp"
#include "actors/acl/token_resolver.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/mesh/intention/requests.hpp"
#include "actors/mesh/proxy_config/requests.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/rpc/cache/request_cache_core.hpp"
#include "actors/rpc/results/shared_answers.hpp"
#include "actors/wan_federator/requests.hpp"

namespace troupe::actors::cache {

using cached_requests =
    request_list<m::ServicesQuery, m::ServiceNodesQuery, m::ServiceHealthQuery,
                 m::NodeServicesQuery, m::NodeChecksQuery, m::CaRootsQuery, m::AclRightsQuery,
                 m::DatacentersQuery, m::ConfigEntriesQuery, m::ApiGatewayQuery,
                 m::DiscoveryChainQuery, m::ServiceConfigQuery, m::IntentionMatchQuery,
                 m::PeerTrustQuery>;

// Few send this request, and they cast the handle: interface.hpp is included nearly everywhere.
using whole_request_cache =
    request_cache_actor::extend<caf::replies_to<m::PeerTrustQuery>::with<m::PeerTrustBundles>>;

class request_cache_state : public io_actor<whole_request_cache> {
 public:
  request_cache_state(caf::actor_config& config, const node_context& node,
                      const request_cache_options& options);

  const char* name() const override { return "request_cache"; }
  behavior_type make_behavior() override;
  void on_exit() override;

 private:
  class waiting_request;
  template <class Request>
  class typed_waiting_request;
  using waiting_ptr = std::unique_ptr<waiting_request>;
  template <class Request>
  using promise_for = caf::typed_response_promise<answer_to<Request>>;

  template <class... Requests>
  behavior_type behavior_for(request_list<Requests...>);
  template <class Request>
  caf::result<answer_to<Request>> on_query(Request& query);
  template <class Request>
  void answer(Request& query, promise_for<Request> promise);
  template <class Request>
  void ask_uncached(Request& query, promise_for<Request> promise);
  void run_resolver();
  bool has_acls() const { return node_.access && node_.access->enabled(); }
  messages::result<std::string> rights_of(const std::string& token) const;
  template <class... Requests>
  void start(const fetch_order& order, request_list<Requests...>);
  template <class Request>
  void fetch(const fetch_order& order);
  void on_cancel(const m::CancelQuery& cancel);
  void on_tick();

  waiting_ptr take(waiter_id id);
  void carry_out(const cache_output& output);
  void tick_later();

  request_cache_core core_;
  cache_account account_{cache_kind::requests};  // of core_
  int sweeps_over_budget_ = 0;                   // of the lists, in a row
  shared_answers shown_;                         // what of its answers each audience sees
  std::unordered_map<std::uint64_t, waiting_ptr> waiting_;  // by waiter_id
  timer tick_{*this, [this] { on_tick(); }};
  std::unique_ptr<tokens::token_resolver> resolver_;  // on a client agent
  time_point next_sweep_;                             // of the resolver, and for expired tokens
  bool was_current_ = true;                           // this node, at the last sweep
  // Waiters whose index the datacenter had not reached, and when to look again.
  struct index_check {
    waiter_id id;
    time_point due;
    bool is_local;
  };
  std::vector<index_check> ahead_;
  std::atomic<bool> access_changed_{false};
  access_control::subscription access_changes_;
};

request_cache_actor start(const node_context& node, const request_cache_options& options);

}  // namespace troupe::actors::cache
