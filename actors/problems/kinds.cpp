#include "actors/problems/kinds.hpp"

#include <algorithm>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "actors/agent/condition_kinds.hpp"
#include "actors/cluster/condition_kinds.hpp"
#include "actors/cluster_view/condition_kinds.hpp"
#include "actors/external_check/condition_kinds.hpp"
#include "actors/gossip_member/condition_kinds.hpp"
#include "actors/mesh/ca/condition_kinds.hpp"
#include "actors/problems/condition_kinds.hpp"
#include "actors/raft_peer/condition_kinds.hpp"
#include "actors/rpc/condition_kinds.hpp"
#include "actors/system/condition_kinds.hpp"
#include "actors/telemetry/condition_kinds.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::actors::problems {

namespace {

using enum visibility;

constexpr std::string_view no_instances = "No visible instance affected";

constexpr kind kinds[] = {
    {"no_leader", everyone,
     "Writes and health updates fail here, unless it reaches a server that has a leader",
     "Run `troupe status` on the other servers first: if one has a leader, repair the network. "
     "Otherwise see recovery.md#quorum-loss.",
     0s, 10s},
    {"servers_unreachable", everyone, "This agent serves only what it has cached",
     "Run `troupe status` on a server. If it responds, check this agent's path to the RPC port."},
    {"server_unreachable", operators, "",
     "Start the server or repair its network. See troubleshooting.md#a-server-is-unhealthy."},
    {"server_unhealthy", operators, "It does not count towards the failure tolerance",
     "Run `troupe operator autopilot state`. See troubleshooting.md#a-server-is-unhealthy.", 5s},
    {"redundancy", operators, "",
     "Start or replace the missing servers. If they left on purpose, see "
     "reference/problems.md#kinds."},
    {"datacenter", everyone, "Requests, failover and replication that need it fail",
     "Run `troupe status` in that datacenter. If it has a leader, check the WAN link.", 0s, 10s},
    {"peering", peering, "Imported and exported services are outdated or missing",
     "Run `troupe peering read -name{}`, and the same at the peer. See "
     "peering.md#a-failing-peering.",
     0s, 10s},
    {"peer_certificate", peering, "Connections to the peer fail after it expires",
     "Have the peer rotate its root CA."},
    {"replication", operators, "Changes at the source do not take effect here",
     "Run `troupe operator replication status`. See multi-datacenter.md#replication-status.", 5s,
     15s},
    {"backup", operators, "A restore would lose more than one interval of writes",
     "Read the leader's log. See backups.md#scheduled-snapshots."},
    {"ca_certificate", everyone, "No certificates are issued while it is invalid",
     "See recovery.md#expired-certificates.", 5s},
    {"upgrade", operators, "Some features of the new version are unavailable",
     "Run `troupe operator upgrade status`, upgrade any older servers, then finalize."},
    {"state_size", operators, "At the limit, writes that add keys or catalog entries are refused",
     "Delete keys, erase a KV history with `troupe kv purge PREFIX`, or free or add disk space. "
     "See troubleshooting.md#a-disk-is-full."},
    {"kv_quota", everyone, "Writes that would exceed it are refused",
     "Delete keys, or raise it with `troupe kv quota{} -bytes=SIZE -keys=N`."},
    {"kv_watch", everyone, "The change may have harmed a service, and is still in effect",
     "Run its `troupe kv apply` again, undo it with `troupe kv rollback`, or keep it with `troupe "
     "kv accept{}`."},
    {"kv_shadow", everyone, "They ignore later changes in the source datacenter",
     "Replicate them again with `troupe kv revert{0}`, or keep them with `troupe kv accept{0}`."},
    {"instance_quota", catalog, "Instances beyond the limit are not registered in the catalog",
     "Look for leaked instances with `troupe catalog instances -service{}`, or raise "
     "limits.instances_per_service on the servers."},
    {"node_down", catalog, no_instances,
     "Start the agent, or open its gossip port. If it is gone for good, start a replacement or run "
     "`troupe force-leave{}`."},
    {"node_unresponsive", catalog, no_instances,
     "Check the node's load and network. See services.md#unresponsive-nodes."},
    {"node_check", catalog, no_instances, "Fix what the check's output reports."},
    {"service_check", catalog, "",
     "Fix what the check's output reports. See also `troupe catalog instances -service{}`."},
    {"tag_unheld", catalog, "Lookups by that tag find nothing",
     "Promote a healthy instance, so that its tag check passes. See `troupe timeline -kind tag "
     "-service{}`."},
    {"kubernetes_sync", catalog, "Its instances keep their last health and address",
     "Start `troupe sync kubernetes`, or fix what its log reports. If it was removed on purpose, "
     "deregister the node{} with `PUT /v1/catalog/deregister`. See "
     "reference/kubernetes-sync.md#removing-the-sync."},
    {"maintenance", catalog, no_instances,
     "When the work is done, run `troupe maint -disable{}` on the node."},
    {"traffic", catalog, "",
     "Run `troupe troubleshoot proxy{}` on a node of the source, with the instance's ID if that "
     "differs."},
    {"agent_silent", catalog, "Its own problems are unknown, and its checks may be outdated",
     "Run `troupe status` on it. It needs the servers' RPC port and node:write for its name."},
    {"agent_version", catalog, "It does not report its own problems",
     "Upgrade the agent, or switch it to troupe."},
    {"agent_rejected", catalog, no_instances,
     "Switch it to troupe, or set serve_consul on the servers and fix the cause that is shown. See "
     "migration.md#leave-hosts-on-consul."},
    {"consul_client", catalog,
     "Those requests fail, and streamed health results are empty or outdated",
     "Send them to a troupe agent, or switch this one to troupe. See "
     "migration.md#leave-hosts-on-consul."},
    condition_kinds::slow_disk,
    condition_kinds::cluster_conflict,
    condition_kinds::cluster_refused,
    condition_kinds::cluster_replaced,
    condition_kinds::superseded,
    condition_kinds::diverged_servers,
    condition_kinds::rollback,
    condition_kinds::state_behind,
    condition_kinds::incomplete_logs,
    condition_kinds::node_conflict,
    condition_kinds::disk_full,
    condition_kinds::external_checker,
    condition_kinds::shedding,
    condition_kinds::certificate,
    condition_kinds::enrollment,
    condition_kinds::join_token,
    condition_kinds::proxy_stale,
    condition_kinds::proxy_rejected,
    condition_kinds::upstream,
    condition_kinds::service_lost,
    condition_kinds::registration,
    condition_kinds::dns,
    condition_kinds::rpc,
    condition_kinds::task,
    condition_kinds::reload,
    condition_kinds::gossip,
    condition_kinds::clock_skew,
    condition_kinds::disk_low,
    condition_kinds::disk_write,
    condition_kinds::file_descriptors,
    condition_kinds::damaged_data,
    condition_kinds::state_diverged,
    condition_kinds::raft_snapshot,
    condition_kinds::raft_rejected,
    condition_kinds::audit_log,
    {"agent_unchecked", agent, "Problems may be missing from this list",
     "Read the agent's log, and fix its listed problems first."},
    {"unchecked", everyone, "Problems may be missing from this list",
     "Fix the other problems first, or ask an agent closer to the source."},
    {"hidden", everyone, "Problems may be missing from this list",
     "Use a token with operator:read, peering:read, and read access to all nodes and services."},
};

// Reports carry only the name, so that an agent cannot choose the command that an operator pastes.
constexpr std::pair<std::string_view, std::string_view> remedies[] = {
    {"address",
     "Restore the address, or restart the agent to use the new one. If its configuration names "
     "the address, change that first. See agent.md#join-a-cluster."},
    {"advertise",
     "Check that the others can reach its advertise_addr on the gossip port, and its load. See "
     "agent.md#join-a-cluster."},
    {"agent_token",
     "Give the agent a token with node:write for its name: `troupe acl set-agent-token agent "
     "SECRET`. See acls.md#agent-tokens."},
    {"bootstrap",
     "Start as many servers as bootstrap_expect says, with one value for it, and check retry_join "
     "and their gossip and RPC ports. See troubleshooting.md#a-new-cluster-does-not-form."},
    {"consul_quorum",
     "Start or reconnect a majority of the servers that `troupe operator raft list-peers -stale` "
     "lists."},
    {"consul_refused",
     "Start the troupe servers. To use Consul's, stop this agent and delete seen-state in its data "
     "directory. See trial.md#if-the-agent-refuses-consuls-servers."},
    {"consul_streaming",
     "Set use_streaming_backend = false on that agent, and restart it. See "
     "migration.md#leave-hosts-on-consul."},
    {"dns_token",
     "Run `troupe secure dns` once for all enrolled agents, or correct acl.tokens.dns on this one. "
     "See production.md#let-dns-find-services."},
    {"enrollment_jwt",
     "Compare the hosts' JWT with auto_config.authorization on the servers. See "
     "tls.md#refused-enrollments."},
    {"enrollment_without_token",
     "Give the hosts a join token, or for auto_encrypt an agent token with node:write. See "
     "tls.md#refused-enrollments."},
    {"external_node",
     "Set the metadata external-node on the nodes that the leader's log names, or register their "
     "checks without a Definition. See services.md#when-external-checks-do-not-run."},
    {"external_service",
     "Register it again. Otherwise this ends after an hour. See services.md#external-checks."},
    {"intention", "Run `troupe intention why{}`."},
    {"join",
     "Gossip finds no live server. Start the servers, or check retry_join, the gossip key, and TCP "
     "and UDP on the gossip port. See agent.md#join-a-cluster."},
    {"limit", "Reduce the load, or raise that limit. See reference/limits.md."},
    {"lost_voters",
     "Add two servers. To stay with one, run `troupe data-dir recover -stay-alone DIR` on it."},
    {"needs_servers", "Turn it off until the servers run troupe. See migration.md."},
    {"new_server", "Run `troupe status` on a server that is in the cluster."},
    {"other_is_newer",
     "If this cluster was down at that recovery, run `troupe operator cluster accept` on{}, which "
     "first lists what this one would lose. If it kept running, see "
     "troubleshooting.md#two-clusters."},
    {"other_is_newer_but_down",
     "To keep the newer one, start its other servers. If that recovery was a mistake, see "
     "troubleshooting.md#two-clusters."},
    {"other_is_older",
     "If the other was down at the recovery, run `troupe operator cluster accept` on{}, which "
     "first lists what the other would lose. If it kept running, see "
     "troubleshooting.md#two-clusters."},
    {"refused_older",
     "Start the servers of the recovered cluster: the one that runs lacks every write since the "
     "recovery. See troubleshooting.md#two-clusters."},
    {"seen_state_marker",
     "Restore the quorum. To accept that revoked access may return, stop the server and run "
     "`troupe data-dir recover -serve-outdated DIR`."},
    {"server_service",
     "Start that server, or register the service elsewhere. If both are gone for good, run `troupe "
     "force-leave -prune{}`."},
    {"service_token",
     "Register it again with a valid token that has service:write. See "
     "acls.md#registering-services."},
    {"service_quota",
     "The agent retries by itself. Deregister other instances, or raise "
     "limits.instances_per_service on the servers."},
    {"state_setting",
     "Delete keys, erase a KV history with `troupe kv purge PREFIX`, or raise limits.state_size_mb "
     "on the servers. See production.md#set-quotas."},
    {"stray_recovery",
     "To keep the cluster that kept running, run `troupe operator cluster accept` on{}, which "
     "first lists what the recovered one would lose. See troubleshooting.md#two-clusters."},
    {"task_token",
     "Replace the token of the agent or of the registration, or grant what it lacks. See "
     "acls.md#agent-tokens."},
    {"tls",
     "Compare the TLS settings, CA and clock of this agent and the servers. See "
     "recovery.md#expired-certificates."},
    {"watch",
     "Fix what the cause names. The watch is retried within 3 minutes, or at once by `troupe "
     "reload` on the node. See http-api.md#watches."},
    {"watch_handler",
     "Fix the handler, then run `troupe reload` on the node. Otherwise it is not retried until the "
     "next change. See http-api.md#watches."},
    {"retry_join",
     "Check the addresses in retry_join or retry_join_wan, and the path to their gossip port. See "
     "troubleshooting.md#a-node-does-not-join."},
};

std::string printable(std::string_view text) {
  return m::in_one_line(m::to_valid_utf8(m::utf8_front(text, text_bytes_max)));
}

}  // namespace

