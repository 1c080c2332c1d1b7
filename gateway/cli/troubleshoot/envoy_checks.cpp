#include "gateway/cli/troubleshoot/envoy_checks.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "messages/ca/parts.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::cli {

namespace {

std::uint64_t failed_verifications(const envoy_state& envoy, const std::string& prefix) {
  return envoy.stat(prefix + "ssl.fail_verify_error") + envoy.stat(prefix + "ssl.fail_verify_san");
}

void check_envoy_stream(const envoy_state& envoy, diagnosis& to) {
  const std::string agent = "cluster.local_agent.";
  const bool is_configured = envoy.stat("cluster_manager.cds.update_success") != 0;
  // Envoy counts a stream as connected before the agent has accepted it.
  if (envoy.stat("control_plane.connected_state") == 1 && is_configured)
    to.pass("Envoy is connected to the agent");
  else if (failed_verifications(envoy, agent) != 0 && envoy.stat(agent + "ssl.handshake") == 0)
    to.fail("Envoy has no xDS stream: it rejects the agent's certificate",
            "Restart it with the right -grpc-ca-file and -grpc-tls-server-name.");
  else if (envoy.stat(agent + "upstream_cx_active") == 0)
    to.fail("Envoy has no xDS stream: it has no connection to the agent's gRPC listener",
            "Check that the agent runs, and its ports.grpc. `connect envoy -bootstrap` tries the "
            "address and its TLS settings.");
  else
    to.fail("Envoy has no xDS stream: the agent refuses it, or has no configuration for it",
            "Envoy's log has the reason. Its token must exist and have service:write on the "
            "service, and the proxy must be registered as " +
                messages::go_quote(envoy.proxy_id) + ".");
}

// Times in UTC and in one format compare as text.
std::string validity_defect(const boost::json::object& certificate, const std::string& now) {
  if (const auto end = text_at(certificate, "expiration_time"); !end.empty() && end < now)
    return "expired at " + end;
  if (const auto begin = text_at(certificate, "valid_from"); begin > now)
    return "is not valid before " + begin;
  return {};
}

void check_envoy_certificates(const envoy_state& envoy, const std::string& now, diagnosis& to) {
  std::set<std::string> defects;
  for (const auto* list : {&envoy.certificates, &envoy.authorities}) {
    for (const auto& each : *list) {
      if (const auto defect = validity_defect(each, now); !defect.empty())
        defects.insert(fmt::format("The {} with serial number {} {}",
                                   list == &envoy.authorities ? "CA certificate" : "certificate",
                                   text_at(each, "serial_number"), defect));
    }
  }
  for (const auto& defect : defects)
    to.fail(
        defect,
        "Check this host's clock, Envoy's xDS stream, and the agent's log for errors of the CA.");
  const bool has_tls_users =
      !envoy.upstreams.empty() || envoy.stat("listener_manager.total_listeners_warming") != 0;
  if (envoy.certificates.empty() && has_tls_users)
    to.fail("Envoy has no certificate",
            "Check its xDS stream, and the agent's log for errors of the CA.");
  else if (envoy.certificates.empty())
    to.note("Envoy uses no certificate yet");
  else if (defects.empty())
    to.pass("Certificates are valid");
}

void check_envoy_rejections(const envoy_state& envoy, diagnosis& to) {
  std::vector<std::string> counters;
  for (const auto& [name, count] : envoy.stats) {
    if (name.ends_with(".update_rejected") && count != 0)
      counters.push_back(fmt::format("{} {}", name, count));
  }
  for (const auto& error : envoy.errors)
    to.fail("Envoy rejected an update of " + excerpt(error), rejection_remedy);
  if (counters.empty() && envoy.errors.empty())
    to.pass("Envoy has rejected no update");
  else if (envoy.errors.empty())
    to.fail(
        fmt::format("Envoy has rejected updates since it started: {}", fmt::join(counters, ", ")),
        "-proxy-id shows those that still stand, with the reason. POST /reset_counters to the "
        "admin API clears the counts.");
}

// The counters run from Envoy's start, so they prove a fault only if nothing ever succeeded.
void check_cluster_connections(const envoy_state& envoy, const std::string& name, diagnosis& to) {
  const auto prefix = "cluster." + name + '.';
  const auto failed = envoy.stat(prefix + "upstream_cx_connect_fail");
  const auto total = envoy.stat(prefix + "upstream_cx_total");
  if (failed == 0)
    return;
  const auto text = fmt::format("{} of {} connections to {} failed", failed, total, name);
  if (failed < total)
    to.note(text);
  else if (envoy.stat(prefix + "ssl.fail_verify_san") != 0)
    to.fail(text + ": the peer's certificate names another service",
            "Another service's proxy listens at a registered address. Correct the registration.");
  else if (envoy.stat(prefix + "ssl.fail_verify_error") != 0)
    to.fail(text + ": the peer's certificate is expired, or not from the mesh's CA",
            "Troubleshoot the destination's proxy, and check both hosts' clocks.");
  else if (envoy.stat(prefix + "ssl.connection_error") != 0)
    to.fail(text + " in the TLS handshake",
            "Check that the registered port is the sidecar's, and the TLS settings of the mesh "
            "config entry.");
  else
    to.fail(text,
            "Check that the destination's sidecar runs, and that no firewall blocks its port.");
}

void check_envoy_application(const envoy_state& envoy, diagnosis& to) {
  if (!envoy.clusters.contains("local_app"))
    return;
  const auto failed = envoy.stat("cluster.local_app.upstream_cx_connect_fail");
  const auto total = envoy.stat("cluster.local_app.upstream_cx_total");
  const auto text = fmt::format("{} of {} connections to its application failed", failed, total);
  if (total == 0)
    to.note("Envoy has not connected to its application yet");
  else if (failed == 0)
    to.pass("Envoy reaches its application");
  else if (failed < total)
    to.note(text);
  else
    to.fail(text, "Start it, or correct the sidecar's local_service_port.");
}

void check_envoy_cluster(const envoy_state& envoy, const std::string& name, diagnosis& to) {
  const auto found = envoy.clusters.find(name);
  if (found == envoy.clusters.end())
    return to.fail("Envoy lacks the cluster " + name,
                   "Look for a rejected update, or run again with -proxy-id.");
  envoy_cluster sum;
  const auto& members = found->second.members;
  for (const auto& each : members.empty() ? std::vector{name} : members) {
    if (const auto member = envoy.clusters.find(each); member != envoy.clusters.end()) {
      sum.endpoints += member->second.endpoints;
      sum.healthy += member->second.healthy;
      sum.ejected += member->second.ejected;
    }
    check_cluster_connections(envoy, each, to);
  }
  if (sum.healthy > 0)
    to.pass(
        fmt::format("Cluster {} has {} healthy of {} endpoints", name, sum.healthy, sum.endpoints));
  else if (name.starts_with("passthrough~") || name == "original-destination")
    to.pass(fmt::format("Cluster {} dials the original destination", name));
  else if (sum.ejected > 0)
    to.fail(fmt::format("Outlier detection has ejected the endpoints of cluster {}", name),
            "They returned errors. See the destination's log.");
  else
    to.fail(fmt::format("Cluster {} has no healthy endpoint, of {}", name, sum.endpoints),
            "Run again with -proxy-id=" + envoy.proxy_id +
                " to see which instances are missing or "
                "which checks fail.");
}

}  // namespace

