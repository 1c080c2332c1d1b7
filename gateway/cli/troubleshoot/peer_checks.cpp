#include "gateway/cli/troubleshoot/peer_checks.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/commands/intention_text.hpp"
#include "gateway/cli/commands/peer_names.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/legacy_errors.hpp"
#include "messages/mesh/reasons.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

// Empty if the token cannot read it, or it does not exist.
boost::json::object peering_or_empty(const api_client& client, const std::string& peer) {
  const auto answer = client.expect<json_object>("GET", "/v1/peering/" + escape(peer, false));
  return answer ? answer->value : boost::json::object();
}

// `served` is a sidecar's ProxyConfig or a TerminatedService.
template <class Served>
void check_sources(const api_client& client, const Served& served, diagnosis& to) {
  std::set<std::string> seen;
  for (const auto& each : served.peers())
    seen.insert(each.peer());
  for (const auto& rule : served.intentions()) {
    const auto& peer = rule.source_peer();
    if (peer.empty() || !seen.insert(peer).second)
      continue;
    const auto named = "The intention " + intention_summary(rule);
    const auto known = peering_names(client);
    if (peer != messages::folded(peer))
      to.fail(
          named + " can deny but not allow: peer names are in lower case.",
          "Correct the Peer in the service-intentions entry of " + rule.destination_name() + ".");
    else if (!known)
      to.note(fmt::format(
          "{} matches no caller: there is no established peering \"{}\", or the service is not "
          "exported to it. A token with peering:read shows which",
          named, peer));
    else if (!has_name(*known, peer))
      to.fail(fmt::format("{} matches no caller: there is no peering \"{}\".{}", named, peer,
                          name_suggestion(peer, *known)),
              fmt::format("Correct the Peer in the service-intentions entry of {}, or establish "
                          "that peering.",
                          rule.destination_name()));
    else
      to.note(
          fmt::format("{} matches no caller until the service is exported to {} and that peering "
                      "is established",
                      named, peer));
  }
}

void explain_missing_peering(const api_client& client, const std::string& peer, diagnosis& to) {
  const auto known = peering_names(client);
  if (known && !has_name(*known, peer))
    return to.fail(
        fmt::format("There is no peering \"{}\".{}", peer, name_suggestion(peer, *known)),
        "Correct the peer in the upstream or the service-resolver, or establish that peering.");
  const auto state = text_at(peering_or_empty(client, peer), "State");
  to.fail(fmt::format("No peering \"{}\" is established{}", peer,
                      state.empty() ? "" : ": it is " + state),
          "Check the name with `peering list`. Run `peering generate-token` in one cluster and "
          "`peering establish` in the other.");
}

// A peer sends its mesh gateways as NAME-sidecar-proxy of each exported mesh service.
void explain_missing_gateways(const api_client& client, const messages::ProxyTarget& target,
                              diagnosis& to) {
  const auto& peer = target.peer().peer();
  const auto& service = target.service();
  const auto listed = client.expect<json_object>("GET", "/v1/catalog/services", {{"peer", peer}});
  if (!listed)
    return to.skip("The imports from peer " + peer + ": " + excerpt(listed.error().detail),
                   "Run this again when the servers respond.");
  std::vector<std::string> imports;
  for (const auto& each : listed->value)
    imports.emplace_back(each.key());
  const auto is_gateway = [](const auto& name) { return name.ends_with("-sidecar-proxy"); };
  const bool has_gateway = std::ranges::any_of(imports, is_gateway);
  std::erase_if(imports, is_gateway);
  const auto add_sidecar = fmt::format(
      "register {} with connect.sidecar_service, or link it to a terminating gateway.", service);
  if (!has_name(imports, service))
    to.fail(fmt::format("Peer {} exports no instance of {}.{}", peer, service,
                        name_suggestion(service, imports)),
            fmt::format("In that cluster, run `services export -name={} -consumer-peers=NAME` with "
                        "its name for this one, and check that the service is registered and a "
                        "mesh gateway runs. ACLs hide imports from a token without service:read.",
                        service));
  else if (has_gateway)
    to.fail(fmt::format("Peer {} exports {} and has a mesh gateway, but the service is not in its "
                        "mesh",
                        peer, service),
            "In that cluster, " + add_sidecar);
  else
    to.fail(fmt::format("Peer {} exports {}, but announces no mesh gateway for any service", peer,
                        service),
            "In that cluster, start one with `connect proxy -gateway mesh -register`. If one is "
            "registered, " +
                add_sidecar);
}

}  // namespace

void check_intention_peers(const api_client& client, const messages::ProxyConfig& config,
                           diagnosis& to) {
  check_sources(client, config, to);
  for (const auto& each : config.terminated())
    check_sources(client, each, to);
}

void check_peering_state(const api_client& client, const std::string& peer, diagnosis& to) {
  const auto answer =
      client.expect<json_object>("GET", "/v1/peering/" + escape(peer, false), {}, {}, {200, 404});
  // A proxy's own token rarely has peering:read, so this must not spoil the result.
  if (!answer)
    return to.note(fmt::format("Not checked: whether the imports from peer {} are current: {}",
                               peer, excerpt(answer.error().detail)));
  const auto& peering = answer->value;
  const auto state = text_at(peering, "State");
  const auto status = object_at(peering, "StreamStatus");
  const auto problem = excerpt(text_at(status, "Problem"));
  const auto since = text_at(status, "SyncedUntil");
  if (state == "FAILING")
    to.fail(fmt::format("The peering {} is FAILING, so its imported instances and their health are "
                        "stale{}{}",
                        peer, since.empty() ? "" : " since " + since,
                        problem.empty() ? "" : ": " + problem),
            "Run `peering list` in both clusters: the dialer shows why it cannot connect to the "
            "other's gRPC TLS port.");
  else if (state == "ESTABLISHING")
    to.note("The peering " + peer + " is ESTABLISHING, so its imports may be incomplete");
  else if (state == "ACTIVE" && !problem.empty())
    to.note("The peering " + peer + " is ACTIVE, with a problem: " + problem);
  else if (state == "ACTIVE")
    to.pass("The peering " + peer + " is ACTIVE");
}

bool explain_missing_import(const api_client& client, const messages::ProxyTarget& target,
                            diagnosis& to) {
  const auto reason = messages::problem_reason(target.problem_reason(), target.problem());
  if (reason == messages::reasons::no_peering)
    explain_missing_peering(client, target.peer().peer(), to);
  else if (reason == messages::reasons::not_exported)
    explain_missing_gateways(client, target, to);
  else
    return false;
  return true;
}

}  // namespace troupe::gateway::cli