std::span<const kind> all_kinds() {
  return kinds;
}

const kind* find_kind(std::string_view name) {
  const auto* found = std::ranges::find(kinds, name, &kind::name);
  return found == std::end(kinds) ? nullptr : found;
}

m::Problem make_problem(const draft& from) {
  m::Problem made;
  made.set_id(problem_id(from.kind, from.subject, from.service));
  made.set_kind(std::string(from.kind));
  made.set_severity(std::string(from.severity));
  made.set_title(printable(from.title));
  made.set_detail(printable(from.detail));
  made.set_node(from.node);
  made.set_service(from.service);
  made.set_subject(from.subject);
  made.set_remedy(printable(from.remedy));
  made.mutable_caused_by()->Assign(from.caused_by.begin(), from.caused_by.end());
  made.mutable_arguments()->Assign(from.arguments.begin(), from.arguments.end());
  return made;
}

m::Problem unchecked(const std::string& what, const std::string& why) {
  return make_problem({.kind = "unchecked",
                       .severity = unknown,
                       .title = "Could not check " + what,
                       .detail = why,
                       .subject = what});
}

std::string outage_of(std::string_view service) {
  return problem_id("outage", m::folded(service));
}

std::string next_step_of(const kind& of, const m::Problem& problem) {
  // An operator pastes the command, so a name must mean nothing to a shell.
  const auto is_plain = [](char c) {
    return m::is_alphanumeric(c) || c == '-' || c == '_' || c == '.' || c == ':' || c == '/';
  };
  std::string words;
  for (const auto& each : problem.arguments())
    words += " " + (!each.empty() && std::ranges::all_of(each, is_plain) ? each : "NAME");
  const auto* remedy = std::ranges::find_if(
      remedies, [&](const auto& each) { return each.first == problem.remedy(); });
  return fmt::format(fmt::runtime(remedy == std::end(remedies) ? of.next_step : remedy->second),
                     words);
}

