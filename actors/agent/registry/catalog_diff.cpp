#include "actors/agent/registry/catalog_diff.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <unordered_map>

#include <google/protobuf/util/message_differencer.h>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/node_rows.hpp"

namespace troupe::actors {

namespace {

using google::protobuf::util::MessageDifferencer;
using messages::HealthCheck;
using messages::Node;
using messages::NodeService;

constexpr std::string_view leaders_check = messages::serf_health_id;
constexpr std::string_view leaders_service = "consul";
// The servers' to give: see storage/catalog/virtual_ips.hpp.
constexpr const char* virtual_address_tag = "consul-virtual";
constexpr const char* linked_address_tags = "consul-virtual:";

// Unset and empty messages are the same to the catalog.
NodeService comparable(NodeService service) {
  service.clear_node();
  service.clear_create_index();
  service.clear_modify_index();
  auto& tagged = *service.mutable_tagged_addresses();
  tagged.erase(virtual_address_tag);
  for (auto each = tagged.begin(); each != tagged.end();)
    each = each->first.starts_with(linked_address_tags) ? tagged.erase(each) : std::next(each);
  service.mutable_weights();
  auto& proxy = *service.mutable_proxy();
  proxy.mutable_config();
  proxy.mutable_mesh_gateway();
  proxy.mutable_expose();
  proxy.mutable_transparent_proxy();
  proxy.mutable_access_logs();
  service.mutable_connect();
  service.mutable_locality();
  return service;
}

bool same(const NodeService& a, const NodeService& b) {
  return MessageDifferencer::Equals(comparable(a), comparable(b));
}

// Without the node, the indexes and the service's name and tags, which the catalog fills in. Each
// change of one check brings all of the node's here, and reflection would take ten times as long.
bool same(const HealthCheck& own, const HealthCheck& row, bool with_output) {
  return own.check_id() == row.check_id() && own.name() == row.name() &&
         own.status() == row.status() && own.notes() == row.notes() &&
         (!with_output || own.output() == row.output()) && own.service_id() == row.service_id() &&
         own.type() == row.type() && own.interval() == row.interval() &&
         own.timeout() == row.timeout() && own.exposed_port() == row.exposed_port() &&
         own.peer_name() == row.peer_name() &&
         HealthCheck::GetReflection()->GetUnknownFields(row).empty() &&
         (own.definition().ByteSizeLong() + row.definition().ByteSizeLong() == 0 ||
          MessageDifferencer::Equals(own.definition(), row.definition()));
}

bool same_node(const Node& a, const Node& b) {
  Node left = a;
  Node right = b;
  for (Node* node : {&left, &right}) {
    node->clear_create_index();
    node->clear_modify_index();
    node->clear_datacenter();
    node->mutable_locality();
  }
  return MessageDifferencer::Equals(left, right);
}

void compare_services(local_state& state, const messages::NodeServices& catalog) {
  std::set<std::string> seen;
  for (const auto& row : catalog.services()) {
    seen.insert(row.id());
    const auto* own = state.find_service(row.id());
    if (own == nullptr) {
      if (row.id() != leaders_service)
        state.note_stray_service(row.id());
      continue;
    }
    if (own->enable_tag_override())
      state.adopt_tags(row.id(), row.tags());
    state.mark_service(row.id(), same(state.catalog_service(row.id()), row));
  }
  for (const auto& [id, entry] : state.services()) {
    if (!seen.contains(id))
      state.mark_service(id, false);
  }
}

void compare_checks(local_state& state, const messages::HealthChecks& catalog) {
  std::set<std::string> seen;
  for (const auto& row : catalog.checks()) {
    seen.insert(row.check_id());
    const auto* own = state.find_check(row.check_id());
    if (own == nullptr) {
      if (row.check_id() != leaders_check && !messages::is_exclusion(row) &&
          row.check_id() != messages::xds_rejection_id(row.service_id()))
        state.note_stray_check(row.check_id(), row.service_id());
      continue;
    }
    // The catalog copies the service's name and tags only when the check is written.
    const bool shows_service = own->shown.service_name() == row.service_name() &&
                               std::ranges::equal(own->shown.service_tags(), row.service_tags());
    // An output that waits for its time is not a difference.
    state.mark_check(row.check_id(), shows_service && same(own->shown, row, !own->output_due));
  }
  for (const auto& [id, entry] : state.checks()) {
    if (!seen.contains(id))
      state.mark_check(id, false);
  }
}

// -- steps -------------------------------------------------------------------

messages::RegisterRequest registration(const local_state& state, const Node& node) {
  messages::RegisterRequest request;
  request.set_datacenter(node.datacenter());
  request.set_id(node.id());
  request.set_node(node.node());
  request.set_address(node.address());
  *request.mutable_tagged_addresses() = node.tagged_addresses();
  *request.mutable_node_meta() = node.meta();
  if (node.has_locality())
    *request.mutable_locality() = node.locality();
  // With the node itself out of date every command carries it: whichever comes first, the node is
  // there before its services.
  request.set_skip_node_update(state.node_in_sync());
  return request;
}

sync_step registration_step(const local_state& state, messages::RegisterRequest request,
                            sync_credential credential, std::vector<sync_mark> marks) {
  sync_step step;
  *step.command.mutable_register_() = std::move(request);
  step.credential = std::move(credential);
  step.marks = std::move(marks);
  if (!state.node_in_sync())
    step.marks.push_back({sync_mark::item::node, {}, 0});
  return step;
}

sync_step deregistration_step(const Node& node, const std::string& service,
                              const std::string& check) {
  sync_step step;
  auto& request = *step.command.mutable_deregister();
  request.set_datacenter(node.datacenter());
  request.set_node(node.node());
  request.set_service_id(service);
  request.set_check_id(check);
  return step;
}

void add_removals(const local_state& state, const Node& node, std::vector<sync_step>& steps) {
  std::map<std::string, std::size_t> step_of_service;
  for (const auto& [id, entry] : state.removed_services()) {
    if (state.is_denied(sync_item::removed_service, id, entry.version))
      continue;
    step_of_service[id] = steps.size();
    steps.push_back(deregistration_step(node, id, {}));
    steps.back().credential = entry.credential;
    steps.back().marks.push_back({sync_mark::item::removed_service, id, entry.version});
  }
  for (const auto& [id, entry] : state.removed_checks()) {
    const sync_mark mark{sync_mark::item::removed_check, id, entry.version};
    const auto with = step_of_service.find(entry.service_id);
    if (with != step_of_service.end()) {
      steps[with->second].marks.push_back(mark);
      continue;
    }
    // A service that could not be removed keeps its checks, or it would count as healthy.
    if (state.removed_services().contains(entry.service_id) ||
        state.is_denied(mark.what, id, mark.version))
      continue;
    steps.push_back(deregistration_step(node, {}, id));
    steps.back().credential = entry.credential;
    steps.back().marks.push_back(mark);
  }
}

void add_check(const local_state::check_entry& check, sync_step& step) {
  auto& sent = *step.command.mutable_register_()->add_checks();
  sent = check.shown;
  sent.clear_service_tags();  // the catalog fills them in
  step.marks.push_back({sync_item::check, check.shown.check_id(), check.sync.version});
}

bool sends_service(const local_state& state, const std::string& id) {
  return state.services_to_sync().contains(id) && !state.is_held(id) &&
         !state.is_denied(sync_item::service, id, state.services().at(id).sync.version);
}

bool goes_with_service(const local_state& state, const local_state::check_entry& check) {
  return !state.acls_enabled() || check.credential == state.credential_of(check.shown.service_id());
}

struct accompanying_checks {
  std::vector<const local_state::check_entry*> checks;
  bool are_all = true;  // else the others follow in a second round
};

// The checks that are sent in their service's command: as many as a log entry holds.
accompanying_checks checks_sent_with(const local_state& state, const std::string& service_id) {
  constexpr std::size_t framing_bytes = 8;
  accompanying_checks found;
  auto bytes = state.services().at(service_id).service.ByteSizeLong();
  for (const auto& id : state.checks_of(service_id)) {
    const auto& check = state.checks().at(id);
    if (check.sync.in_sync)
      continue;
    auto sent = check.shown;
    sent.clear_service_tags();
    const auto with_it = bytes + sent.ByteSizeLong() + framing_bytes;
    if (goes_with_service(state, check) && with_it <= registration_bytes_max) {
      found.checks.push_back(&check);
      bytes = with_it;
    } else {
      found.are_all = false;
    }
  }
  return found;
}

void add_registrations(const local_state& state, const Node& node, std::vector<sync_step>& steps) {
  for (const auto& id : state.services_to_sync()) {
    if (!sends_service(state, id))
      continue;
    const auto& entry = state.services().at(id);
    auto request = registration(state, node);
    *request.mutable_service() = state.catalog_service(id);
    steps.push_back(registration_step(state, std::move(request), entry.credential,
                                      {{sync_item::service, id, entry.sync.version}}));
    const auto accompanying = checks_sent_with(state, id);
    for (const auto* check : accompanying.checks)
      add_check(*check, steps.back());
  }
  for (const auto& id : state.checks_to_sync()) {
    const auto& check = state.checks().at(id);
    if (sends_service(state, check.shown.service_id()) || state.is_held(check.shown.service_id()) ||
        state.is_denied(sync_item::check, id, check.sync.version))
      continue;
    steps.push_back(registration_step(state, registration(state, node), check.credential, {}));
    add_check(check, steps.back());
  }
}

}  // namespace

void compare_with_catalog(local_state& state, const Node& node,
                          const messages::NodeServices& services,
                          const messages::HealthChecks& checks) {
  state.set_node_in_sync(services.has_node() && same_node(node, services.node()));
  state.forget_removed();
  compare_services(state, is_of_node(services, node.node()) ? services : messages::NodeServices());
  compare_checks(state, checks);
}

bool shows_checks(const local_state& state, const messages::HealthChecks& catalog,
                  const std::set<std::string>& seen_before) {
  std::unordered_map<std::string_view, const HealthCheck*> rows;
  rows.reserve(static_cast<std::size_t>(catalog.checks_size()));
  for (const auto& row : catalog.checks())
    rows.emplace(row.check_id(), &row);
  const auto may_be_hidden = [&](const std::string& id) {
    return state.acls_enabled() && !seen_before.contains(id);
  };
  // The leader's goes with the node.
  return (rows.contains(leaders_check) || may_be_hidden(std::string(leaders_check))) &&
         std::all_of(state.checks().begin(), state.checks().end(), [&](const auto& own) {
           const auto& [id, entry] = own;
           const auto found = rows.find(id);
           return !entry.sync.in_sync ||
                  (found == rows.end() ? may_be_hidden(id)
                                       : same(entry.shown, *found->second, !entry.output_due));
         });
}

std::vector<sync_step> pending_steps(const local_state& state, const Node& node) {
  std::vector<sync_step> steps;
  // Before that the rows may be another node's, which lives under this name.
  if (state.node_in_sync())
    add_removals(state, node, steps);
  // A service's token may not update the node, so with ACLs the node goes first and alone.
  if (state.node_in_sync() || !state.acls_enabled())
    add_registrations(state, node, steps);
  if (!state.node_in_sync() && steps.empty())
    steps.push_back(
        registration_step(state, registration(state, node), state.credential_of({}), {}));
  return steps;
}

bool needs_second_round(const local_state& state) {
  return !state.node_in_sync() ||
         std::ranges::any_of(state.services_to_sync(), [&](const auto& id) {
           return sends_service(state, id) && !checks_sent_with(state, id).are_all;
         });
}

void mark_done(local_state& state, const sync_step& step) {
  using item = sync_mark::item;
  for (const auto& mark : step.marks) {
    switch (mark.what) {
      case item::node:
        state.set_node_in_sync(true);
        break;
      case item::service:
        state.service_synced(mark.id, mark.version);
        break;
      case item::check:
        state.check_synced(mark.id, mark.version);
        break;
      case item::removed_service:
        state.removed_service_synced(mark.id, mark.version);
        break;
      case item::removed_check:
        state.removed_check_synced(mark.id, mark.version);
        break;
    }
  }
}

}  // namespace troupe::actors
