#include "actors/external_check/coordinator_core.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <unordered_set>
#include <utility>

#include "actors/rpc/results/canonical_bytes.hpp"
#include "actors/rpc/results/digest.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/checks.hpp"
#include "messages/limits/external_checks.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::actors::external {

using std::chrono::nanoseconds;

namespace {

// A new leader hears from all checkers first, or the earliest would get every check.
constexpr std::chrono::seconds roll_call{3};
// A name may resolve to another network by then.
constexpr std::chrono::seconds unrun_retry_pause{10};

// In the order in which a checker is tested.
constexpr std::array obstacles{
    "no agent with external_checks.allowed_cidrs is reporting to the leader",
    "its target is outside the external_checks.allowed_cidrs of all agents",
    "no checker's agent token has node:write on its node and service:read on its service",
    "all checkers that may run it are full"};

constexpr const char* unmarked_cause =
    "its node has lost the metadata external-node; register with NodeMeta or SkipNodeUpdate";

// A collision would give one check the results of another, so the hash is cryptographic.
std::uint64_t short_digest(std::string_view bytes) {
  std::uint64_t number = 0;
  std::memcpy(&number, sha256_digest_of(bytes).data(), sizeof number);
  return number;
}

std::uint64_t check_key(const m::HealthCheck& row) {
  m::HealthCheck identity;
  identity.set_node(row.node());
  identity.set_check_id(row.check_id());
  identity.set_service_id(row.service_id());
  identity.set_service_name(row.service_name());
  *identity.mutable_definition() = row.definition();
  return short_digest(canonical_bytes(identity));
}

// Rendezvous hashing: a checker's failure moves no other checker's checks.
std::uint64_t affinity(std::uint64_t key, std::uint64_t seed) {
  constexpr std::uint64_t odd = 0x9e3779b97f4a7c15;
  const auto mixed = (key ^ seed) * odd;
  return (mixed ^ (mixed >> 32U)) * odd;
}

}  // namespace

coordinator_core::coordinator_core(time_point now) : assigns_from_(now + roll_call) {}

void coordinator_core::set_node(const std::string& node, node_checks found, time_point now) {
  unmarked_checks_.erase(node);
  auto& keys = keys_[node];
  auto obsolete = std::exchange(keys, {});
  for (auto& row : found.rows) {
    const auto known = obsolete.find(row.check_id());
    auto* before = known == obsolete.end() ? nullptr : &checks_.at(known->second);
    if (!found.is_marked && row.type() != external_check_type) {
      if (plan_external_check(row))
        ++unmarked_checks_[node];
      continue;
    }
    const bool is_untouched = before != nullptr &&
                              before->row.modify_index() == row.modify_index() &&
                              before->is_marked == found.is_marked;
    const auto key = is_untouched ? known->second : check_key(row) + (found.is_marked ? 0 : 1);
    if (before != nullptr && known->second == key) {
      before->row = std::move(row);
      keys.insert(obsolete.extract(known));
    } else if (!checks_.contains(key)) {
      keys.emplace(row.check_id(), key);
      auto plan = found.is_marked ? plan_external_check(row)
                                  : m::failure{m::errc::conflict, unmarked_cause};
      auto& added =
          checks_.emplace(key, check{std::move(row), std::move(plan), now, found.is_marked})
              .first->second;
      assign(key, added, now);
    }
  }
  for (const auto& [id, key] : obsolete) {
    if (auto* owner = checks_.extract(key).mapped().owner)
      --owner->assigned;
  }
  if (keys.empty())
    keys_.erase(node);
  if (is_full_ && !obsolete.empty())
    assigns_from_ = std::min(assigns_from_, now + roll_call);
}

m::CheckerOrders coordinator_core::on_report(const m::CheckerReport& report, checker_rights rights,
                                             time_point now) {
  m::allowed_networks networks;
  if (!std::ranges::all_of(report.allowed_cidrs(), [&](auto& cidr) { return networks.add(cidr); }))
    return {};
  const auto [found, is_new] = checkers_.try_emplace(report.checker());
  auto& sender = found->second;
  if (!is_new && report.sequence() < sender.sequence)
    return {};
  const bool has_changed = is_new || networks.cidrs() != sender.networks.cidrs() ||
                           rights.digest.empty() || rights.digest != sender.rights.digest;
  sender = {short_digest(report.checker()),
            report.sequence(),
            now,
            std::move(networks),
            std::move(rights),
            sender.assigned};
  if (!is_assigning_)
    return {};
  if (has_changed)
    assign_all(now);
  for (const auto& result : report.results()) {
    const auto one = checks_.find(result.key());
    if (one != checks_.end() && one->second.owner == &sender)
      take_result(result, one->second, now);
  }
  return orders_for(sender, report, now);
}

