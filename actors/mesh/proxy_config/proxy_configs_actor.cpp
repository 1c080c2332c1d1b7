#include "actors/mesh/proxy_config/proxy_configs_actor.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <random>
#include <set>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <variant>

#include <caf/actor_clock.hpp>
#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>

#include "actors/authorization/access_changes.hpp"
#include "actors/authorization/acl_outage.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/mesh/intention/requests.hpp"
#include "actors/mesh/proxy_config/endpoint_chunks.hpp"
#include "actors/mesh/proxy_config/proxy_config_core.hpp"
#include "actors/mesh/proxy_config/requests.hpp"
#include "actors/prepared_query/requests.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/rpc/results/received_list.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "actors/wan_federator/requests.hpp"
#include "messages/error_reason.hpp"
#include "messages/mesh/proxy_targets.hpp"
#include "messages/mesh/proxyless.hpp"

namespace troupe::actors::proxy_config {

namespace {

// A timer cannot be cancelled, so none is long.
constexpr std::chrono::seconds timer_max{1};
constexpr std::chrono::seconds conditions_interval{2};

// The part of the leaf keeper's interface that only this actor uses.
using ingress_leaves =
    caf::typed_actor<caf::replies_to<m::IngressLeafQuery>::with<m::LeafCertificate>>;

// The same of the request cache.
using peer_trust_cache =
    caf::typed_actor<caf::replies_to<m::PeerTrustQuery>::with<m::PeerTrustBundles>>;

template <class Query>
constexpr bool is_leaf_query =
    std::is_same_v<Query, m::LeafQuery> || std::is_same_v<Query, m::IngressLeafQuery>;
template <class Query>
constexpr bool is_uncached =
    std::is_same_v<Query, m::PreparedQueryExecute> ||
    std::is_same_v<Query, m::GatewayServicesQuery> ||
    std::is_same_v<Query, m::ImpliedUpstreamsQuery> ||
    std::is_same_v<Query, m::MeshGatewaysQuery> || std::is_same_v<Query, m::MeshRoutesQuery> ||
    std::is_same_v<Query, m::MeshEndpointsQuery> || std::is_same_v<Query, m::DatacentersQuery>;

using watch_content = std::shared_ptr<const google::protobuf::Message>;

template <class Response>
watch_content content_of(Response& response, const received_list_ptr& /*list*/) {
  return std::make_shared<const Response>(std::move(response));
}

// Points to the list's rows instead of copying them. They are only read, and never freed from here.
watch_content content_of(m::ServiceHealth& response, const received_list_ptr& list) {
  if (!list)
    return std::make_shared<const m::ServiceHealth>(std::move(response));
  const std::shared_ptr<m::ServiceHealth> view(
      new m::ServiceHealth(std::move(response)), [list](m::ServiceHealth* ended) {
        ended->mutable_instances()->UnsafeArenaExtractSubrange(0, ended->instances_size(), nullptr);
        delete ended;
      });
  for (const auto& row : list->rows.rows)
    view->mutable_instances()->UnsafeArenaAddAllocated(
        const_cast<m::CheckServiceNode*>(&row->as<m::CheckServiceNode>()));
  return view;
}

watch_content content_of(m::MeshEndpoints& response, const received_list_ptr& list) {
  const auto joined = std::make_shared<m::MeshEndpoints>();
  for (const auto& row : response.targets())
    append_chunk(row, *joined);
  if (list) {
    for (const auto& row : list->rows.rows)
      append_chunk(row->as<m::MeshTargetEndpoints>(), *joined);
  }
  return joined;
}

template <class Response>
bool lacks_rows([[maybe_unused]] const Response& response) {
  if constexpr (std::is_same_v<Response, m::LeafCertificate>)
    return false;
  else
    return response.meta().has_encoded();
}

// `list`: the rows that the response lacks, or null.
template <class Response>
watch_response to_watch_response(Response& response, const received_list_ptr& list) {
  state_position position;
  if constexpr (std::is_same_v<Response, m::Datacenters>)
    std::ranges::sort(*response.mutable_names());  // the order by distance varies
  if constexpr (std::is_same_v<Response, m::LeafCertificate>) {
    position.index = response.modify_index();
  } else {
    position = position_of(response.meta());
    const bool is_filtered = response.meta().filtered();
    const bool has_failover_failed = response.meta().failover_failed();
    response.clear_meta();
    if constexpr (std::is_same_v<Response, m::MeshRoutes>)
      response.mutable_meta()->set_cluster_id(position.cluster_id);
    response.mutable_meta()->set_filtered(is_filtered);
    response.mutable_meta()->set_failover_failed(has_failover_failed);
  }
  auto digest = list ? list->digest + response.SerializeAsString() : std::string();
  return {content_of(response, list), position, std::move(digest)};
}

m::ProxyUpdate update_since(const std::string& version, const m::ProxyConfig& config,
                            const std::optional<m::ProxyPatch>& patch) {
  m::ProxyUpdate update;
  update.set_version(config.version());
  if (!have_same_shape(version, config.version()) || (config.has_mesh_gateway() && !patch)) {
    *update.mutable_config() = config;
    return update;
  }
  for (const auto& each : m::targets_in_order(config))
    *update.add_targets()->mutable_endpoints() = each.target->endpoints();
  if (!config.has_mesh_gateway())
    return update;
  for (const auto& change : patch->changes())
    update.mutable_gateway_targets()->try_emplace(change.target());
  for (auto& [id, changed] : *update.mutable_gateway_targets())
    *changed.mutable_endpoints() = config.mesh_gateway().targets().at(id).endpoints();
  return update;
}

// Also drops what another token may not read, and a diagnosis does not need.
void remove_secrets(m::ProxyConfig& config) {
  config.mutable_leaf()->clear_private_key_pem();
  config.clear_ingress_leaf();
  config.clear_api_gateway();
  for (auto& each : *config.mutable_terminated()) {
    each.clear_leaf();
    each.clear_intentions();
  }
}

class proxy_configs final : public io_actor<proxy_configs_actor> {
 public:
  proxy_configs(caf::actor_config& config, const node_context& node,
                proxy_configs_settings settings)
      : io_actor(config, node),
        settings_(std::move(settings)),
        core_({node_.datacenter, node_.name, false, settings_.dns_domains, settings_.address,
               settings_.locality, settings_.merges_central_config},
              node_.random_seed()),
        jitter_(static_cast<std::minstd_rand::result_type>(node_.random_seed())) {}

