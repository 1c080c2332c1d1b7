#include "actors/agent/self/agent_self_actor.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/filter_deadline.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolated_request.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/host_facts.hpp"
#include "actors/telemetry/host_gauges.hpp"
#include "actors/telemetry/metrics_intervals.hpp"
#include "actors/telemetry/process_gauges.hpp"
#include "actors/telemetry/process_report.hpp"
#include "actors/telemetry/state_gauges.hpp"
#include "messages/cluster/cluster_id.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/filter/expression.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_writer.hpp"
#include "storage/lmdb/environment.hpp"
#include "storage/state_size.hpp"

namespace troupe::actors {

namespace {

// Raft and the registry live on this node; one that takes longer than this is stuck.
constexpr std::chrono::seconds counters_timeout{5};

std::string yes_or_no(bool value) {
  return value ? "true" : "false";
}

void add_raft_counters(const m::RaftStatus& raft, m::AgentSelf& self) {
  auto& consul = *(*self.mutable_stats())["consul"].mutable_values();
  consul["leader"] = yes_or_no(raft.is_leader());
  consul["leader_addr"] = raft.leader_address();
  auto& values = *(*self.mutable_stats())["raft"].mutable_values();
  values["state"] = raft.role();
  values["term"] = std::to_string(raft.term());
  values["commit_index"] = std::to_string(raft.commit_index());
  values["applied_index"] = std::to_string(raft.applied_index());
  values["last_log_index"] = std::to_string(raft.last_log_index());
  values["last_log_term"] = std::to_string(raft.last_log_term());
  values["last_snapshot_index"] = std::to_string(raft.snapshot_index());
  values["last_snapshot_term"] = std::to_string(raft.snapshot_term());
  values["last_contact"] = raft.is_leader() ? "0" : std::to_string(raft.last_contact_ms()) + "ms";
  values["num_peers"] = std::to_string(std::max(0, raft.configuration().servers_size() - 1));
  values["cluster_id"] = m::cluster_id_text(raft.cluster_id());
  values["latest_configuration_index"] = std::to_string(raft.configuration_index());
}

void add_registry_stats(const m::Stats& stats, m::AgentSelf& self) {
  (*self.mutable_stats())["agent"].MergeFrom(stats);
}

void add_own_coordinate(const m::CoordinateEntry& own, m::AgentSelf& self) {
  if (own.has_coord())
    *self.mutable_coord() = own.coord();
}

auto pool_stats_as(const char* section) {
  return [section](const m::PoolStats& stats, m::AgentSelf& self) {
    *(*self.mutable_stats())[section].mutable_values() = stats.values();
  };
}

// An actor of its own: what the pool tells is no question about this node.
struct member_counter : actor_state<caf::actor> {
  static constexpr const char* name = "member_counter";
  using actor_state::actor_state;

  caf::behavior start(const std::shared_ptr<member_gauges>& gauges) {
    self_->send(node_.pool, m::SubscribeToMembers{});
    return {[gauges](const m::MemberEvent& event) { gauges->take(event); }};
  }
};

class agent_self_state : public actor_state<agent_self_actor> {
 public:
  static constexpr const char* name = "agent_self";

  using actor_state::actor_state;

  agent_self_actor::behavior_type start(agent_self_settings settings) {
    settings_ = std::move(settings);
    start_metrics();
    return {
        // From the gateway.
        isolated(self_, this, &agent_self_state::on_self),
        isolated(self_, this, &agent_self_state::on_members),
        isolated(self_, this, &agent_self_state::on_metrics),
        isolated(self_, this, &agent_self_state::on_host),
    };
  }

 private:
  caf::result<m::AgentSelf> on_self(const m::AgentSelfQuery& query) {
    if (auto allowed = authorize(node_.access, query.context(), resource::agent,
                                 settings_.facts.member().name(), access::read);
        !allowed)
      return to_caf(allowed.error());
    const auto reloaded = settings_.reloaded->load();
    const auto all = std::make_shared<self_report>(self_report{
        reloaded ? *reloaded : settings_.facts, self_->make_response_promise<m::AgentSelf>()});
    gather<m::Stats>(all, settings_.registry, as_this_node<m::AgentSelfQuery>(),
                     add_registry_stats);
    gather<m::RaftStatus>(all, node_.raft_peer, as_this_node<m::RaftStatusQuery>(),
                          add_raft_counters);
    gather<m::CoordinateEntry>(all, node_.pool, m::OwnCoordinateQuery{}, add_own_coordinate);
    gather<m::PoolStats>(all, node_.pool, m::PoolStatsQuery{}, pool_stats_as("serf_lan"));
    gather<m::PoolStats>(all, settings_.wan, m::PoolStatsQuery{}, pool_stats_as("serf_wan"));
    return all->promise;
  }