void coordinator_core::take_result(const m::ExternalResult& result, check& one, time_point now) {
  if (result.not_run()) {
    one.unable.insert(one.owner->seed);
    one.failure = result.output();
    one.retry_at = now + unrun_retry_pause;
    return assign(result.key(), one, now);
  }
  one.result = result;
  one.failure.clear();
  auto& since = one.critical_since;
  since = result.status() == "critical" ? std::optional(since.value_or(now)) : std::nullopt;
}

m::CheckerOrders coordinator_core::orders_for(const checker& sender, const m::CheckerReport& report,
                                              time_point now) {
  m::CheckerOrders orders;
  std::unordered_set<std::uint64_t> running(report.running().begin(), report.running().end());
  std::size_t bytes = 0;
  for (auto& [key, one] : checks_) {
    if (one.owner != &sender)
      continue;
    if (running.erase(key) != 0) {
      if (!one.result)
        orders.add_report(key);
      continue;
    }
    if (std::exchange(one.result, std::nullopt))  // the checker has restarted
      one.unchecked_since = now;
    if (bytes < m::limits::external_batch_bytes)
      bytes += ((*orders.mutable_start())[key] = one.plan->definition).ByteSizeLong();
  }
  orders.mutable_stop()->Add(running.begin(), running.end());
  return orders;
}

std::vector<std::string> coordinator_core::tick(time_point now) {
  std::vector<std::string> names;
  std::map<std::string, checker> failed;  // checks point to them until they are reassigned
  for (auto each = checkers_.begin(); each != checkers_.end();) {
    const auto at = each++;
    if (now - at->second.heard < m::limits::external_checker_timeout)
      continue;
    names.push_back(at->first);
    failed.insert(checkers_.extract(at));
  }
  const bool is_due = now >= assigns_from_;
  if (is_due) {
    is_assigning_ = true;
    assigns_from_ = time_point::max();
  }
  if (is_due || !failed.empty())
    assign_all(now);
  for (auto& [key, one] : checks_) {
    if (one.owner != nullptr || now < one.retry_at)
      continue;
    one.retry_at = time_point::max();
    one.unable.clear();
    assign(key, one, now);
  }
  return names;
}

void coordinator_core::assign_all(time_point now) {
  is_full_ = false;
  for (auto& [key, one] : checks_)
    assign(key, one, now);
}

void coordinator_core::assign(std::uint64_t key, check& one, time_point now) {
  if (!is_assigning_ || !one.plan)
    return;
  if (one.owner != nullptr)
    --one.owner->assigned;
  const auto address = m::parse_ip(one.plan->host);
  checker* best = nullptr;
  std::size_t obstacle = 0;
  for (auto& [name, each] : checkers_) {
    if (one.unable.contains(each.seed) ||
        (!address.empty() && !each.networks.allows_bytes(address)))
      obstacle = std::max<std::size_t>(obstacle, 1);
    else if (!each.rights.may_run(one.row))
      obstacle = std::max<std::size_t>(obstacle, 2);
    else if (each.assigned >= m::limits::external_checks_per_agent_max)
      obstacle = 3;
    else if (best == nullptr || affinity(key, each.seed) > affinity(key, best->seed))
      best = &each;
  }
  one.obstacle = obstacles.at(obstacle);
  if (best != nullptr) {
    ++best->assigned;
  } else if (obstacle == 3) {
    is_full_ = true;
    m::limit_reached<"external_checks_per_agent_max">();
  }
  if (std::exchange(one.owner, best) == best)
    return;
  one.critical_since.reset();
  if (std::exchange(one.result, std::nullopt))
    one.unchecked_since = now;
}