  const char* name() const override { return "proxy_configs"; }
  behavior_type make_behavior() override {
    access_changes_ = on_access_change(*this, [this] { on_tick(); });
    return {
        // From the gateway, and from the hosted sidecars.
        [this](m::ProxyConfigQuery& query) { return on_query(query); },
        // From the xDS streams.
        [this](m::ProxyUpdateQuery& query) { return on_update_query(query); },
        [this](const m::CancelQuery& cancel) { on_cancel(cancel.ticket()); },

        // From the local registry.
        [this](const m::LocalProxies& changes) {
          core_.set_local(changes);
          carry_out();
        },
    };
  }

  void on_exit() override {
    access_changes_.reset();
    open_.clear();
    settings_ = {};
  }

 private:
  struct promise {
    std::variant<caf::typed_response_promise<m::ProxyConfigs>,
                 caf::typed_response_promise<m::ProxyUpdate>>
        to;
    std::string patchable_version = {};  // empty: the whole configuration is wanted
    std::string inspected = {};          // as in ProxyConfig
    bool runs_transparent = false;

    void deliver(const caf::error& why) {
      std::visit([&why](auto& each) { each.deliver(why); }, to);
    }
    void deliver(const m::ProxyConfig& config, std::optional<m::ProxyPatch> patch, time_point now) {
      if (to.index() == 1) {
        std::get<1>(to).deliver(update_since(patchable_version, config, patch));
        return;
      }
      m::ProxyConfigs reply;
      if (patch && !patchable_version.empty()) {
        patch->set_since(patchable_version);
        *reply.mutable_config()->mutable_patch() = *std::move(patch);
        reply.mutable_config()->set_version(config.version());
      } else {
        *reply.mutable_config() = config;
      }
      if (!inspected.empty()) {
        remove_secrets(*reply.mutable_config());
        reply.mutable_config()->set_inspected(inspected);
        reply.mutable_config()->set_runs_transparent(runs_transparent);
      }
      if (config.has_outdated_since())
        reply.mutable_config()->set_age(now.time_since_epoch().count() - config.outdated_since());
      std::get<0>(to).deliver(std::move(reply));
    }
  };
  struct open_query {
    promise response;
    m::RequestContext caller;
  };

