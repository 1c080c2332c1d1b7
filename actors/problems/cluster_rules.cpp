#include "actors/problems/cluster_rules.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "messages/ca/lifecycle.hpp"
#include "messages/failure_text.hpp"
#include "messages/text/ascii.hpp"
#include "messages/version.hpp"

namespace troupe::actors::problems {

namespace {

constexpr auto lag_max = 60s;
constexpr double failing_share_min = 0.05;        // as in the UI's topology/model.js
constexpr double critical_failures_per_s = 0.15;  // one failure of a rare caller is no outage
constexpr std::chrono::days peer_root_warning{14};
constexpr std::chrono::days ca_critical{2};

std::string tolerance_text(std::size_t reachable, std::size_t voters, bool has_leader) {
  const auto quorum = voters / 2 + 1;
  const auto counts = fmt::format("{} of {} reachable", reachable, counted(voters, "voter"));
  if (reachable < quorum)
    return fmt::format("{}, and a quorum needs {}", counts, quorum);
  // This server may have left before the others, so that its list of voters is outdated.
  if (!has_leader && reachable < voters)
    return counts + ", but none leads; a missing one may have a newer log and list of voters";
  return reachable == quorum ? counts + "; the next failure is an outage"
                             : fmt::format("{}; {} more may fail", counts, reachable - quorum);
}

// These only warn: a lost quorum shows as no_leader.
problem_set quorum_problems(const m::DatacenterStatus& status, const std::string& own_node,
                            std::size_t expected_voters, std::vector<std::string> departed,
                            bool has_lost_voters) {
  problem_set found;
  std::size_t voters = 0;
  std::size_t reachable = 0;
  for (const auto& server : status.servers()) {
    const bool responds = server.state() != "unreachable";
    const auto& name = server.node().empty() ? server.address() : server.node();
    std::erase(departed, name);
    voters += server.voter() ? 1 : 0;
    reachable += server.voter() && responds ? 1 : 0;
    if (responds)
      continue;
    found.push_back(make_problem({.kind = "server_unreachable",
                                  .severity = warning,
                                  .title = "Server " + name + " is unreachable from " + own_node,
                                  .subject = name}));
    found.back().add_explains(problem_id("agent", name));
  }
  // Autopilot removes a dead server, and clusters are planned with an odd number.
  const auto expected =
      std::max(expected_voters, voters == 2 || !departed.empty() ? voters | 1U : 0);
  std::ranges::sort(departed);
  if (voters > 0 && voters < expected)
    found.push_back(make_problem(
        {"redundancy", warning,
         fmt::format("Only {} of {} expected servers vote", voters, expected),
         departed.empty() ? "" : fmt::format("Failed or left: {}", fmt::join(departed, ", "))}));
  else if (voters == 1 && has_lost_voters)
    found.push_back(make_problem({.kind = "redundancy",
                                  .severity = warning,
                                  .title = "Only one server votes since the quorum recovery",
                                  .remedy = "lost_voters"}));
  const bool has_leader =
      std::ranges::any_of(status.servers(), [](const auto& each) { return each.leader(); });
  for (auto& each : found) {
    each.set_impact(tolerance_text(reachable, voters, has_leader));
    for (const auto& name : departed)  // autopilot's state lists a removed server a little longer
      each.add_explains(problem_id("agent", name));
  }
  return found;
}

void add_versions(const m::DatacenterStatus& status, problem_set& found) {
  std::set<std::string> versions;
  for (const auto& server : status.servers()) {
    if (server.state() != "unreachable")
      versions.insert(server.version().empty() ? "an older one" : server.version());
  }
  if (versions.size() > 1)
    found.push_back(make_problem({.kind = "upgrade",
                                  .severity = warning,
                                  .title = "The servers run different versions",
                                  .detail = fmt::to_string(fmt::join(versions, ", ")),
                                  .subject = "versions"}));
}

void add_backup(const m::DatacenterStatus& status, problem_set& found) {
  unix_time saved{0};
  unix_time failed{0};
  std::chrono::duration<double> interval{0};
  bool leader_lacks_schedule = false;
  std::string failed_on;
  for (const auto& server : status.servers()) {
    saved = std::max(saved, unix_time(server.last_snapshot()));
    if (unix_time(server.last_snapshot_failure()) > failed)
      failed_on = "; the cause is in the log of " + server.node();
    failed = std::max(failed, unix_time(server.last_snapshot_failure()));
    interval = std::max(interval, decltype(interval)(server.snapshot_interval_seconds()));
    if (server.leader() && server.state() == "ok")
      leader_lacks_schedule = server.snapshot_interval_seconds() == 0;
  }
  const bool is_overdue = saved > 0s ? unix_time(status.now()) - saved > 2 * interval : failed > 0s;
  if (interval == 0s || !(is_overdue || failed > saved || leader_lacks_schedule))
    return;
  found.push_back(make_problem(
      {.kind = "backup",
       .severity = is_overdue ? critical : warning,
       .title = leader_lacks_schedule ? "The leader has no backup schedule, and only it saves"
                : failed > saved      ? "The last scheduled backup failed"
                                      : "The scheduled backup is overdue",
       .detail = (saved > 0s ? "The newest is of " + utc_text(saved) : "None has been saved") +
                 (failed > saved ? failed_on : ""),
       .caused_by = {problem_id("no_leader")}}));
}

}  // namespace

void departed_servers::set(const std::set<std::string>& names) {
  std::erase_if(is_replaced_, [&](const auto& each) { return !names.contains(each.first); });
  for (const auto& name : names)
    is_replaced_.try_emplace(name, false);
}

std::vector<std::string> departed_servers::unreplaced(const m::DatacenterStatus& status,
                                                      std::size_t expected_voters) {
  const auto& servers = status.servers();
  const auto voters = static_cast<std::size_t>(
      std::ranges::count_if(servers, [](const auto& each) { return each.voter(); }));
  const bool is_complete = voters % 2 == 1 && voters >= expected_voters;
  std::vector<std::string> names;
  for (auto& [name, is_replaced] : is_replaced_) {
    const auto is_it = [&name](const auto& each) { return each.node() == name; };
    is_replaced = (is_replaced || is_complete) && std::ranges::none_of(servers, is_it);
    if (!is_replaced)
      names.push_back(name);
  }
  return names;
}

problem_set server_problems(const m::DatacenterStatus& status, const std::string& own_node,
                            std::size_t expected_voters, std::vector<std::string> departed,
                            bool has_lost_voters) {
  auto found =
      quorum_problems(status, own_node, expected_voters, std::move(departed), has_lost_voters);
  add_versions(status, found);
  add_backup(status, found);
  return found;
}

problem_set autopilot_problems(const m::AutopilotState& state) {
  problem_set found;
  for (const auto& server : state.servers()) {
    const auto& name = server.name();
    if (!server.healthy())
      found.push_back(
          make_problem({.kind = "server_unhealthy",
                        .severity = warning,
                        .title = "Server " + name + " does not keep up with the leader",
                        .subject = name,
                        .caused_by = {problem_id("agent", name), problem_id("slow_disk", name),
                                      problem_id("no_leader")}}));
  }
  return found;
}

problem_set feature_level_problems(const m::RaftStatus& own) {
  if (own.leader_id().empty() || own.configuration().servers().empty() ||
      own.configuration().feature_level() >= m::log_vocabulary)
    return {};
  return {make_problem({.kind = "upgrade",
                        .severity = warning,
                        .title = "The upgrade is not finalized",
                        .detail = "Until it is, a rollback remains possible",
                        .caused_by = {problem_id("upgrade", "versions")}})};
}

problem_set datacenter_problems(const std::string& name, const m::result<m::RaftStatus>& probe) {
  // Consul's servers report only the address.
  if (probe && !(probe->leader_id().empty() && probe->leader_address().empty()))
    return {};
  return {make_problem(
      {.kind = "datacenter",
       .severity = critical,
       .title = "Datacenter " + name + (probe ? " reports no leader" : " is unreachable"),
       .detail = probe ? "" : m::text_of(probe.error()),
       .subject = name})};
}

problem_set peering_problems(const m::PeeringList& list, unix_time now) {
  problem_set found;
  for (const auto& peering : list.peerings()) {
    const auto& name = peering.name();
    const auto& state = peering.state();
    const auto& stream = peering.stream_status();
    const auto add = [&](std::string_view kind, bool is_critical, const std::string& title) {
      found.push_back(make_problem({kind,
                                    is_critical ? critical : warning,
                                    title,
                                    stream.problem(),
                                    {},
                                    {},
                                    name,
                                    {},
                                    {name}}));
    };
    if (state == "FAILING" || state == "TERMINATED" || state == "ESTABLISHING") {
      add("peering", state != "ESTABLISHING",
          "The peering with " + name + " is " + m::folded(state));
      found.back().set_since(stream.synced_until());
    } else if (std::chrono::milliseconds(stream.lag_ms()) > lag_max) {
      add("peering", false, "Peer " + name + " is more than a minute behind");
    }
    if (const unix_time end(stream.roots_expire()); end > 0s && end - now < peer_root_warning)
      add("peer_certificate", end - now < ca_critical,
          "The CA of peer " + name + " is valid until " + utc_text(end));
  }
  return found;
}

problem_set replication_problems(const m::ReplicationStatus& status) {
  problem_set found;
  for (const auto& each : status.replicators()) {
    const bool is_broken = each.state() == "failing" || each.state() == "stopped";
    if (!is_broken && std::chrono::duration<double>(each.lag_seconds()) <= lag_max)
      continue;
    const auto what =
        fmt::format("{}{}{} from {} to {}", each.kind(), each.prefix().empty() ? "" : " ",
                    each.prefix(), each.source(), each.destination());
    found.push_back(make_problem(
        {.kind = "replication",
         .severity = is_broken ? critical : warning,
         .title = "Replication of " + what + " is " +
                  (is_broken ? each.state() : "more than a minute behind"),
         .detail = each.stop_reason().empty() ? each.last_error_message() : each.stop_reason(),
         .subject = what,
         .caused_by = {problem_id("datacenter", each.source()),
                       problem_id("datacenter", each.destination())}}));
  }
  return found;
}

problem_set traffic_problems(const m::Traffic& traffic) {
  const auto name_of = [](const m::TrafficService& end) {
    if (!end.peer().empty())
      return end.name() + "?peer=" + end.peer();
    return end.datacenter().empty() ? end.name() : end.name() + "?dc=" + end.datacenter();
  };
  problem_set found;
  for (const auto& edge : traffic.edges()) {
    const auto rates = edge.history().begin();
    if (rates == edge.history().end() || rates->minutes_ago() > 0 || rates->failed() <= 0 ||
        rates->failed() < failing_share_min * rates->connections())
      continue;
    // A denial is the policy at work.
    const auto broken = rates->failed() - rates->denied();
    const bool is_denied = rates->denied() > 0 && rates->denied() >= broken;
    const bool is_lost =
        !is_denied && 2 * broken > rates->connections() && broken >= critical_failures_per_s;
    const auto& from = edge.source();
    const auto source =
        from.peer().empty() ? from.name() : "peer:" + from.peer() + "/" + from.name();
    const auto& to = edge.destination();
    const auto pair = name_of(edge.source()) + " to " + name_of(to);
    found.push_back(make_problem(
        {.kind = "traffic",
         .severity = is_lost ? critical : warning,
         .title = "Connections from " + pair + (is_denied ? " are denied" : " fail"),
         .service = to.peer().empty() ? to.name() : edge.source().name(),
         .subject = pair,
         .caused_by = {problem_id("upstream", name_of(to), edge.source().name()),
                       outage_of(name_of(to)), problem_id("datacenter", to.datacenter()),
                       problem_id("peering", to.peer())},
         .arguments = is_denied ? std::vector{source, to.name()}
                                : std::vector<std::string>{"-sidecar-for", from.name(), "-upstream",
                                                           to.name()},
         .remedy = is_denied ? "intention" : ""}));
    found.back().set_impact(
        fmt::format("{:.0f}% of the last minute's attempts",
                    100 * rates->failed() / std::max(rates->failed(), rates->connections())));
  }
  return found;
}

problem_set ca_problems(const m::CaRoots& roots, unix_time now) {
  namespace ca = m::certificates;
  const auto active = std::ranges::find_if(roots.roots(), &m::CaRoot::active);
  if (active == roots.roots().end())
    return {make_problem({.kind = "ca_certificate",
                          .severity = warning,
                          .title = "The mesh CA has no signing certificate yet",
                          .caused_by = {problem_id("no_leader")}})};
  const auto notice = ca::notice_of_expiry(*active, now / 1s);
  if (!notice)
    return {};
  const bool is_urgent = notice->expired || ca::has_expired(*active, (now + ca_critical) / 1s);
  return {make_problem({"ca_certificate", is_urgent ? critical : warning,
                        notice->expired ? "The mesh CA is not valid" : "The mesh CA expires soon",
                        notice->text})};
}

}  // namespace troupe::actors::problems