// Unset: its last status still stands.
std::optional<m::ExternalResult> coordinator_core::unchecked_result(const check& one,
                                                                    time_point now) {
  nanoseconds grace = m::limits::external_unchecked_max;
  if (one.owner != nullptr && one.failure.empty())
    grace += nanoseconds(one.plan->definition.interval() + one.plan->definition.timeout());
  if (one.plan && now - one.unchecked_since < grace)
    return std::nullopt;
  const char* cause = one.owner == nullptr ? one.obstacle : "its checker has reported no result";
  if (!one.failure.empty())
    cause = one.failure.c_str();
  m::ExternalResult made;
  // What consul-esm left behind must not take a node out of DNS.
  const bool is_leftover = one.row.check_id() == esm_ping_check && one.row.status() != "critical";
  made.set_status(is_leftover && !one.plan ? "warning" : "critical");
  made.set_output("No agent runs this check: " + (one.plan ? cause : one.plan.error().detail));
  return made;
}

// Only for what a checker has seen: an outage of the checkers deregisters nothing.
bool coordinator_core::is_to_be_reaped(const check& one, time_point now) {
  const nanoseconds after(one.row.definition().deregister_critical_service_after());
  return one.result && one.critical_since && after.count() > 0 && !one.row.service_id().empty() &&
         now - *one.critical_since >
             std::max<nanoseconds>(after, m::limits::deregister_critical_after_min);
}

m::Txn coordinator_core::pending_writes(time_point now) const {
  m::Txn writes;
  m::Txn removals;  // last, for they take other checks along
  std::size_t bytes = 0;
  for (const auto& [key, one] : checks_) {
    const auto unchecked = one.result ? std::nullopt : unchecked_result(one, now);
    const auto& wanted = one.result ? one.result : unchecked;
    const bool reaps = is_to_be_reaped(one, now);
    const auto& status = wanted ? wanted->status() : one.row.status();
    const auto& output = wanted ? wanted->output() : one.row.output();
    const char* type = one.is_marked ? external_check_type : "";
    if (!reaps && status == one.row.status() && output == one.row.output() &&
        one.row.type() == type)
      continue;
    bytes += one.row.ByteSizeLong() + output.size();
    if (bytes > m::limits::external_batch_bytes && !writes.ops().empty())
      break;
    auto& operation = *writes.add_ops()->mutable_check();
    operation.set_verb("cas");
    auto& row = *operation.mutable_check() = one.row;
    row.clear_service_tags();  // the catalog fills them in
    row.set_status(status);
    row.set_output(output);
    row.set_type(type);
    if (reaps) {
      auto& removal = *removals.add_ops()->mutable_service();
      removal.set_verb("delete");
      removal.set_node(row.node());
      removal.mutable_service()->set_id(row.service_id());
      removal.mutable_service()->set_service(row.service_name());
    }
  }
  writes.MergeFrom(removals);
  return writes;
}

m::Txn without_failed(const m::Txn& writes,
                      const google::protobuf::RepeatedPtrField<m::TxnError>& errors) {
  std::set<int> failed;
  for (const auto& each : errors)
    failed.insert(each.op_index());
  m::Txn rest;
  std::set<std::pair<std::string, std::string>>
      changed;  // instances, which must not be removed now
  for (int at = 0; at < writes.ops_size(); ++at) {
    const auto& operation = writes.ops(at);
    const auto& row = operation.check().check();
    if (failed.contains(at))
      changed.emplace(row.node(), row.service_id());
    else if (operation.has_check() ||
             !changed.contains({operation.service().node(), operation.service().service().id()}))
      *rest.add_ops() = operation;
  }
  return rest;
}

m::ExternalChecksStatus coordinator_core::status() const {
  m::ExternalChecksStatus all;
  std::map<const checker*, int> running;
  for (const auto& [key, one] : checks_) {
    running[one.owner] += one.result ? 1 : 0;
    if (one.owner == nullptr || !one.failure.empty())
      all.set_unassigned(all.unassigned() + 1);
  }
  all.set_checks(static_cast<int>(checks_.size()));
  for (const auto& [node, count] : unmarked_checks_) {
    all.set_checks(all.checks() + count);
    all.set_unassigned(all.unassigned() + count);
  }

  for (const auto& [name, each] : checkers_) {
    auto& row = *all.add_checkers();
    row.set_node(name);
    row.set_assigned(each.assigned);
    row.set_running(running[&each]);
    for (auto& cidr : each.networks.cidrs())
      row.add_allowed_cidrs(std::move(cidr));
    all.set_running(all.running() + row.running());
  }
  return all;
}

}  // namespace troupe::actors::external
