#include "actors/problems/monitor_actor.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/actor_registry.hpp>
#include <fmt/format.h>

#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/problems/agent_reports.hpp"
#include "actors/problems/announcer.hpp"
#include "actors/problems/cluster_rules.hpp"
#include "actors/problems/condition_kinds.hpp"
#include "actors/problems/list_actor.hpp"
#include "actors/problems/list_request.hpp"
#include "actors/problems/problem_list.hpp"
#include "actors/problems/replacement_reader.hpp"
#include "actors/problems/restore_reader.hpp"
#include "actors/rpc/knowledge.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/condition_kinds.hpp"
#include "messages/failure_text.hpp"

namespace troupe::actors::problems {

namespace {

constexpr auto tick_interval = 1s;
constexpr auto tick_tolerance = 100ms;  // a tick that ran late must not cost its polls the next one
constexpr auto poll_interval = 2s;
constexpr auto clock_skew_max = 1min;
constexpr auto slow_poll_interval = 3s;
constexpr auto roots_delay_max = 10s;
constexpr auto interval_per_edge = 20ms;          // bounds the share of a core in a large mesh
constexpr auto interval_per_agent_problem = 5ms;  // likewise: each response to a server has all

class monitor_state : public actor_state<problem_monitor_actor> {
 public:
  static constexpr const char* name = "problem_monitor";

  using actor_state::actor_state;

  problem_monitor_actor::behavior_type start(monitor_settings settings) {
    settings_ = std::move(settings);
    if (is_server()) {
      list_ = spawn_problem_list(node_, settings_);
      self_->link_to(list_);
      merge_marks(*settings_.marks->load());
    }
    on_tick();
    self_->every(tick_interval, [this] { on_tick(); });
    return {
        // From the HTTP API.
        [this](const m::LocalProblemsQuery& local) {
          return fetch_list(*self_, settings_, local.query(), agent_view());
        },
        // From the routers.
        [this](m::ProblemsQuery& query) {
          publish();
          return self_->delegate(list_, std::move(query));
        },
        [this](const m::AgentProblemReport& report) { return on_report(report); },
    };
  }

 private:
  bool is_server() const { return node_.leads != nullptr; }
  moment now() const { return {self_->now(), unix_time(node_.unix_now_ns())}; }

  void on_tick() {
    if (node_.state != nullptr)
      restore_notice_ = node_.conditions->hold(
          restore_conditions(*node_.state, node_.leads->history(), node_.datacenter, now().wall));
    read_conditions();
    send_report();
    if (!is_server() && unreported_since_)
      poll_members();
    if (!is_server())
      return;
    follow_leadership();
    publish_consul_verdicts();
    poll_cluster();
    poll_datacenters();
    publish();
    self_->send(list_, caf::update_atom::value);
  }

  // One request at a time for each source, so that a slow one delays no other. True: it is the
  // source's first.
  template <class Response, class Receiver, class Request, class Then>
  bool poll(const std::string& source, std::chrono::milliseconds interval, const Receiver& whom,
            Request request, Then then) {
    const auto [due, is_first] = due_.try_emplace(source);
    const auto began = now().steady;
    if (began < due->second)
      return false;
    due->second = steady_time::max();
    ask<Response>(*self_, caf::actor_cast<caf::actor>(whom), std::move(request),
                  [this, source, then,
                   next = began + interval - tick_tolerance](const m::result<Response>& found) {
                    due_[source] = next;
                    then(found);
                    has_news_ = true;
                  });
    return is_first;
  }

  void read_conditions() {
    own_.set("conditions", condition_problems(node_.conditions->current(), node_.name), now());
    lasting_ = own_.lasting(now().steady);
    auto certain = lasting_;
    std::erase_if(certain, [](const auto& each) { return each.kind() == "service_lost"; });
    log_changes(announced_, certain);
    gauges_.set(certain);
    announced_ = std::move(certain);
  }

  // The leader's clock was read while the request was in flight, however long that took.
  void compare_clocks(unix_time sent, unix_time leader) {
    const bool is_ahead = sent - leader > clock_skew_max;
    if (leader == 0s || (!is_ahead && leader - now().wall <= clock_skew_max))
      return node_.conditions->clear(condition_kinds::clock_skew);
    node_.conditions->raise(
        {.kind = condition_kinds::clock_skew,
         .title = fmt::format(
             "The clock of {{node}} is {} min {} the leader's",
             std::chrono::round<std::chrono::minutes>(std::chrono::abs(sent - leader)).count(),
             is_ahead ? "ahead of" : "behind")},
        until_cleared);
  }

  // Some send nothing until they are needed, so their own requests would fail too late.
  void hold_idle_features(const m::result<m::Problems>& response) {
    std::vector<condition> idle;
    if (!response && response.error().reason == m::error_reason::servers_not_upgraded) {
      for (const auto& each : settings_.server_features())
        idle.push_back({.kind = condition_kinds::task,
                        .subject = each,
                        .title = each + " has no effect on {node}",
                        .cause = "The servers run Consul",
                        .remedy = "needs_servers"});
    }
    idle_features_ = node_.conditions->hold(std::move(idle));
  }

