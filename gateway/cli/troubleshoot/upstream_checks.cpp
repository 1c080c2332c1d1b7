// Why a proxy cannot reach an upstream: intentions, instances, health checks and their sidecars.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/commands/intention_text.hpp"
#include "gateway/cli/commands/proxy_lookup.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/table.hpp"
#include "gateway/cli/troubleshoot/agent_checks.hpp"
#include "gateway/cli/troubleshoot/application_checks.hpp"
#include "gateway/cli/troubleshoot/peer_checks.hpp"
#include "gateway/cli/troubleshoot/sidecar_trial.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/legacy_errors.hpp"
#include "messages/mesh/reasons.hpp"
#include "messages/mesh/service_spelling.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::cli {

namespace {

// Of one target, so that the report stays readable and quick.
constexpr int instances_examined = 8;

int healthy_endpoints(const messages::ProxyTarget& target) {
  return static_cast<int>(
      std::ranges::count_if(target.endpoints(), [](const auto& each) { return each.healthy(); }));
}

// Each list is a target that routes or splits lead to, followed by its failover targets.
std::set<std::vector<std::string>> failover_lists(const messages::ProxyUpstream& upstream) {
  std::set<std::vector<std::string>> lists;
  for (const auto& [name, node] : upstream.chain().nodes()) {
    if (!node.has_resolver())
      continue;
    std::vector list{node.resolver().target()};
    const auto& others = node.resolver().failover().targets();
    list.insert(list.end(), others.begin(), others.end());
    std::erase_if(list, [&upstream](const auto& id) { return upstream.targets().count(id) == 0; });
    if (!list.empty())
      lists.insert(std::move(list));
  }
  if (!upstream.has_chain()) {
    for (const auto& [id, target] : upstream.targets())
      lists.insert(std::vector{id});
  }
  return lists;
}

const messages::ChainTarget& chain_target(const messages::ProxyUpstream& upstream,
                                          const std::string& id) {
  const auto found = upstream.chain().targets().find(id);
  return found == upstream.chain().targets().end() ? messages::ChainTarget::default_instance()
                                                   : found->second;
}

std::string target_label(const messages::ProxyTarget& target, const messages::ChainTarget& chain) {
  if (target.has_peer())
    return fmt::format("{} of peer {}", target.service(), target.peer().peer());
  const auto& subset = chain.service_subset();
  return fmt::format("{}{} in {}", subset.empty() ? "" : "subset " + subset + " of ",
                     target.service(), target.datacenter());
}

template <class UpstreamOrTarget>
bool is_denial(const UpstreamOrTarget& of) {
  return messages::problem_reason(of.problem_reason(), of.problem()) ==
         messages::error_reason::permission_denied;
}

const char* target_remedy(const messages::ProxyTarget& target) {
  if (messages::problem_reason(target.problem_reason(), target.problem()) ==
      messages::reasons::no_mesh_gateway)
    return "Start one there with `connect proxy -gateway mesh -register`, or change the upstream's "
           "mesh gateway mode.";
  return "Check the upstream's name, datacenter and mesh gateway mode, and that the servers are "
         "reachable. The agent's log has more.";
}

const char* sidecar_remedy(sidecar_fault fault) {
  switch (fault) {
    case sidecar_fault::unreachable:
      return "Start that sidecar, and check that no firewall blocks its port from this host.";
    case sidecar_fault::dates:
      return "Check both hosts' clocks, and troubleshoot that proxy: it may get no updates.";
    case sidecar_fault::roots:
      return "That proxy belongs to another cluster, or missed a CA rotation. Troubleshoot it.";
    default:
      return "Something else listens at the registered address. Correct the registration.";
  }
}

bool is_not_critical(const json_object& instance) {
  return std::ranges::none_of(objects_in(instance, "Checks"), [](const auto& check) {
    return text_at(check, "Status") == "critical";
  });
}

class upstream_checker {
 public:
  upstream_checker(const api_client& client, const messages::ProxyConfig& config, diagnosis& to)
      : client_(client), config_(config), to_(to) {}

  void check(const messages::ProxyUpstream& upstream) {
    to_.begin_section("Upstream " + upstream.name());
    if (is_denial(upstream))
      report_denial("Its routes and instances", upstream.problem(),
                    upstream.definition().destination_name());
    else if (!upstream.problem().empty())
      to_.fail("It cannot be resolved: " + excerpt(upstream.problem()),
               "Correct the upstream or its config entries.");
    std::set<std::string> services;
    std::set<std::string> peers;
    for (const auto& [id, target] : upstream.targets()) {
      if (target.has_peer() && peers.insert(target.peer().peer()).second)
        check_peering_state(client_, target.peer().peer(), to_);
      if (target.has_peer())
        to_.note("Not checked: the intentions of peer " + target.peer().peer() +
                 ", which decide about " + target.service());
      else if (!chain_target(upstream, id).external())
        services.insert(upstream.has_destination() ? upstream.definition().destination_name()
                                                   : target.service());
    }
    for (const auto& service : services)
      check_intention(service);
    for (const auto& list : failover_lists(upstream))
      check_targets(upstream, list);
  }