  struct self_report {
    m::AgentSelf answer;
    caf::typed_response_promise<m::AgentSelf> promise;
    int missing = 0;
    bool has_failed = false;
  };

  template <class Part, class Source, class Request, class Add>
  void gather(const std::shared_ptr<self_report>& all, const Source& source, Request request,
              Add add) {
    if (!source)
      return;
    ++all->missing;
    self_->request(source, counters_timeout, std::move(request))
        .then(
            [all, add](const Part& part) {
              add(part, all->answer);
              if (--all->missing == 0)
                all->promise.deliver(std::move(all->answer));
            },
            [all](caf::error& why) {
              if (!std::exchange(all->has_failed, true))
                all->promise.deliver(std::move(why));
            });
  }

  caf::result<m::MembersJson> on_members(const m::MembersQuery& query) {
    const auto found =
        node_.access ? node_.access->find(query.context()) : m::result<caller_ptr>(nullptr);
    if (!found)
      return to_caf(found.error());
    auto filter = m::filter::expression::compile(query.filter(), *m::Member::descriptor());
    if (!filter)
      return to_caf(filter.error());
    auto promise = self_->make_response_promise<m::MembersJson>();
    const auto until =
        filter_deadline::clock::now() + patience_passed_on(patience_of(query, node_.hold_timeout));
    // Thousands of messages with maps would cost more than their JSON, so one exists at a time.
    auto show = [who = *found, filter = std::move(*filter), until, wan = query.wan(),
                 pretty = query.pretty(), promise](const member_walk& all) mutable {
      const filter_deadline deadline(until);
      m::MembersJson answer;
      const auto select = [&] {
        m::json_writer out(*answer.mutable_json(), pretty);
        out.begin_array();
        all.for_each([&](m::Member& each) {
          if (who && !who->may.allow(resource::node, each.name(), access::read))
            return answer.set_filtered(is_named(*who));
          if (!filter.matches(each))
            return;
          if (wan)  // the API lists exactly Consul's tags
            each.mutable_tags()->erase(m::feature_level_tag);
          out.message(each);
        });
        out.end_array();
      };
      if (!completes(fault_area::read, "MembersQuery", select)) {
        promise.deliver(to_caf(internal_error()));
        return;
      }
      if (deadline.has_stopped())
        promise.deliver(to_caf(filter_timed_out()));
      else
        promise.deliver(std::move(answer));
    };
    const auto& pool = query.wan() ? settings_.wan : node_.pool;
    if (!pool) {
      show({[](const member_walk::visitor&) {}});
    } else {
      self_->request(pool, counters_timeout, member_walk_query{})
          .then(show, [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
    }
    return promise;
  }

  // -- metrics and host ------------------------------------------------------------------

  void start_metrics() {
    process_.emplace(*node_.metrics);
    process_->update(node_.seen->age());
    if (!settings_.host_metrics_of.empty())
      host_.emplace(*node_.metrics, settings_.host_metrics_of).update();
    intervals_.emplace(*node_.metrics, node_.unix_now_ns);
    if (node_.state != nullptr) {
      const auto& datacenter = settings_.facts.config().datacenter();
      state_.emplace(*node_.metrics, datacenter);
      self_->link_to(spawn_state<member_counter>(
          node_, std::make_shared<member_gauges>(*node_.metrics, datacenter)));
      count_state([] {});
    }
    tick_at_interval_end();
  }

  caf::result<m::AgentMetrics> on_metrics(const m::AgentMetricsQuery& query) {
    if (auto allowed = authorize(node_.access, query.context(), resource::agent,
                                 settings_.facts.member().name(), access::read);
        !allowed)
      return to_caf(allowed.error());
    if (query.prometheus() && !settings_.prometheus) {
      m::AgentMetrics answer;
      answer.set_prometheus_is_off(true);
      return answer;
    }
    if (query.as_json()) {
      m::AgentMetrics answer;
      answer.set_json(last_interval_json());
      return answer;
    }
    if (!query.prometheus())
      return to_report(node_.metrics->last_interval(), *settings_.naming->load());
    auto promise = self_->make_response_promise<m::AgentMetrics>();
    count_state([this, promise]() mutable {
      if (!completes(fault_area::read, "AgentMetricsQuery",
                     [&] { promise.deliver(present_values()); }))
        promise.deliver(to_caf(internal_error()));
    });
    return promise;
  }

  // Until the first interval has ended, the report is of the open one.
  const std::string& last_interval_json() {
    const auto naming = settings_.naming->load();
    if (json_naming_ != naming)
      json_ = m::to_json(to_report(node_.metrics->last_interval(), *naming));
    json_naming_ = has_ended_interval_ ? naming : nullptr;
    return json_;
  }

  m::AgentMetrics present_values() {
    process_->update(node_.seen->age());
    m::AgentMetrics answer;
    answer.set_prometheus(to_prometheus(node_.metrics->totals(), *settings_.naming->load()) +
                          to_prometheus(read_process_facts(node_.unix_now_ns())));
    return answer;
  }

  // Nodes and services are counted only where the catalog has changed since.
  void count_state(std::function<void()> then) {
    if (!state_)
      return then();
    const auto size = storage::size_of(*node_.state);
    if (!size)
      return then();
    state_->set_keys(size->kv_entries);
    state_->set_config_entries(size->config_entries);
    if (size->catalog_index == counted_at_)
      return look_at_authority(std::move(then));
    auto query = as_this_node<m::UsageQuery>();
    query.mutable_options()->set_consistency(m::STALE);
    self_->request(settings_.catalog, counters_timeout, std::move(query))
        .then(
            [this, counted_at = size->catalog_index, then](const m::Usage& usage) {
              counted_at_ = counted_at;
              for (const auto& [datacenter, own] : usage.usage())
                state_->set(own);
              look_at_authority(then);
            },
            [then](const caf::error&) { then(); });
  }

  void look_at_authority(std::function<void()> then) {
    auto query = as_this_node<m::CaRootsQuery>();
    query.mutable_options()->set_consistency(m::STALE);
    self_->request(settings_.state_reader, counters_timeout, std::move(query))
        .then(
            [this, then](const m::CaRoots& roots) {
              state_->set(roots, node_.unix_now_ns());
              then();
            },
            [then](const caf::error&) { then(); });
  }

  void on_metrics_tick() {
    if (intervals_->is_over())
      count_state([this] { end_interval(); });
    else
      tick_at_interval_end();
  }

  void end_interval() {
    process_->update(node_.seen->age());
    if (host_)
      host_->update();
    look_at_certificate();
    intervals_->end();
    has_ended_interval_ = true;
    json_naming_ = nullptr;
    if (!settings_.sinks.empty()) {
      const auto interval = node_.metrics->last_interval();
      for (const auto& sink : settings_.sinks)
        sink(interval);
    }
    tick_at_interval_end();
  }

  void look_at_certificate() const {
    const auto ends = settings_.certificate_ends ? settings_.certificate_ends() : std::nullopt;
    if (!ends)
      return;
    const auto now =
        std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(node_.unix_now_ns()));
    node_.metrics
        ->gauge({"agent.tls.cert.expiry"}, "Seconds until this agent's TLS certificate expires.")
        .set(static_cast<double>(*ends - now.count()));
  }

  caf::result<m::AgentHost> on_host(const m::AgentHostQuery& query) {
    if (auto allowed =
            authorize(node_.access, query.context(), resource::operator_, {}, access::read);
        !allowed)
      return to_caf(allowed.error());
    return read_host_facts(node_.unix_now_ns());
  }

  void tick_at_interval_end() {
    self_->after(intervals_->until_end(), [this] { on_metrics_tick(); });
  }

  agent_self_settings settings_;
  std::optional<process_gauges> process_;
  std::optional<host_gauges> host_;
  std::optional<state_gauges> state_;  // of a server
  std::uint64_t counted_at_ = 0;       // the catalog's index
  std::optional<metrics_intervals> intervals_;
  bool has_ended_interval_ = false;
  std::string json_;
  std::shared_ptr<const metrics_naming> json_naming_;  // null: json_ is outdated
};

}  // namespace

agent_self_actor start_agent_self(const node_context& node, agent_self_settings settings) {
  return node.own(spawn_state<agent_self_state>(node, std::move(settings)));
}

}  // namespace troupe::actors