  caf::result<m::ProxyConfigs> on_query(m::ProxyConfigQuery& query) {
    auto response = make_response_promise<m::ProxyConfigs>();
    find_record(query, {response, query.takes_patch() ? query.hash() : std::string()});
    return response;
  }

  caf::result<m::ProxyUpdate> on_update_query(m::ProxyUpdateQuery& update) {
    auto response = make_response_promise<m::ProxyUpdate>();
    find_record(*update.mutable_query(),
                {response, update.takes_endpoints() ? update.query().hash() : std::string()});
    return response;
  }

  void find_record(m::ProxyConfigQuery& query, promise response) {
    const auto* record =
        query.has_service() ? &query.service() : core_.find_local(query.proxy_id());
    if (record != nullptr)
      admit(query, *record, response);
    else
      ask_registry(query, std::move(response));
  }

  // The registry reports a new proxy only with its central configuration, so it may be on its way.
  void ask_registry(const m::ProxyConfigQuery& query, promise response) {
    if (const auto known = identify(node_.access, query.context()); !known) {
      response.deliver(to_caf(unless_outage(known.error())));
      return;
    }
    auto lookup = as_this_node<m::LocalServiceQuery>();
    lookup.set_service_id(query.proxy_id());
    request(settings_.registry, caf::infinite, std::move(lookup))
        .then(
            [this, query = query, response](const m::LocalService& found) mutable {
              const auto& kind = found.service().kind();
              m::NodeService record;
              record.set_kind(kind);
              record.set_service(found.service().service());
              *record.mutable_proxy() = found.service().proxy();
              if (kind == "connect-proxy" || kind.ends_with("-gateway"))
                admit(query, record, response);
              else
                response.deliver(to_caf(unknown_proxy(query.proxy_id())));
            },
            [id = query.proxy_id(), response](const caf::error& why) mutable {
              response.deliver(from_caf(why).code == m::errc::not_found ? to_caf(unknown_proxy(id))
                                                                        : why);
            });
  }

  // A proxyless client gets no secret, and only what its token may read.
  m::result<void> may_act_for(const m::RequestContext& caller, const m::NodeService& proxy) const {
    const auto allowed = m::is_proxyless(proxy) ? identify(node_.access, caller)
                                                : authorize(node_.access, caller, resource::service,
                                                            identity_of(proxy), access::write);
    return allowed ? allowed : unless_outage(allowed.error());
  }

  // The proxy's token may read more than the caller's.
  bool may_inspect(const m::RequestContext& caller,
                   const proxy_config_core::running_proxy& proxy) const {
    if (!node_.access || !node_.access->enabled() || caller.token() == proxy.token)
      return true;
    const auto who = node_.access->find(caller);
    const auto& record = proxy.config->service();
    return who && (*who)->may.allow_under(resource::service, {}, access::read) &&
           (*who)->may.allow_under(resource::node, {}, access::read) &&
           (*who)->may.allow(resource::intention, identity_of(record), access::read) &&
           (record.kind() == "connect-proxy" ||
            (*who)->may.allow(resource::mesh, {}, access::read));
  }