  void check_intention(const std::string& destination) {
    const auto& proxy = config_.service().proxy();
    const auto& source = proxy.destination_service_name().empty()
                             ? config_.service().service()
                             : proxy.destination_service_name();
    const auto pair = source + " => " + destination;
    const auto answer = client_.expect<messages::IntentionCheck>(
        "GET", "/v1/connect/intentions/check",
        {{"source", source}, {"destination", destination}, {"explain", ""}});
    if (!answer)
      return to_.skip("The intentions for " + pair + ": " + excerpt(answer.error().detail),
                      "Use a token with intention:read on " + destination + ".");
    const auto& checked = answer->value;
    const auto remedy =
        fmt::format("To allow it: `intention create -allow -replace {} {}`.", source, destination);
    if (checked.intentions().empty()) {
      if (checked.allowed())
        return to_.pass("The default policy allows " + pair);
      return to_.fail("No intention matches " + pair + ", and the default policy denies", remedy);
    }
    const auto& rule = checked.intentions(0);
    const auto named = "The intention " + intention_summary(rule);
    const auto allows = [](const auto& permission) { return permission.action() == "allow"; };
    if (checked.allowed())
      to_.pass(named + " allows " + pair);
    else if (rule.permissions().empty())
      to_.fail(named + " denies " + pair, remedy);
    else if (config_.default_allow() || std::ranges::any_of(rule.permissions(), allows))
      to_.note(named +
               " decides for each request: Envoy responds to a denied one with 403, and "
               "the built-in proxy denies all");
    else
      to_.fail(named + " allows no request",
               "Add a permission that allows it to the service-intentions entry of " + destination +
                   ".");
    if (!rule.jwt().providers().empty())
      to_.note(named + " requires a JWT");
  }

 private:
  void report_denial(const std::string& what, const std::string& why, const std::string& service) {
    const auto grant =
        " service:read on " + service + " and node:read on its nodes. A service identity has both.";
    if (config_.inspected() == "running")
      to_.fail(what + " are hidden from the proxy: " + excerpt(why),
               "Give the proxy's token" + grant);
    else
      to_.skip(what + ": " + excerpt(why), "Give this token, and the proxy's," + grant);
  }

  void check_targets(const messages::ProxyUpstream& upstream,
                     const std::vector<std::string>& list) {
    const auto& targets = upstream.targets();
    const auto serving = std::ranges::find_if(
        list, [&targets](const std::string& id) { return healthy_endpoints(targets.at(id)) > 0; });
    if (serving == list.end()) {
      for (const auto& id : list)
        explain_outage(targets.at(id), chain_target(upstream, id));
      return;
    }
    const auto& target = targets.at(*serving);
    const auto label = target_label(target, chain_target(upstream, *serving));
    if (serving != list.begin())
      to_.note(fmt::format(
          "{} has no healthy instance, so traffic fails over",
          target_label(targets.at(list.front()), chain_target(upstream, list.front()))));
    if (target.problem_reason() == messages::spelling_reason)
      return to_.fail("The " + excerpt(target.problem()), "Correct the upstream's name.");
    const auto& mode = target.mesh_gateway();
    to_.pass(fmt::format("{} has {} healthy of {} {}", label, healthy_endpoints(target),
                         target.endpoints_size(),
                         mode.empty() ? "instances" : mode + " mesh gateways"));
    if (client_.runs_in_agent())
      return;
    if (!mode.empty())
      check_gateways(target);
    else if (!target.external())
      check_sidecars(target);
  }

