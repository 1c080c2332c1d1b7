#include "actors/problems/check_rules.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::actors::problems {

namespace {

using m::acl::resource;
using role = failing_check::role;

constexpr std::size_t services_named_max = 3;
constexpr std::size_t causes_named_max = 3;

struct cause {
  draft problem;
  const failing_check* main = nullptr;
  std::string_view runbook = {};
  unix_time since = unix_time::max();
  std::set<const affected_instance*> instances = {};
  std::vector<const cause*> parts = {};  // of a service's entry: the nodes that it stands for
};

std::set<std::string> services_in(const cause& of) {
  std::set<std::string> services;
  for (const auto* instance : of.instances)
    services.insert(instance->service);
  return services;
}

std::string detail_of(const cause& of) {
  std::vector<std::string> texts;
  const auto& text = of.main->text.empty() ? of.main->name : of.main->text;
  if (of.problem.kind == "service_check")
    texts.push_back(text + (of.main->text.empty() ? " (on " : " (" + of.main->name + " on ") +
                    of.problem.node + ")");
  else if (of.parts.empty())
    return text;
  for (std::size_t at = 0; at < std::min(of.parts.size(), causes_named_max); ++at)
    texts.push_back(of.parts[at]->problem.title);
  if (of.parts.size() > causes_named_max)
    texts.push_back(fmt::format("and {} more", of.parts.size() - causes_named_max));
  return fmt::format("{}", fmt::join(texts, "; "));
}

bool is_outage_of_node(const cause& of) {
  return of.main->is <= role::exclusion && of.problem.service.empty() &&
         of.problem.severity != maintenance;
}

auto weight_of(const failing_check& check) {
  return std::tuple(!check.is_critical, check.is, !check.sidecar.empty(), check.text.empty());
}

bool has_role(const std::vector<failing_check>& checks, role wanted) {
  return std::ranges::any_of(checks, [&](const auto& each) { return each.is == wanted; });
}

// Whether an alias check only repeats one of these.
bool repeats(const failing_check& alias, const std::vector<failing_check>& checks) {
  return std::ranges::any_of(checks, [&](const auto& each) {
    return each.is != role::alias && (each.is_critical || !alias.is_critical);
  });
}

void count_instance(const affected_node& node, const affected_instance& instance,
                    lost_capacity& into) {
  const auto any = [&](auto test) {
    const auto counts = [&](const failing_check& each) { return each.is_critical && test(each); };
    return std::ranges::any_of(node.checks, counts) || std::ranges::any_of(instance.checks, counts);
  };
  if (any([](const auto& each) { return each.is == role::maintenance; }))
    ++into.planned;
  else if (any([](const auto& each) { return !each.is_starting; }))
    ++into.failed;
  else if (any([](const auto& each) { return each.has_run && each.is != role::alias; }))
    ++into.starting;
  else if (any([](const auto&) { return true; }))
    ++into.unchecked;
}

class check_grouping {
 public:
  check_grouping(const failing_checks& failing, const may_read& may, bool reads_all_nodes)
      : failing_(failing), may_(may), reads_all_nodes_(reads_all_nodes) {}

  check_problems run() {
    for (const auto& [key, node] : failing_.nodes) {
      if (may_(resource::node, node.name))
        add_node(node);
      else
        out_.has_hidden = true;
    }
    merge_by_service();
    for (auto& [id, each] : causes_) {
      const auto services = services_in(each);
      const auto has_entry = [this](const auto& service) { return merged_.contains(service); };
      if (!is_outage_of_node(each) || services.empty() || !std::ranges::all_of(services, has_entry))
        out_.problems.push_back(describe(each));
    }
    for (const auto& each : failing_.unheld_tags) {
      if (reads_all_nodes_ && may_(resource::service, each.service()))
        out_.problems.push_back(each);
      else
        out_.has_hidden = true;
    }
    if (failing_.is_truncated)
      out_.problems.push_back(unchecked("all health checks", "Too many are failing"));
    return std::move(out_);
  }

 private:
  cause& add(draft problem, const failing_check& check) {
    auto& found = causes_[problem_id(problem.kind, problem.subject, problem.service)];
    if (found.main == nullptr || weight_of(check) < weight_of(*found.main)) {
      found.problem = std::move(problem);
      found.main = &check;
    }
    if (found.runbook.empty())
      found.runbook = check.runbook;
    found.since = std::min(found.since, check.since);
    return found;
  }