  // False: the configuration must be computed for the caller instead.
  bool inspect(const m::ProxyConfigQuery& query, promise& response) {
    const auto running = core_.find_running(query.proxy_id(), now());
    if (!running || !running->config || !may_inspect(query.context(), *running)) {
      response.inspected = !running ? "absent" : running->config ? "hidden" : "disconnected";
      return false;
    }
    response.inspected = "running";
    response.runs_transparent =
        !running->lacks_transparent && running->config->service().proxy().mode() == "transparent";
    response.deliver(*running->config, std::nullopt, now());
    return true;
  }

  void admit(m::ProxyConfigQuery& query, const m::NodeService& proxy, promise& response) {
    const auto& caller = query.context();
    if (const auto allowed = may_act_for(caller, proxy); !allowed) {
      response.deliver(to_caf(allowed.error()));
      return;
    }
    if (query.inspects() && inspect(query, response))
      return;
    const auto id = ++last_id_;
    open_[id] = {response, caller};
    if (caller.ticket() != 0)
      by_ticket_[caller.ticket()] = id;
    const auto wait = with_jitter(query_time(query.wait_ms()), jitter_);
    core_.ask({.id = id,
               .token = caller.token(),
               .proxy_id = query.proxy_id(),
               .record = query.has_service() ? std::optional(std::move(*query.mutable_service()))
                                             : std::nullopt,
               .version = query.hash(),
               .deadline = now() + until_expiry(node_.access, caller, wait),
               .is_running = query.running(),
               .takes_patch = query.takes_patch(),
               .lacks_transparent = query.lacks_transparent()},
              now());
    carry_out();
  }

  void on_cancel(std::uint64_t ticket) {
    const auto found = by_ticket_.find(ticket);
    if (found == by_ticket_.end())
      return;
    const auto id = found->second;
    core_.cancel(id, now());
    take(id).response.deliver(to_caf(cancelled()));
    carry_out();
  }

  void on_tick() {
    is_run_queued_ = false;
    core_.set_default_allow(
        settings_.default_allow.value_or(!node_.access || node_.access->default_allow()));
    core_.set_agent_age(node_.seen->age(), now());
    const auto before = core_.builds();
    core_.run(now());
    if (core_.builds() > before)
      builds_.add(static_cast<double>(core_.builds() - before));
    proxies_.set(static_cast<double>(core_.proxies()));
    watches_.set(static_cast<double>(core_.watches().size()));
    if (now() >= conditions_due_) {
      conditions_due_ = now() + conditions_interval;
      conditions_ = node_.conditions->hold(
          core_.conditions(now(), std::chrono::nanoseconds(node_.unix_now_ns())));
    }
    carry_out();
  }

  open_query take(query_id id) {
    auto taken = std::move(open_.extract(id).mapped());
    by_ticket_.erase(taken.caller.ticket());
    return taken;
  }

  // Authorized again: the token may have expired, or the proxy may now stand for another service.
  void deliver(config_response& found) {
    auto& [id, config, patch] = found;
    auto [response, caller] = take(id);
    const auto allowed =
        config ? may_act_for(caller, (*config)->service()) : m::result<void>(config.error());
    if (!allowed) {
      response.deliver(to_caf(allowed.error()));
      return;
    }
    response.deliver(**config, std::move(patch), now());
  }

  void carry_out() {
    for (auto& found : core_.take_responses())
      deliver(found);
    for (auto& fetch : core_.watches().take_fetches())
      std::visit([&](auto& query) { start(fetch.id, query); }, fetch.request);
    for (const auto& ended : core_.watches().take_cancelled())
      std::visit([&](const auto& query) { cancel_watch(query); }, ended.request);
    schedule();
  }