  // A gateway passes the handshake on, so the certificate is that of a sidecar behind it.
  void check_gateways(const messages::ProxyTarget& target) {
    int tried = 0;
    for (const auto& endpoint : target.endpoints()) {
      if (!endpoint.healthy() || ++tried > instances_examined)
        continue;
      const auto trial = try_sidecar(endpoint.address(), endpoint.port(), config_, target);
      const auto place =
          "the mesh gateway at " +
          messages::host_port(endpoint.address(), static_cast<std::uint16_t>(endpoint.port()));
      const auto detail = excerpt(trial.detail);
      if (trial.fault == sidecar_fault::none)
        to_.pass("A sidecar with a valid certificate responds through " + place);
      else if (trial.fault == sidecar_fault::unreachable)
        to_.fail(fmt::format("Cannot connect to {}: {}", place, detail),
                 "Start that gateway, and check its address and the firewalls on the way.");
      else if (trial.fault == sidecar_fault::no_tls)
        to_.fail(fmt::format("No sidecar responds through {}: {}", place, detail),
                 "Troubleshoot the gateways on both sides, and the destination's proxy.");
      else
        to_.fail(fmt::format("The certificate of the sidecar behind {} {}", place, detail),
                 sidecar_remedy(trial.fault));
    }
  }

  void check_sidecars(const messages::ProxyTarget& target) {
    int tried = 0;
    int good = 0;
    std::set<std::pair<std::string, int>> on_this_host;
    for (const auto& endpoint : target.endpoints()) {
      if (!endpoint.healthy() || tried == instances_examined)
        continue;
      ++tried;
      const auto trial = try_sidecar(endpoint.address(), endpoint.port(), config_, target);
      const auto place =
          messages::host_port(endpoint.address(), static_cast<std::uint16_t>(endpoint.port()));
      const auto detail = excerpt(trial.detail);
      if (trial.fault == sidecar_fault::none && is_address_of_this_host(endpoint.address()))
        on_this_host.emplace(endpoint.address(), endpoint.port());
      if (trial.fault == sidecar_fault::none)
        ++good;
      else if (trial.fault == sidecar_fault::unreachable)
        to_.fail(fmt::format("Cannot connect to its sidecar at {}: {}", place, detail),
                 sidecar_remedy(trial.fault));
      else if (trial.fault == sidecar_fault::no_tls)
        to_.fail(fmt::format("The TLS handshake with its sidecar at {} failed: {}", place, detail),
                 sidecar_remedy(trial.fault));
      else
        to_.fail(fmt::format("The certificate of its sidecar at {} {}", place, detail),
                 sidecar_remedy(trial.fault));
    }
    if (good == tried)
      to_.pass(fmt::format("Its sidecars present valid certificates ({} tried)", tried));
    if (const int unchecked = good - check_applications(target, on_this_host); unchecked > 0)
      to_.note(fmt::format(
          "Not checked: whether the applications of {} instances listen. Run this on their hosts",
          unchecked));
  }

  // Of the sidecars with these addresses and ports. Returns how many it has found.
  int check_applications(const messages::ProxyTarget& target,
                         const std::set<std::pair<std::string, int>>& sidecars) {
    if (sidecars.empty())
      return 0;
    const auto answer =
        client_.expect<object_list>("GET", "/v1/health/connect/" + escape(target.service(), false),
                                    {{"dc", target.datacenter()}, {"merge-central-config", ""}});
    if (!answer)
      return 0;
    int found = 0;
    for (const auto& instance : answer->value) {
      const auto service = object_at(instance, "Service");
      auto address = text_at(service, "Address");
      if (address.empty())
        address = text_at(object_at(instance, "Node"), "Address");
      if (!sidecars.contains({address, port_at(service, "Port")}))
        continue;
      ++found;
      // A native service or a terminating gateway has no application behind it.
      messages::ServiceProxy proxy;
      if (text_at(service, "Kind") == "connect-proxy" &&
          messages::from_json(boost::json::serialize(object_at(service, "Proxy")), proxy,
                              {.ignore_unknown = true}))
        check_application(proxy, to_);
    }
    return found;
  }

  messages::result<object_list> instances(const char* view, const messages::ProxyTarget& target,
                                          const std::string& filter = {}) const {
    api_client::parameters query{{"dc", target.datacenter()}};
    if (target.has_peer())
      query = {{"peer", target.peer().peer()}};
    if (!filter.empty())
      query.emplace_back("filter", filter);
    const auto answer = client_.expect<object_list>(
        "GET", fmt::format("/v1/health/{}/{}", view, escape(target.service(), false)),
        std::move(query));
    if (!answer)
      return answer.error();
    return answer->value;
  }