std::string manual_page_in(std::string_view next_step) {
  auto last = next_step.substr(next_step.rfind(' ') + 1);
  if (!last.ends_with('.') || last.ends_with("`.") || last.find(".md") == std::string_view::npos)
    return {};
  last.remove_suffix(1);
  return std::string(last);
}

bool is_visible(const m::Problem& problem, const may_read& may) {
  using m::acl::resource;
  const auto* found = find_kind(problem.kind());
  const auto rule = found == nullptr ? operators : found->shown_to;
  if (((rule == operators || rule == agent_log) && !may(resource::operator_, {})) ||
      (rule == peering && !may(resource::peering, {})))
    return false;
  if (problem.kind().starts_with("kv_"))
    return may(resource::operator_, {}) || may(resource::key, problem.subject());
  if (problem.kind() == "traffic" && !may(resource::intention, problem.service()))
    return false;
  if (problem.kind() == "upstream" &&
      !may(resource::service, problem.subject().substr(0, problem.subject().find('?'))))
    return false;
  return (problem.node().empty() || may(resource::node, problem.node())) &&
         (problem.service().empty() || may(resource::service, problem.service()));
}

std::string counted(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string utc_text(unix_time time) {
  return fmt::format("{:%F %T} UTC", fmt::gmtime(std::time_t{time / 1s}));
}

}  // namespace troupe::actors::problems