  // A new server trusts the certificates of auto_encrypt only once a leader has given it the roots.
  void add_consul_callers(m::AgentProblemReport& report) {
    if (is_reported_)
      knows_roots_at_ = std::min(knows_roots_at_, now().steady + roots_delay_max);
    if (now().steady < knows_roots_at_)
      settings_.consul_callers->forget_rejections();
    settings_.consul_callers->add_to(report, steady_now());
  }

  void send_report() {
    const std::string source = "the agents";
    auto report = make_report(node_.name, lasting_);
    auto content = report.SerializeAsString();
    const auto interval = report_interval(node_.pool_members());
    if (!is_server() && content == reported_ && now().steady < reported_at_ + interval)
      return;
    if (is_server())
      *report.mutable_replaced() = marks_ahead(*settings_.marks->load(), leader_marks_);
    if (settings_.consul_callers)
      add_consul_callers(report);
    const auto then = [this, source, content,
                       sent = now().wall](const m::result<m::Problems>& all) {
      is_reported_ = all.has_value();
      if (all || is_conclusive(all.error())) {
        reported_ = content;
        reported_at_ = now().steady;
        unreported_since_.reset();
        hold_idle_features(all);
      } else if (!unreported_since_) {
        unreported_since_ = now().wall;
      }
      if (!all)
        return fail(source, m::text_of(all.error()));
      compare_clocks(sent, unix_time(all->now()));
      if (all->has_replaced())
        leader_marks_ = all->replaced();
      if (is_server() && leader_marks_.version() != settings_.marks->load()->version())
        merge_marks(leader_marks_);
      agents_.assign(all->problems().begin(), all->problems().end());
      std::erase_if(agents_, [&](const auto& each) { return each.node() == node_.name; });
      cluster_.set(source, agents_, now());
    };
    // A fault that all agents have must not flood the leader.
    const auto server_interval = std::max<std::chrono::milliseconds>(
        tick_interval, std::ssize(agents_) * interval_per_agent_problem);
    poll<m::Problems>(source, is_server() ? server_interval : interval / 10, node_.router,
                      as_this_node(std::move(report)), then);
  }

  void merge_marks(const m::ReplacementMarks& marks) {
    if (marks.marks().empty())
      return;
    m::Problems message;
    *message.mutable_replaced() = marks;
    self_->send(list_, std::move(message));
  }

  caf::result<m::Problems> on_report(const m::AgentProblemReport& report) {
    follow_leadership();
    if (!reports_) {
      const auto leader = node_.leads->leader();
      return to_caf({m::errc::not_leader, leader ? *leader : ""});
    }
    reports_->receive(report, now().steady);
    m::Problems all;
    all.set_now(node_.unix_now_ns());
    if (own_work(report.context(), node_.datacenter)) {
      for (auto& each : reports_->all())
        *all.add_problems() = std::move(each);
      reports_->consul.receive(report);
      merge_marks(report.replaced());
      if (const auto own = settings_.marks->load(); own->version() != report.replaced().version())
        *all.mutable_replaced() = *own;
    }
    return all;
  }

  void follow_leadership() {
    if (!node_.leads->leads())
      reports_.reset();
    else if (!reports_)
      reports_.emplace(agents_, now().steady);
  }

  void publish_consul_verdicts() {
    static const m::consul_verdicts none;
    const auto& current = reports_ ? reports_->consul.verdicts() : none;
    if (current == consul_verdicts_ || !settings_.on_consul_verdicts)
      return;
    consul_verdicts_ = current;
    settings_.on_consul_verdicts(current);
  }

  void fail(const std::string& source, const std::string& why) {
    auto notice = unchecked(source, why);
    notice.add_caused_by(problem_id("unchecked", leader_sources));
    cluster_.fail(source, std::move(notice), now());
  }

  template <class Response, class Request, class Rule>
  void check(const std::string& source, std::chrono::milliseconds interval, Request request,
             Rule rule) {
    const auto then = [this, source, rule](const m::result<Response>& found) {
      if (found)
        cluster_.set(source, rule(*found), now());
      else
        fail(source, m::text_of(found.error()));
    };
    if (poll<Response>(source, interval, node_.router, as_this_node(std::move(request)), then))
      fail(source, "No response yet");
  }