  void explain_outage(const messages::ProxyTarget& target, const messages::ChainTarget& chain) {
    const auto label = target_label(target, chain);
    if (is_denial(target))
      return report_denial("The instances of " + label, target.problem(), target.service());
    if (target.has_peer() && explain_missing_import(client_, target, to_))
      return;
    if (!target.problem().empty())
      return to_.fail("The instances of " + label + " are not known: " + excerpt(target.problem()),
                      target_remedy(target));
    const auto filter = target.has_peer() ? std::string() : chain.subset().filter();
    const auto selected = instances("connect", target, filter);
    const auto in_mesh = selected ? instances("connect", target) : selected.error();
    const auto all = in_mesh ? instances("service", target) : in_mesh.error();
    if (!all)
      to_.fail(label + " has no healthy instance, and the cause is not known: " +
                   excerpt(all.error().detail),
               "Check that the datacenter is reachable.");
    else if (!target.mesh_gateway().empty() && std::ranges::any_of(*selected, is_not_critical))
      to_.fail(label + " has healthy instances, but a mesh gateway on the way is not healthy",
               "See the checks of the mesh gateways on both sides.");
    else if (target.endpoints_size() < std::ssize(*selected) &&
             std::ranges::any_of(*selected, is_not_critical))
      report_denial("The healthy instances of " + label, "your token sees more of them",
                    target.service());
    else if (!selected->empty())
      report_failing_checks(label, *selected);
    else if (!in_mesh->empty())
      to_.fail(
          fmt::format("No instance matches {}: {}", label, filter),
          "Correct the filter in the service-resolver, or the tags and metadata of the sidecars.");
    else if (!all->empty())
      to_.fail(fmt::format("{} has {} instances, but none has a sidecar", label, all->size()),
               "Register it with connect.sidecar_service, or link it to a terminating gateway.");
    else
      to_.fail(
          label + " has no instance",
          "Register the service, or correct its name. ACLs hide instances from a token without "
          "service:read and node:read.");
  }

  void report_failing_checks(const std::string& label, const object_list& found) {
    to_.fail(fmt::format("{} has no healthy instance, of {}", label, found.size()),
             "Make these checks pass:");
    for (std::size_t i = 0; i < found.size() && i < instances_examined; ++i) {
      for (const auto& check : objects_in(found[i], "Checks")) {
        if (text_at(check, "Status") == "passing")
          continue;
        const auto output = text_at(check, "Output");
        to_.note(fmt::format("Check {} on node {} is {}: {}", text_at(check, "CheckID"),
                             text_at(check, "Node"), text_at(check, "Status"),
                             excerpt(output.empty() ? text_at(check, "Notes") : output)));
      }
    }
  }

  const api_client& client_;
  const messages::ProxyConfig& config_;
  diagnosis& to_;
};

std::string local_address_of(const messages::ProxyUpstream& upstream) {
  const auto& definition = upstream.definition();
  if (definition.local_bind_port() != 0)
    return messages::host_port(
        definition.local_bind_address().empty() ? "127.0.0.1" : definition.local_bind_address(),
        static_cast<std::uint16_t>(definition.local_bind_port()));
  if (!definition.local_bind_socket_path().empty())
    return definition.local_bind_socket_path();
  const auto& addresses = upstream.virtual_addresses();
  return addresses.empty() ? "-" : fmt::format("{}", fmt::join(addresses, ","));
}

}  // namespace

void check_upstreams(const api_client& client, const messages::ProxyConfig& config,
                     const std::string& name, diagnosis& to) {
  upstream_checker checker(client, config, to);
  bool is_found = name.empty();
  for (const auto& upstream : config.upstreams()) {
    if (name.empty() || upstream.name() == name ||
        upstream.definition().destination_name() == name) {
      is_found = true;
      checker.check(upstream);
    }
  }
  if (is_found)
    return;
  to.begin_section("Upstream " + name);
  const char* remedy = "Add it to the upstreams in the proxy's registration.";
  if (config.service().kind() != "connect-proxy")
    remedy = "Add it to the gateway's config entry or routes.";
  else if (config.service().proxy().mode() == "transparent")
    remedy = "A transparent proxy gets the registered services that intentions allow it.";
  to.fail("The proxy has no upstream " + name, remedy);
  checker.check_intention(name);
}

std::string list_upstreams(const messages::ProxyConfig& config) {
  std::vector<std::vector<std::string>> rows{
      {"Upstream", "Address", "Target", "Healthy", "Problem"}};
  for (const auto& upstream : config.upstreams()) {
    const auto name = printable_name(upstream.name());
    const auto address = printable_name(local_address_of(upstream));
    if (upstream.targets().empty())
      rows.push_back({name, address, "-", "-", excerpt(upstream.problem())});
    const std::map<std::string, messages::ProxyTarget> sorted(upstream.targets().begin(),
                                                              upstream.targets().end());
    for (const auto& [id, target] : sorted)
      rows.push_back({name, address, printable_name(id),
                      fmt::format("{}/{}", healthy_endpoints(target), target.endpoints_size()),
                      excerpt(target.problem())});
  }
  return table(rows);
}

}  // namespace troupe::gateway::cli