  cause& add_of_node(const std::string& node, const failing_check& check) {
    const auto as = [&](std::string_view kind, std::string_view severity,
                        const std::string& text) -> cause& {
      return add({kind,
                  severity,
                  "Node " + node + text,
                  {},
                  node,
                  {},
                  node,
                  {},
                  kind == "node_down" ? std::vector{node} : std::vector<std::string>()},
                 check);
    };
    switch (check.is) {
      case role::gossip:
        return as("node_down", warning, " is down");
      case role::exclusion:
        return as("node_unresponsive", warning, " is unresponsive");
      case role::rejection:
        return as("agent_rejected", critical, " runs Consul, and no server serves it");
      case role::maintenance:
        return as("maintenance", maintenance, " is in maintenance");
      default:
        return as("node_check", warning, ": " + check.name);
    }
  }

  cause& add_of_instance(const std::string& node, const std::string& id, const std::string& service,
                         const failing_check& check) {
    if (check.is == role::exclusion)
      return add_of_node(node, check);
    if (check.is == role::maintenance)
      return add({"maintenance",
                  maintenance,
                  service + " is in maintenance on " + node,
                  {},
                  node,
                  service,
                  node,
                  {},
                  {"-service", check.sidecar.empty() ? id : ""}},
                 check);
    const auto title = check.sidecar.empty() ? service : "The sidecar of " + service;
    return add({"service_check", warning, title, {}, node, service, {}, {}, {service}}, check);
  }

  // A node that is down or in maintenance explains all else that fails on it.
  void add_node(const affected_node& node) {
    const bool is_out =
        has_role(node.checks, role::gossip) || has_role(node.checks, role::maintenance);
    std::set<cause*> own;
    for (const auto& check : node.checks) {
      if (!is_out || check.is == role::gossip || check.is == role::maintenance)
        own.insert(&add_of_node(node.name, check));
    }
    if (has_role(node.checks, role::maintenance)) {
      for (auto* each : own)
        each->problem.severity = maintenance;
    }
    for (const auto& [id, instance] : node.instances) {
      if (!may_(resource::service, instance.service)) {
        out_.has_hidden = out_.has_hidden || (!is_out && !instance.checks.empty());
        continue;
      }
      auto causes = own;
      add_instance(node, id, instance, is_out, causes);
      for (auto* each : causes)
        each->instances.insert(&instance);
    }
  }

  void add_instance(const affected_node& node, const std::string& id,
                    const affected_instance& instance, bool is_node_out, std::set<cause*>& causes) {
    const bool is_out = is_node_out || has_role(instance.checks, role::maintenance);
    bool is_down = std::ranges::any_of(node.checks, &failing_check::is_critical);
    for (const auto& check : instance.checks) {
      if ((is_out && check.is != role::maintenance) ||
          (check.is == role::alias &&
           (repeats(check, instance.checks) || repeats(check, node.checks))))
        continue;
      if (!check.sidecar.empty() && !may_(resource::service, check.sidecar)) {
        out_.has_hidden = true;
        continue;
      }
      is_down = is_down || check.is_critical;
      if (!is_rollout(instance.service, check))
        causes.insert(&add_of_instance(node.name, id, instance.service, check));
    }
    down_[instance.service] += is_down ? 1 : 0;
  }

  // Every pod starts unready, and Kubernetes keeps others running meanwhile.
  bool is_rollout(const std::string& service, const failing_check& check) const {
    return check.is_of_pod && check.is_starting &&
           capacities_.at(service).down() < failing_.instance_counts.at(service);
  }

  // A service with several causes gets one entry for all of them. Servers have their own kinds.
  void merge_by_service() {
    std::map<std::string, std::vector<const cause*>> of_nodes;
    for (const auto& [id, each] : causes_) {
      if (each.problem.severity == maintenance)
        continue;
      for (const auto& service : services_in(each)) {
        unplanned_.insert(service);
        if (each.problem.service.empty() && each.main->is_critical && service != "consul")
          of_nodes[service].push_back(&each);
      }
    }
    for (auto& [service, parts] : of_nodes) {
      const auto own = causes_.find(problem_id("service_check", {}, service));
      if (own == causes_.end() && parts.size() == 1)
        continue;
      std::ranges::stable_sort(parts, {}, [](const auto* each) { return each->main->is; });
      const auto& first = *parts.front();
      auto& entry = own != causes_.end() ? own->second
                                         : add({.kind = first.problem.kind,
                                                .severity = warning,
                                                .title = service,
                                                .service = service,
                                                .arguments = first.problem.arguments},
                                               *first.main);
      for (const auto* part : parts) {
        entry.since = std::min(entry.since, part->since);
        std::ranges::copy_if(
            part->instances, std::inserter(entry.instances, entry.instances.end()),
            [&entry](const auto* each) { return each->service == entry.problem.service; });
      }
      entry.parts = std::move(parts);
      merged_.insert(service);
    }
  }

