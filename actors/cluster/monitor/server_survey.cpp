#include "actors/cluster/monitor/server_survey.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <functional>
#include <tuple>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "actors/cluster/condition_kinds.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/text/byte_size.hpp"

namespace troupe::actors::cluster_monitor {

namespace {

std::ptrdiff_t configured_voters(const server_survey& survey) {
  return std::ranges::count(survey.own.status.configuration().servers(), false,
                            &messages::RaftServer::non_voter);
}

surveyed_list responding_voters(const server_survey& survey) {
  surveyed_list voters;
  if (survey.is_voter(survey.own.id))
    voters.push_back(&survey.own);
  for (const auto& other : survey.others) {
    if (survey.is_voter(other.id) && !survey.is_foreign(other))
      voters.push_back(&other);
  }
  return voters;
}

// A server before 0.14.0 reports none.
std::uint64_t state_limit_of(const messages::RaftStatus& status) {
  return status.state_limit_bytes() == 0 ? UINT64_MAX : status.state_limit_bytes();
}

bool is_full(const messages::RaftStatus& status) {
  return status.low_on_space() || status.state_bytes() >= state_limit_of(status);
}

// Equal volumes differ a little, which is worth neither a warning nor an election.
std::uint64_t clearly_above(std::uint64_t bytes) {
  return bytes + (bytes / 8);
}

// Its volume is the smaller one, and the state has 80 % of what fits there.
bool is_outgrown(const server_survey& survey) {
  const auto& status = survey.own.status;
  const auto limit = state_limit_of(status);
  return status.state_bytes() >= limit - (limit / 5) &&
         survey.quorum_state_limit() >= clearly_above(limit);
}

std::optional<condition> disk_condition(const server_survey& survey) {
  const auto& status = survey.own.status;
  const auto& node = survey.own.node;
  const bool is_critical = is_full(status);
  if (!is_critical && !is_outgrown(survey))
    return std::nullopt;
  condition full{.kind = condition_kinds::disk_full,
                 .subject = node,
                 .title = "The disk of server " + node +
                          (is_critical ? " is full" : " will soon be too small"),
                 .is_critical = is_critical};
  if (!status.low_on_space()) {
    full.cause = fmt::format("The state has {}, and with its snapshots {} fit",
                             messages::byte_size_text(status.state_bytes()),
                             messages::byte_size_text(status.state_limit_bytes()));
    full.caused_by = {problem_id("state_size")};
  }
  return full;
}

std::uint64_t last_log_index(const surveyed_list& servers) {
  std::uint64_t last = 0;
  for (const auto* server : servers)
    last = std::max(last, server->status.last_log_index());
  return last;
}

// The lowest of the survivors'; 0: none responds.
std::uint64_t recovery_index(const surveyed_list& servers) {
  std::uint64_t lowest = 0;
  for (const auto* server : servers) {
    if (const auto index = server->status.recovery_index(); index != 0)
      lowest = lowest == 0 ? index : std::min(lowest, index);
  }
  return lowest;
}

// The first entry that the two logs do not share; 0: unknown.
std::uint64_t fork_index(const surveyed_list& one, const surveyed_list& other) {
  if (one.front()->history().cluster != other.front()->history().cluster)
    return 0;
  const auto ones = messages::recoveries(one.front()->history().generation);
  const auto others = messages::recoveries(other.front()->history().generation);
  if (ones == others)
    return std::min(recovery_index(one), recovery_index(other));
  if (ones == others + 1)
    return recovery_index(one);
  return others == ones + 1 ? recovery_index(other) : 0;
}

// Its leader's term is older than the recovery, which the claim dates until an adoption.
bool has_kept_running(const surveyed_list& original, const surveyed_list& recovery) {
  const auto claim = recovery.front()->report();
  return !claim.is_adopted && std::ranges::any_of(original, [&](const auto* server) {
    const auto report = server->report();
    return report.is_live() && report.log.term_stamp != 0 && report.log.term_stamp < claim.claim;
  });
}

// The claim is the time of the last bootstrap, recovery, restore or adoption.
std::string history_summary(const surveyed_list& servers) {
  std::uint64_t claim = 0;
  for (const auto* server : servers)
    claim = std::max(claim, server->report().claim);
  const std::time_t seconds = std::chrono::milliseconds(claim) / std::chrono::seconds(1);
  return fmt::format(
      "{} log entries, and was formed, recovered, restored or accepted at {}",
      last_log_index(servers),
      claim > 1 ? fmt::format("{:%F %T} UTC", fmt::gmtime(seconds)) : "an unknown time");
}

condition conflict_with(const surveyed_list& ours, const surveyed_list& servers) {
  const auto& own = *ours.front();
  const auto other = servers.front()->history();
  const auto theirs = messages::history_text(other);
  std::vector<std::string> names;
  for (const auto* server : servers)
    names.push_back(server->node);
  const auto live =
      std::ranges::find_if(servers, [](const auto* one) { return one->report().is_live(); });
  const bool is_live = live != servers.end();
  condition found{condition_kinds::cluster_conflict, theirs,
                  fmt::format("Cluster {} shares the gossip pool with this one, {}", theirs,
                              messages::history_text(own.history())),
                  fmt::format("It has {} leader. Its servers: {}", is_live ? "a" : "no",
                              fmt::join(names, ", ")),
                  is_live};
  if (is_superseded(ours, servers)) {
    found.title += ". The other is newer: a later recovery of this one";
    found.remedy = is_live ? "other_is_newer" : "other_is_newer_but_down";
    found.argument = is_live ? (*live)->node : "";
  } else if (is_superseded(servers, ours)) {
    found.title += ". This one is newer: a later recovery of the other";
    found.remedy = "other_is_older";
    found.argument = own.node;
  } else if (history::is_later_recovery(other, own.history())) {
    found.title += ". The other was recovered while this one kept running";
    found.remedy = "stray_recovery";
    found.argument = own.node;
  } else if (history::is_later_recovery(own.history(), other) && is_live) {
    found.title += ". This one was recovered while the other kept running";
    found.remedy = "stray_recovery";
    found.argument = (*live)->node;
  } else {
    found.cause += fmt::format(". It has {}. This one has {}", history_summary(servers),
                               history_summary({&own}));
  }
  return found;
}

// As after a restore of files that were copied from running servers.
std::optional<condition> incomplete_logs(const server_survey& survey) {
  const auto voters = responding_voters(survey);
  const auto refilling =
      std::ranges::count_if(voters, [](const auto* one) { return one->status.refilling(); });
  const auto has_leader = [](const auto* one) { return !one->status.leader_id().empty(); };
  if (refilling == 0 || 2 * refilling < configured_voters(survey) ||
      std::ranges::any_of(voters, has_leader))
    return std::nullopt;
  const auto* best = std::ranges::max(voters, {}, [](const auto* one) {
    return std::tuple(one->status.last_log_term(), one->status.last_log_index(), one->node);
  });
  return condition{
      condition_kinds::incomplete_logs, best->node,
      fmt::format("{} of {} voters may lack acknowledged writes, and do not vote", refilling,
                  configured_voters(survey)),
      fmt::format("Of the {} that respond, {} has the longest log", voters.size(), best->node),
      true};
}

}  // namespace

history::report surveyed_server::report() const {
  auto made = report_of(status.state());
  made.of = history();
  if (!status.has_state()) {  // up to 0.12.0
    made.is_complete = !status.leader_id().empty();
    made.lag = std::chrono::milliseconds(status.last_contact_ms());
  }
  return made;
}

history::role server_survey::role() const {
  return configured_voters(*this) == 1 && is_voter(own.id) ? history::role::only_voter
                                                           : history::role::server;
}

bool server_survey::is_foreign(const surveyed_server& other) const {
  return !own.is_new() && !other.is_new() && !history::is_same(own.history(), other.history());
}

bool server_survey::is_configured(const std::string& id) const {
  return std::ranges::count(own.status.configuration().servers(), id, &messages::RaftServer::id) >
         0;
}

bool server_survey::is_voter(const std::string& id) const {
  return std::ranges::any_of(own.status.configuration().servers(),
                             [&](const auto& one) { return one.id() == id && !one.non_voter(); });
}

surveyed_list server_survey::own_cluster() const {
  surveyed_list servers{&own};
  for (const auto& other : others) {
    if (!other.is_new() && !is_foreign(other))
      servers.push_back(&other);
  }
  return servers;
}

std::map<messages::history_id, surveyed_list> server_survey::foreign() const {
  std::map<messages::history_id, surveyed_list> clusters;
  for (const auto& other : others) {
    if (is_foreign(other))
      clusters[other.history()].push_back(&other);
  }
  for (auto& [id, servers] : clusters)
    std::ranges::sort(servers, {}, &surveyed_server::node);
  return clusters;
}

std::vector<condition> server_survey::conditions() const {
  const auto clusters = foreign();
  std::vector<condition> found;
  found.reserve(clusters.size());
  for (const auto& [id, servers] : clusters)
    found.push_back(conflict_with(own_cluster(), servers));
  if (auto blocked = incomplete_logs(*this))
    found.push_back(*std::move(blocked));
  if (auto full = disk_condition(*this))
    found.push_back(*std::move(full));
  return found;
}

const surveyed_server* server_survey::diverged() const {
  const auto leads = [](const surveyed_server& one) {
    return one.status.is_leader() && one.report().is_live();
  };
  const auto found = std::ranges::find_if(others, [&](const surveyed_server& one) {
    // Raft itself repairs a member.
    return !is_foreign(one) &&
           (leads(one) ||
            (!is_configured(one.id) && history::has_diverged(own.report().log, one.report().log)));
  });
  return leads(own) && found != others.end() ? &*found : nullptr;
}

bool server_survey::quorum_lacks_space() const {
  const auto voters = responding_voters(*this);
  const auto low =
      std::ranges::count_if(voters, [](const auto* one) { return one->status.low_on_space(); });
  return low > 0 && 2 * (std::ssize(voters) - low) <= configured_voters(*this);
}

std::uint64_t server_survey::quorum_state_limit() const {
  std::vector<std::uint64_t> limits;
  for (const auto* voter : responding_voters(*this))
    limits.push_back(state_limit_of(voter->status));
  std::ranges::sort(limits, std::greater<>());
  const auto last_of_quorum = static_cast<std::size_t>(configured_voters(*this) / 2);
  return last_of_quorum < limits.size() ? limits[last_of_quorum] : UINT64_MAX;
}

std::string server_survey::successor_with_space() const {
  const bool is_short = is_full(own.status);
  const auto wanted =
      clearly_above(is_short ? own.status.state_bytes() : own.status.state_limit_bytes());
  if (!own.status.is_leader() || (!is_short && !is_outgrown(*this)) || quorum_lacks_space() ||
      quorum_state_limit() < wanted)
    return {};
  for (const auto* voter : responding_voters(*this)) {
    if (!is_full(voter->status) && state_limit_of(voter->status) >= wanted &&
        !voter->status.stopping() && voter->report().is_live())
      return voter->id;
  }
  return {};
}

bool is_superseded(const surveyed_list& one, const surveyed_list& other) {
  return history::is_later_recovery(other.front()->history(), one.front()->history()) &&
         !has_kept_running(one, other);
}

entry_count unshared_entries(const surveyed_list& one, const surveyed_list& other) {
  const auto last = last_log_index(one);
  const auto fork = fork_index(one, other);
  return {last - (fork == 0 ? 0 : std::min(fork - 1, last)), fork == 0};
}

}  // namespace troupe::actors::cluster_monitor