void check_envoy(const envoy_state& envoy, std::int64_t now_unix_s, diagnosis& to) {
  to.begin_section("Envoy " + envoy.proxy_id);
  check_envoy_stream(envoy, to);
  check_envoy_certificates(envoy, messages::certificates::utc_text(now_unix_s), to);
  check_envoy_rejections(envoy, to);
  check_envoy_application(envoy, to);
}

void check_envoy_upstreams(const envoy_state& envoy, const std::string& id, const std::string& ip,
                           diagnosis& to) {
  const bool wants_all = id.empty() && ip.empty();
  bool is_found = wants_all;
  for (const auto& upstream : envoy.upstreams) {
    const bool has_ip = std::ranges::find(upstream.addresses, ip) != upstream.addresses.end();
    if (!wants_all && !(id.empty() ? has_ip : upstream.id == id))
      continue;
    is_found = true;
    to.begin_section(upstream.id.empty() ? fmt::format("Envoy's upstream at {}",
                                                       fmt::join(upstream.addresses, ", "))
                                         : "Envoy's upstream " + upstream.id);
    if (!upstream.missing_route.empty() || upstream.clusters.empty())
      to.fail("Its listener has no route to a cluster",
              "Look for a rejected update, or run again with -proxy-id.");
    for (const auto& cluster : upstream.clusters)
      check_envoy_cluster(envoy, cluster, to);
  }
  if (is_found)
    return;
  to.begin_section("Envoy's upstream " + (id.empty() ? ip : id));
  to.fail("Envoy has no listener for this upstream",
          "`troubleshoot upstreams` lists those that it has. Add it to the proxy's upstreams; a "
          "transparent proxy needs an intention that allows it.");
}

std::string list_envoy_upstreams(const envoy_state& envoy) {
  std::set<std::string> named;
  std::set<std::string> transparent;
  for (const auto& each : envoy.upstreams) {
    if (each.id.empty())
      transparent.insert(
          fmt::format("{}  {}\n", fmt::join(each.addresses, " "), fmt::join(each.clusters, " ")));
    else
      named.insert(excerpt(each.id) + '\n');
  }
  return fmt::format(
      "==> Upstreams (explicit upstreams only) ({})\n{}\n==> Upstream IPs (transparent proxy only) "
      "({})\n{}",
      named.size(), fmt::join(named, ""), transparent.size(), fmt::join(transparent, ""));
}

}  // namespace troupe::gateway::cli
