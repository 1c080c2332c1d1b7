#include "actors/cluster/leader/member_reconcile.hpp"

#include <algorithm>
#include <charconv>
#include <string>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/owned_tags.hpp"
#include "messages/cluster/consul_member.hpp"
#include "messages/cluster/server_tags.hpp"

namespace troupe::actors {

namespace {

using messages::HealthCheck;
using messages::Member;
using messages::Node;
using messages::NodeService;
using messages::serf_health_id;

int number(const std::string& text) {
  int value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

// "1.22.7:" names a build without a revision.
std::string version_of(const std::string& build) {
  return build.substr(0, build.find(':'));
}

const char* true_or_false(const std::string& flag) {
  return flag == "1" ? "true" : "false";
}

bool is_server(const Member& member) {
  return messages::tag_of(member, "role") == "consul";
}

NodeService server_service(const Member& member) {
  NodeService service;
  service.set_id("consul");
  service.set_service("consul");
  service.set_port(number(messages::tag_of(member, "port")));
  service.mutable_weights()->set_passing(1);
  service.mutable_weights()->set_warning(1);
  auto& meta = *service.mutable_meta();
  meta["non_voter"] = true_or_false(messages::tag_of(member, "nonvoter"));
  meta["read_replica"] = true_or_false(messages::tag_of(member, "read_replica"));
  meta["raft_version"] = messages::tag_of(member, "raft_vsn");
  meta["serf_protocol_current"] = std::to_string(member.protocol_cur());
  meta["serf_protocol_min"] = std::to_string(member.protocol_min());
  meta["serf_protocol_max"] = std::to_string(member.protocol_max());
  meta["version"] = version_of(messages::tag_of(member, "build"));
  for (const char* port : {"grpc_port", "grpc_tls_port"}) {
    if (number(messages::tag_of(member, port)) > 0)
      meta[port] = messages::tag_of(member, port);
  }
  return service;
}

HealthCheck serf_health(const Member& member) {
  HealthCheck check;
  check.set_node(member.name());
  check.set_check_id(std::string(serf_health_id));
  check.set_name("Serf Health Status");
  const bool well = member.status() != Member::FAILED;
  check.set_status(well ? "passing" : "critical");
  check.set_output(well ? "Agent alive and reachable" : "Agent not live or unreachable");
  return check;
}

Node wanted_node(const Member& member, const member_rows& rows, const Node& self) {
  Node node = member.name() == self.node() ? self : rows.services.node();
  // The catalog refuses another ID for a name that is passing, which would leave a dead host
  // healthy.
  const bool keeps_id = member.status() == Member::FAILED && !node.id().empty();
  if (const auto id = messages::tag_of(member, "id"); !id.empty() && !keeps_id)
    node.set_id(id);
  if (const auto version = version_of(messages::tag_of(member, "build")); !version.empty())
    (*node.mutable_meta())["consul-version"] = version;
  node.set_node(member.name());
  if (!member.addr().empty())
    node.set_address(member.addr());
  node.set_datacenter(self.datacenter());
  node.clear_create_index();
  node.clear_modify_index();
  return node;
}

bool are_equal(const google::protobuf::Map<std::string, std::string>& one,
               const google::protobuf::Map<std::string, std::string>& other) {
  return one.size() == other.size() && std::all_of(one.begin(), one.end(), [&](const auto& pair) {
           const auto found = other.find(pair.first);
           return found != other.end() && found->second == pair.second;
         });
}

// Compares what node_registration() writes.
bool has_node(const member_rows& rows, const Node& wanted) {
  const auto& row = rows.services.node();
  return !row.node().empty() && row.node() == wanted.node() && row.id() == wanted.id() &&
         row.address() == wanted.address() &&
         are_equal(row.tagged_addresses(), wanted.tagged_addresses()) &&
         are_equal(row.meta(), wanted.meta()) &&
         row.locality().SerializeAsString() == wanted.locality().SerializeAsString();
}

bool has_service(const member_rows& rows, const NodeService& wanted) {
  const auto& services = rows.services.services();
  return std::any_of(services.begin(), services.end(), [&](const NodeService& row) {
    return row.id() == wanted.id() && row.port() == wanted.port() &&
           are_equal(row.meta(), wanted.meta());
  });
}

bool has_check(const member_rows& rows, const HealthCheck& wanted) {
  const auto& checks = rows.checks.checks();
  return std::any_of(checks.begin(), checks.end(), [&](const HealthCheck& row) {
    return row.check_id() == wanted.check_id() && row.status() == wanted.status() &&
           row.output() == wanted.output();
  });
}

// The catalog finds nodes in any letter case; to the pool "N1" and "n1" are two members.
bool is_known(const Member& member, const member_rows& rows) {
  return rows.services.node().node() == member.name();
}

messages::Command node_registration(const Node& node) {
  messages::Command command;
  auto& request = *command.mutable_register_();
  request.set_datacenter(node.datacenter());
  request.set_id(node.id());
  request.set_node(node.node());
  request.set_address(node.address());
  *request.mutable_tagged_addresses() = node.tagged_addresses();
  *request.mutable_node_meta() = node.meta();
  if (node.has_locality())
    *request.mutable_locality() = node.locality();
  return command;
}

// Of a server that has returned as a client. No agent syncs this service.
std::optional<messages::Command> drop_server_service(const member_rows& rows, const Node& node) {
  if (std::ranges::none_of(rows.services.services(), [](const NodeService& row) {
        return row.id() == "consul" && row.meta().contains("raft_version");
      }))
    return std::nullopt;
  messages::Command command;
  command.mutable_deregister()->set_datacenter(node.datacenter());
  command.mutable_deregister()->set_node(node.node());
  command.mutable_deregister()->set_service_id("consul");
  return command;
}

std::optional<messages::Command> reconcile_present(const Member& member, const member_rows& rows,
                                                   const Node& self) {
  const auto node = wanted_node(member, rows, self);
  const auto check = serf_health(member);
  const bool node_is_there = has_node(rows, node);
  const bool service_wanted = is_server(member) && member.status() != Member::FAILED;
  const bool service_is_there = !service_wanted || has_service(rows, server_service(member));
  if (node_is_there && service_is_there && has_check(rows, check))
    return is_server(member) || member.status() == Member::FAILED ? std::nullopt
                                                                  : drop_server_service(rows, node);
  auto command = node_registration(node);
  // The agent's own registration may be committed first, and has its metadata and tagged addresses.
  command.mutable_register_()->set_skip_node_update(node_is_there ||
                                                    rows.services.node().node().empty());
  *command.mutable_register_()->mutable_check() = check;
  if (!service_is_there)
    *command.mutable_register_()->mutable_service() = server_service(member);
  return command;
}

// One for each instance, so that a conflict with its agent's newer write affects no other.
std::vector<messages::Command> owned_tag_removals(const member_rows& rows) {
  std::vector<messages::Command> removals;
  for (auto service : rows.services.services()) {
    if (!messages::remove_owned_tags(service))
      continue;
    auto& operation = *removals.emplace_back().mutable_txn()->add_ops()->mutable_service();
    operation.set_verb("cas");
    operation.set_node(rows.services.node().node());
    *operation.mutable_service() = std::move(service);
  }
  return removals;
}

std::optional<messages::Command> reconcile_left(const Member& member, const member_rows& rows,
                                                const Node& self) {
  // A leader that is on its way out is its successor's to remove.
  if (member.name() == self.node() || !is_known(member, rows))
    return std::nullopt;
  messages::Command command;
  command.mutable_deregister()->set_datacenter(self.datacenter());
  command.mutable_deregister()->set_node(member.name());
  return command;
}

}  // namespace

bool is_shown_as_failed(const member_rows& rows) {
  return std::ranges::any_of(rows.checks.checks(), [](const HealthCheck& row) {
    return row.check_id() == serf_health_id && row.status() == "critical";
  });
}

Member left_member(const std::string& name) {
  Member member;
  member.set_name(name);
  member.set_status(Member::LEFT);
  return member;
}

Member silent_member(const std::string& name) {
  Member member;
  member.set_name(name);
  member.set_status(Member::FAILED);
  (*member.mutable_tags())["role"] = "node";
  return member;
}

std::optional<messages::Command> free_name(const Member& member, const member_rows& rows) {
  const auto& holder = rows.services.node();
  const auto id = messages::tag_of(member, "id");
  const bool is_present = member.status() == Member::ALIVE || member.status() == Member::LEAVING;
  if (!is_present || id.empty() || holder.id().empty() || holder.id() == id ||
      !is_known(member, rows))
    return std::nullopt;
  const auto& checks = rows.checks.checks();
  const bool seems_well = std::any_of(checks.begin(), checks.end(), [](const HealthCheck& row) {
    return row.check_id() == serf_health_id && row.status() != "critical";
  });
  if (!seems_well)
    return std::nullopt;
  Member gone = member;
  gone.set_status(Member::FAILED);
  auto command = node_registration(holder);
  command.mutable_register_()->set_skip_node_update(true);
  *command.mutable_register_()->mutable_check() = serf_health(gone);
  return command;
}

std::optional<messages::Command> reconcile_member(const Member& member, const member_rows& rows,
                                                  const Node& self) {
  // Whoever is in the pool without being an agent is not brought into the catalog.
  const bool is_agent = is_server(member) || messages::tag_of(member, "role") == "node";
  if (!is_agent && member.status() != Member::LEFT)
    return std::nullopt;
  switch (member.status()) {
    case Member::ALIVE:
    case Member::LEAVING:
      return reconcile_present(member, rows, self);
    case Member::FAILED:
      // Nobody knew it before it failed: then there is nothing that fails.
      if (!is_known(member, rows))
        return std::nullopt;
      return reconcile_present(member, rows, self);
    case Member::LEFT:
      return reconcile_left(member, rows, self);
    default:
      return std::nullopt;
  }
}

std::vector<messages::Command> reconcile_steps(const Member& member, const member_rows& rows,
                                               const Node& self) {
  const auto command = reconcile_member(member, rows, self);
  if (!command)
    return {};
  std::vector<messages::Command> steps;
  // First, or a former server would be healthy in that service again.
  if (command->has_register_() && !is_server(member) && member.status() != Member::FAILED) {
    if (const auto drop = drop_server_service(rows, wanted_node(member, rows, self)))
      steps.push_back(*drop);
  }
  const auto freed = free_name(member, rows);
  if (freed)
    steps.push_back(*freed);
  steps.push_back(*command);
  // Right after a failure, and again before a recovery: the leader may have changed in between.
  const bool has_failed = member.status() == Member::FAILED;
  if (command->has_register_() && (has_failed || freed || is_shown_as_failed(rows))) {
    const auto removals = owned_tag_removals(rows);
    steps.insert(steps.end() - (has_failed ? 0 : 1), removals.begin(), removals.end());
  }
  return steps;
}

void reconcile_rejection(const Member& member, const member_rows& rows,
                         const std::string& rejection, std::vector<messages::Command>& steps) {
  HealthCheck check;
  check.set_node(member.name());
  check.set_check_id(std::string(messages::rejection_check_id));
  check.set_name("Agent Rejected");
  check.set_status("critical");
  check.set_output(rejection);
  if (rejection.empty()) {
    if (std::ranges::count(rows.checks.checks(), check.check_id(), &HealthCheck::check_id) == 0)
      return;
    auto& removal = *steps.emplace_back().mutable_deregister();
    removal.set_datacenter(rows.services.node().datacenter());
    removal.set_node(member.name());
    removal.set_check_id(check.check_id());
    return;
  }
  if (steps.empty() || !steps.back().has_register_()) {
    if (has_check(rows, check))
      return;
    steps.push_back(node_registration(rows.services.node()));
    steps.back().mutable_register_()->set_skip_node_update(true);
  }
  *steps.back().mutable_register_()->add_checks() = std::move(check);
}

}  // namespace troupe::actors