  void poll_cluster() {
    check<m::DatacenterStatus>(
        "the servers", poll_interval, m::DatacenterStatusQuery{}, [this](const auto& status) {
          return server_problems(status, node_.name, settings_.expected_voters,
                                 departed_servers_.unreplaced(status, settings_.expected_voters),
                                 settings_.has_lost_voters && settings_.has_lost_voters());
        });
    check<m::RaftStatus>("the upgrade", poll_interval, m::RaftStatusQuery{},
                         feature_level_problems);
    check<m::AutopilotState>("autopilot", poll_interval, m::AutopilotStateQuery{},
                             autopilot_problems);
    check<m::ReplicationStatus>("replication", poll_interval, m::ReplicationStatusQuery{},
                                replication_problems);
    if (settings_.has_peering)
      check<m::PeeringList>(
          "peerings", slow_poll_interval, m::PeeringsQuery{},
          [this](const auto& list) { return peering_problems(list, now().wall); });
    m::CaRootsQuery roots;
    roots.mutable_options()->set_consistency(m::STALE);
    if (settings_.has_mesh)
      check<m::CaRoots>("the mesh CA", poll_interval, std::move(roots), [this](const auto& found) {
        // The first leader creates the CA.
        if (found.roots().empty() && !node_.leads->leader_known())
          return problem_set();
        return ca_problems(found, now().wall);
      });
    if (settings_.has_mesh)
      check<m::Traffic>("traffic", slow_poll_interval + traffic_edges_ * interval_per_edge,
                        m::TrafficQuery{}, [this](const auto& found) {
                          traffic_edges_ = found.edges_size();
                          return traffic_problems(found);
                        });
    poll_members();
  }

  void poll_members() {
    poll<m::Members>("servers", report_interval(0) / 4, node_.pool, pool_servers_query{},
                     [this](const auto& servers) {
                       if (servers)
                         on_servers(*servers);
                     });
    if (reports_)
      poll<m::Members>("members", report_interval(node_.pool_members()) / 4, node_.pool,
                       as_this_node<m::MembersQuery>(), [this](const auto& members) {
                         if (members && reports_)
                           reports_->review(*members, now().steady);
                         publish_consul_verdicts();
                       });
  }

  void on_servers(const m::Members& servers) {
    std::set<std::string> departed;
    knows_live_server_ = false;
    for (const auto& each : servers.members()) {
      if (each.status() == m::Member::ALIVE)
        knows_live_server_ = true;
      else
        departed.insert(each.name());
    }
    departed_servers_.set(departed);
  }

  void poll_datacenters() {
    if (!settings_.datacenters)
      return;
    const auto before = std::exchange(datacenters_, settings_.datacenters());
    std::erase(datacenters_, node_.datacenter);
    for (const auto& other : before) {
      if (std::ranges::count(datacenters_, other) == 0)
        cluster_.remove("datacenter " + other);
    }
    for (const auto& other : datacenters_) {
      const auto source = "datacenter " + other;
      auto probe = as_this_node<m::RaftStatusQuery>();
      probe.mutable_context()->set_datacenter(other);
      const auto then = [this, source, other](const m::result<m::RaftStatus>& status) {
        if (std::ranges::count(datacenters_, other) > 0)
          cluster_.set(source, datacenter_problems(other, status), now());
      };
      if (poll<m::RaftStatus>(source, slow_poll_interval, node_.router, std::move(probe), then))
        cluster_.fail(source, unchecked(source, "No response yet"), now());
    }
  }

  void publish() {
    if (!std::exchange(has_news_, false))
      return;
    m::Problems all;
    for (auto& each : cluster_.lasting(now().steady))
      *all.add_problems() = std::move(each);
    all.mutable_problems()->Add(lasting_.begin(), lasting_.end());
    self_->send(list_, std::move(all));
  }

  own_view agent_view() const {
    const auto cut_off_since = unreported_since_.value_or(now().wall);
    const auto grace = find_kind("no_leader")->grace;
    return {.problems = announced_,
            .cut_off_since = cut_off_since,
            .is_reported = is_reported_,
            .is_in_grace = now().steady - started_ < grace ||
                           (is_server() && now().wall - cut_off_since < grace - request_timeout),
            .knows_live_server = knows_live_server_};
  }

  monitor_settings settings_;
  problem_list_actor list_;                 // of a server
  std::map<std::string, steady_time> due_;  // by source; max(): a request is under way
  m::ReplacementMarks leader_marks_;
  problem_sources own_;
  problem_sources cluster_;
  held_conditions idle_features_;
  held_conditions restore_notice_;
  bool has_news_ = true;
  problem_set lasting_;    // of own_
  problem_set announced_;  // the same, without those that the servers must confirm
  problem_gauges gauges_{own_conditions, "dns"};
  steady_time started_ = now().steady;
  steady_time knows_roots_at_ = steady_time::max();
  bool is_reported_ = false;
  bool knows_live_server_ = true;
  int traffic_edges_ = 0;
  std::string reported_;
  steady_time reported_at_;
  std::optional<unix_time> unreported_since_;
  problem_set agents_;                    // as the leader last listed them
  std::optional<agent_reports> reports_;  // while this server leads
  m::consul_verdicts consul_verdicts_;    // as last published
  std::vector<std::string> datacenters_;
  departed_servers departed_servers_;
};

}  // namespace

problem_monitor_actor start(const node_context& node, monitor_settings settings) {
  if (node.leads != nullptr)  // a server's has the reports of all agents
    return node.serve<answerer::problem_monitor>(
        spawn_state<monitor_state>(node, std::move(settings)));
  return node.serve<answerer::problem_monitor>(
      spawn_light_state<monitor_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::problems