  // The only rule for the severity of a service.
  m::AffectedService judge(const std::string& service) const {
    const auto down = down_.at(service);
    const auto total = std::max(down, failing_.instance_counts.at(service));
    auto severity = unplanned_.contains(service) || down == total ? warning : maintenance;
    if (capacities_.at(service).is_critical(total) ||
        (failing_.is_truncated && down > 0 && unplanned_.contains(service)))
      severity = critical;
    m::AffectedService judged;
    judged.set_name(service);
    judged.set_severity(std::string(severity));
    if (reads_all_nodes_) {
      judged.set_healthy(static_cast<int>(total - down));
      judged.set_expected(static_cast<int>(total));
    }
    return judged;
  }

  m::Problem describe(cause& of) const {
    of.problem.detail = detail_of(of);
    auto problem = make_problem(of.problem);
    problem.set_since(of.since.count());
    problem.set_runbook(std::string(of.runbook));
    const auto services = services_in(of);
    for (const auto* part : of.parts) {
      if (is_outage_of_node(*part))
        problem.add_explains(problem_id("agent", part->problem.node));
    }
    if (is_outage_of_node(of)) {
      problem.add_explains(problem_id("agent", problem.node()));
      if (services.empty() || services == std::set<std::string>{"consul"})
        problem.add_caused_by(problem_id("server_unreachable", problem.node()));
    }
    if (services.empty())
      return problem;
    const bool is_down = of.main->is_critical || !of.parts.empty();
    problem.set_impact(counted(of.instances.size(), "instance") +
                       (is_down ? " affected" : " with a warning"));
    for (const auto& service : services) {
      if (problem.service().empty() && merged_.contains(service))
        continue;
      const auto& judged = *problem.add_services() = judge(service);
      if (is_down && problem.severity() == warning && judged.severity() == critical)
        problem.set_severity(std::string(critical));
    }
    if (is_down && reads_all_nodes_)
      add_outages(services, problem);
    return problem;
  }

  void add_outages(const std::set<std::string>& services, m::Problem& problem) const {
    std::vector<std::string_view> named;
    for (const auto& service : services) {
      const auto down = down_.at(service);
      const auto total = std::max(down, failing_.instance_counts.at(service));
      problem.set_failing_share(std::max(problem.failing_share(),
                                         static_cast<double>(down) / static_cast<double>(total)));
      if (!problem.service().empty())
        problem.set_impact(fmt::format(
            "{}{} of {} healthy", failing_.is_truncated ? "At most " : "", total - down, total));
      if (down < total)
        continue;
      problem.set_services_down(problem.services_down() + 1);
      problem.add_explains(outage_of(service));
      if (named.size() < services_named_max)
        named.emplace_back(service);
    }
    if (named.empty() || !problem.service().empty())
      return;
    const auto more = problem.services_down() - std::ssize(named);
    problem.set_impact(fmt::format("No healthy instance of {}{}; {}", fmt::join(named, ", "),
                                   more > 0 ? fmt::format(" and {} more", more) : "",
                                   problem.impact()));
  }

  const failing_checks& failing_;
  const may_read& may_;
  bool reads_all_nodes_;
  capacity_table capacities_ = capacities_of(failing_);  // also on hidden nodes
  std::map<std::string, cause> causes_;                  // by ID
  std::set<std::string> unplanned_;  // services with a cause other than maintenance
  std::set<std::string> merged_;     // services whose entry stands for nodes
  std::unordered_map<std::string, std::size_t> down_;  // critical instances, by service
  check_problems out_;
};

}  // namespace

capacity_table capacities_of(const failing_checks& failing) {
  capacity_table found;
  for (const auto& [key, node] : failing.nodes) {
    for (const auto& [id, instance] : node.instances)
      count_instance(node, instance, found[instance.service]);
  }
  return found;
}

check_problems group_checks(const failing_checks& failing, const may_read& may,
                            bool reads_all_nodes) {
  return check_grouping(failing, may, reads_all_nodes).run();
}

}  // namespace troupe::actors::problems
