#include "actors/external_check/coordinator_actor.hpp"

#include <set>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/cluster_view/reaped_instance.hpp"
#include "actors/cluster_view/state_changes.hpp"
#include "actors/external_check/condition_kinds.hpp"
#include "actors/external_check/coordinator_core.hpp"
#include "actors/external_check/requests.hpp"
#include "actors/rpc/leader_proposal.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/command.pb.h"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/lmdb/checked_read.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::external {

namespace {

constexpr std::chrono::milliseconds coordination_interval{200};
constexpr std::chrono::seconds write_retry_pause{1};

// A node with an agent is not external, whatever its metadata says.
node_checks external_checks_of(const storage::transaction& txn, const std::string& node) {
  const auto row = txn.get<storage::node_table>(node);
  const bool is_marked = row && marks_external_node(row->meta());
  if (txn.contains<storage::check_table>(storage::check_table::key(node, m::serf_health_id)))
    return {};
  auto checks = storage::checks_of_node(txn, node);
  std::erase_if(checks, [](const auto& check) { return !expects_runner(check); });
  return {std::move(checks), is_marked};
}

// node:write already allows removing any check of the node, or adding a critical one.
checker_rights rights_of_checker(const caller_ptr& who, bool is_unrestricted) {
  return {is_unrestricted ? "all" : who->rights, [who](const m::HealthCheck& row) {
            return !who || (who->may.allow(resource::node, row.node(), access::write) &&
                            (row.service_id().empty() ||
                             who->may.allow(resource::service, row.service_name(), access::read)));
          }};
}

class coordinator_state : public actor_state<check_coordinator_actor> {
 public:
  static constexpr const char* name = "check_coordinator";

  using actor_state::actor_state;

  check_coordinator_actor::behavior_type start() {
    self_->on_leadership([this] { restart(); });
    self_->every_while_leading(coordination_interval, [this] { on_tick(); });
    self_->send(node_.state_machine, subscription_to({node_topics_}));
    publish({});
    return {
        [this](const m::CheckerReport& report) { return on_report(report); },
        [this](const m::ExternalChecksQuery&) { return on_query(); },
        [this](const m::ChangeSet& change) { on_change(change); },
    };
  }

 private:
  caf::result<m::CheckerOrders> on_report(const m::CheckerReport& report) {
    if (!core_)
      return to_caf({m::errc::no_leader, "No cluster leader"});
    const auto who =
        node_.access ? node_.access->find(report.context()) : m::result<caller_ptr>(nullptr);
    if (!who)
      return to_caf(who.error());
    return core_->on_report(report, rights_of_checker(*who, !*who || report.context().this_node()),
                            now());
  }

  caf::result<m::ExternalChecksStatus> on_query() {
    if (!core_ || reads_all_)
      return to_caf({m::errc::no_leader, "No cluster leader"});
    return core_->status();
  }

  void on_change(const m::ChangeSet& change) {
    if (change.everything())
      return restart();
    for (const auto& topic : change.topics()) {
      if (core_ && topic.starts_with(node_topics_))
        changed_nodes_.insert(topic.substr(node_topics_.size()));
    }
  }

  void on_tick() {
    if (!core_)
      return;
    for (const auto& checker : core_->tick(now()))
      log::warn("external checks: agent {} has stopped reporting; reassigning its checks", checker);
    update_catalog();
    report_unmarked(core_->unmarked_checks());
    if (core_->is_assigning())
      publish(core_->status());
  }

  void restart() {
    core_.reset();
    changed_nodes_.clear();
    reads_all_ = true;
    report_unmarked({});
    publish({});
    failures_.on_success();
    if (self_->leads())
      core_.emplace(now());
    on_tick();
  }

  m::result<void> read_catalog(coordinator_core& core) {
    auto read = storage::checked_read(*node_.state, [&](const auto& txn) {
      for (auto rows = txn.template scan<storage::node_table>(); reads_all_ && rows.next();)
        changed_nodes_.emplace(rows.key());
      std::map<std::string, node_checks> found;
      for (const auto& node : changed_nodes_)
        found[node] = external_checks_of(txn, node);
      return found;
    });
    if (!read)
      return read.error();
    for (auto& [node, checks] : *read)
      core.set_node(node, std::move(checks), now());
    changed_nodes_.clear();
    reads_all_ = false;
    return {};
  }