  // A run goes through the mailbox, so responses that are already there count in it.
  void schedule() {
    if (core_.has_work() && !std::exchange(is_run_queued_, true))
      post([this] { on_tick(); });
    const auto next =
        std::min(core_.next_deadline(),
                 conditions_ || core_.has_local() ? conditions_due_ : time_point::max());
    if (next != time_point::max())
      tick_.fire_by(std::min(next, now() + timer_max));
  }

  template <class Query>
  void start(watch_id id, Query& query) {
    query.mutable_context()->set_takes_rows(std::is_same_v<Query, m::ServiceHealthQuery> ||
                                            std::is_same_v<Query, m::MeshEndpointsQuery>);
    if constexpr (std::is_same_v<Query, m::LeafQuery>)
      await<m::LeafCertificate>(id, settings_.leaves, query);
    else if constexpr (std::is_same_v<Query, m::IngressLeafQuery>)
      await<m::LeafCertificate>(id, caf::actor_cast<ingress_leaves>(settings_.leaves), query);
    else if constexpr (std::is_same_v<Query, m::PeerTrustQuery>)
      await<m::PeerTrustBundles>(id, caf::actor_cast<peer_trust_cache>(settings_.cache), query);
    else if constexpr (is_uncached<Query>)
      await<answer_to<Query>>(id, node_.router, query);
    else
      await<answer_to<Query>>(id, settings_.cache, query);
  }

  template <class Query>
  void cancel_watch(const Query& query) {
    m::CancelQuery cancel;
    cancel.set_ticket(query.context().ticket());
    if constexpr (is_leaf_query<Query>)
      send(settings_.leaves, std::move(cancel));
    else if constexpr (is_uncached<Query>)
      send(node_.router, std::move(cancel));
    else
      send(settings_.cache, std::move(cancel));
  }

  template <class Response, class Handle, class Query>
  void await(watch_id id, const Handle& from, Query& query) {
    request(from, caf::infinite, std::move(query))
        .then(
            [this, id](Response& response) {
              const auto list = attached_list(*this);
              if (!list && lacks_rows(response))
                core_.watches().on_failure(id, {m::errc::corrupt, "the response lacks its rows"},
                                           now());
              else
                core_.watches().on_response(id, to_watch_response(response, list), now());
              carry_out();
            },
            [this, id](const caf::error& why) {
              on_watch_failure(id, from_caf(why));
              carry_out();
            });
  }

  void on_watch_failure(watch_id id, m::failure why) {
    if (why.reason == m::error_reason::servers_not_upgraded &&
        logged_refusals_.insert(why.detail).second)
      log::warn("agent: a proxy's configuration is incomplete: {}", why.detail);
    core_.watches().on_failure(id, std::move(why), now());
  }

  proxy_configs_settings settings_;
  proxy_config_core core_;
  std::minstd_rand jitter_;
  access_control::subscription access_changes_;
  std::unordered_map<query_id, open_query> open_;
  std::unordered_map<std::uint64_t, query_id> by_ticket_;
  query_id last_id_ = 0;
  std::set<std::string> logged_refusals_;
  held_conditions conditions_;
  time_point conditions_due_;
  bool is_run_queued_ = false;
  timer tick_{*this, [this] { on_tick(); }};
  counter_metric& builds_ = node_.metrics->counter(
      {"proxy_config.builds"}, "Proxy configurations that this agent has computed.");
  gauge_metric& proxies_ = node_.metrics->gauge(
      {"proxy_config.proxies"}, "Proxies whose configuration this agent is watching.");
  gauge_metric& watches_ = node_.metrics->gauge({"proxy_config.watches"},
                                                "Watches shared by the proxies of this agent.");
};

}  // namespace

proxy_configs_actor start(const node_context& node, proxy_configs_settings settings) {
  return node.own(node.system->spawn<proxy_configs>(node, std::move(settings)));
}

}  // namespace troupe::actors::proxy_config