  void update_catalog() {
    if (!core_ || is_writing_ || now() < retry_at_)
      return;
    if (auto read = read_catalog(*core_); !read)
      return retry_later(read.error().detail);
    write(core_->pending_writes(now()));
  }

  void write(m::Txn writes) {
    if (writes.ops().empty())
      return;
    auto proposal = leader_proposal(self_->term());
    *proposal.mutable_command()->mutable_txn() = writes;
    // The response may overtake the change set.
    for (const auto& operation : writes.ops()) {
      if (operation.has_check())
        changed_nodes_.insert(storage::node_table::key(operation.check().check().node()));
    }
    is_writing_ = true;
    self_->request(node_.raft_peer, caf::infinite, std::move(proposal))
        .then(
            [this, writes = std::move(writes),
             term = self_->term()](const m::CommandResult& outcome) {
              is_writing_ = false;
              if (self_->leads() && term == self_->term())
                on_written(writes, outcome);
            },
            [this](const caf::error& why) {
              is_writing_ = false;
              retry_later(text_of(why));
            });
  }

  // What has conflicted with a registration waits for the next batch.
  void on_written(const m::Txn& writes, const m::CommandResult& outcome) {
    if (!outcome.txn().errors().empty())
      return write(without_failed(writes, outcome.txn().errors()));
    if (!outcome.done())
      return retry_later(outcome.error());
    failures_.on_success();
    for (const auto& operation : writes.ops()) {
      if (!operation.has_service())
        continue;
      const auto& instance = operation.service().service();
      log::info("external checks: deregistering critical service {} of node {}", instance.id(),
                operation.service().node());
      auto lost = reaped_instance(instance.service(), instance.id());
      lost.subject = instance.service();
      lost.remedy = "external_service";
      node_.conditions->raise(std::move(lost), lost_service_lifetime);
    }
    update_catalog();
  }

  void retry_later(const std::string& why) {
    log::warn("external checks: failed to update the catalog, will retry: {}", why);
    if (self_->leads())
      failures_.on_failure("Storing the results of external checks", {m::errc::failed, why},
                           write_retry_pause);
    retry_at_ = now() + write_retry_pause;
  }

  // Their statuses stay, since another program may write them. Only the log names the nodes,
  // because ACLs may hide those from a reader of the problem.
  void report_unmarked(const std::map<std::string, int>& checks) {
    if (checks == unmarked_)
      return;
    for (const auto& [node, count] : checks) {
      if (!unmarked_.contains(node))
        log::warn(
            "external checks: no agent runs the checks of node {}, which lacks the metadata "
            "external-node: checks={}",
            node, count);
    }
    unmarked_ = checks;
    std::vector<condition> held;
    if (!checks.empty())
      held.push_back({.kind = condition_kinds::external_checker,
                      .subject = "unmarked",
                      .title = "No agent runs some checks that have a definition",
                      .cause = "Their nodes have neither an agent nor the metadata external-node",
                      .remedy = "external_node"});
    unmarked_condition_ = node_.conditions->hold(std::move(held));
  }

  void publish(const m::ExternalChecksStatus& status) {
    if (std::exchange(unassigned_, status.unassigned()) == 0 && unassigned_ > 0)
      log::warn(
          "external checks: no agent can run some checks; their output or this log names the "
          "cause: "
          "checks={}",
          unassigned_);
    auto& all = *node_.metrics;
    all.gauge({"external_checks.checkers", {}}, "Agents that run external checks; 0 on followers.")
        .set(status.checkers_size());
    all.gauge({"external_checks.running", {}},
              "External checks with a current result; 0 on followers.")
        .set(status.running());
    all.gauge({"external_checks.unassigned", {}},
              "External checks that no agent can run; 0 on followers.")
        .set(status.unassigned());
  }

  const std::string node_topics_ = storage::topics::node({});
  std::optional<coordinator_core> core_;  // while it leads
  std::set<std::string> changed_nodes_;
  bool reads_all_ = true;
  bool is_writing_ = false;

  std::map<std::string, int> unmarked_;
  held_conditions unmarked_condition_;
  int unassigned_ = 0;
  time_point retry_at_;
  failure_streak failures_{*node_.conditions};
};

}  // namespace

check_coordinator_actor start_coordinator(const node_context& node) {
  return node.serve<answerer::check_coordinator>(spawn_state<coordinator_state>(node));
}

}  // namespace troupe::actors::external
