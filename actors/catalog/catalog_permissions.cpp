#include "actors/catalog/catalog_permissions.hpp"

#include <algorithm>

#include "actors/authorization/authorize_writes.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::actors::router {

using messages::result;
using storage::check_table;
using storage::node_id_table;
using storage::node_table;
using storage::service_table;

namespace {

using text_map = google::protobuf::Map<std::string, std::string>;

bool same_pairs(const text_map& a, const text_map& b) {
  return a.size() == b.size() && std::all_of(a.begin(), a.end(), [&](const auto& pair) {
           const auto found = b.find(pair.first);
           return found != b.end() && found->second == pair.second;
         });
}

bool changes_node(const messages::RegisterRequest& request, const messages::Node& stored) {
  return request.id() != stored.id() || request.node() != stored.node() ||
         request.address() != stored.address() || request.datacenter() != stored.datacenter() ||
         request.locality().region() != stored.locality().region() ||
         request.locality().zone() != stored.locality().zone() ||
         !same_pairs(request.tagged_addresses(), stored.tagged_addresses()) ||
         !same_pairs(request.node_meta(), stored.meta());
}

}  // namespace

result<void> catalog_permissions::permit(const messages::RegisterRequest& request) {
  const auto& node = request.node();
  const auto& stored = stored_node(node);
  const bool writes_node =
      !stored || (!request.skip_node_update() && changes_node(request, *stored));
  // Even a registration that changes nothing takes a log entry, so it needs some permission.
  if (writes_node || (!request.has_service() && request.checks().empty())) {
    if (auto allowed = write_node(node); !allowed)
      return allowed;
  }
  // SkipNodeUpdate does not apply to a node that an earlier part has renamed away.
  if (!stored || !request.skip_node_update() || !id_holders_.empty()) {
    if (auto allowed = claim_node_id(node, request.id()); !allowed)
      return allowed;
  }
  if (request.has_service()) {
    if (auto allowed = write_service(node, request.service()); !allowed)
      return allowed;
  }
  for (const auto& check : request.checks()) {
    if (auto allowed = write_check(node, check); !allowed)
      return allowed;
  }
  return {};
}

// node:write suffices for any row of the node, since it allows deleting the whole node.
result<void> catalog_permissions::permit(const messages::DeregisterRequest& request) {
  const auto& node = request.node();
  std::string service;
  if (!request.service_id().empty()) {
    if (const auto row = state_.get<service_table>(service_table::key(node, request.service_id())))
      service = row->service();
  } else if (!request.check_id().empty()) {
    if (const auto row = state_.get<check_table>(check_table::key(node, request.check_id())))
      service = service_of(*row);
  }
  if (service.empty())
    return write_node(node);
  if (const auto& stored = stored_node(node);
      stored && who_.may.may(resource::node, stored->node(), access::write))
    return {};
  return authorize(who_, resource::service, service, access::write);
}

result<void> catalog_permissions::permit(const messages::TxnOp& op) {
  if (op.has_service()) {
    const auto& part = op.service();
    return part.verb().starts_with("delete") ? delete_service(part.node(), part.service())
                                             : write_service(part.node(), part.service());
  }
  if (op.has_check()) {
    const auto& check = op.check().check();
    return op.check().verb().starts_with("delete") ? delete_check(check)
                                                   : write_check(check.node(), check);
  }
  const auto& node = op.node().node();
  auto allowed = write_node(node.node());
  if (!allowed || op.node().verb().starts_with("delete"))
    return allowed;
  return claim_node_id(node.node(), node.id());
}

bool catalog_permissions::only_fails_instances(const messages::RegisterRequest& request) {
  const auto& node = request.node();
  const auto is_failure = [&](const messages::HealthCheck& check) {
    // Moving a check would revive its instance, and the servers would run a definition.
    const auto stored = state_.get<check_table>(check_table::key(node, check.check_id()));
    return check.status() == "critical" && !needs_node_write(check) &&
           check.definition().ByteSizeLong() == 0 &&
           (!stored || stored->service_id() == check.service_id());
  };
  const auto& stored = stored_node(node);
  return stored && request.skip_node_update() && !request.has_service() &&
         !request.checks().empty() && who_.may.may(resource::node, stored->node(), access::write) &&
         std::ranges::all_of(request.checks(), is_failure);
}

bool catalog_permissions::removes_nothing(const messages::DeregisterRequest& request) const {
  if (!request.service_id().empty())
    return !state_.contains<service_table>(
        service_table::key(request.node(), request.service_id()));
  return !request.check_id().empty() &&
         !state_.contains<check_table>(check_table::key(request.node(), request.check_id()));
}

result<void> catalog_permissions::write_node(const std::string& node) {
  auto allowed = authorize_name_write(who_, resource::node, node);
  const auto& stored = stored_node(node);
  if (!allowed || !stored || stored->node() == node)
    return allowed;
  return authorize(who_, resource::node, stored->node(), access::write);
}

// Registering a known ID under another name renames that node and moves its rows.
result<void> catalog_permissions::claim_node_id(const std::string& node, const std::string& id) {
  if (id.empty())
    return {};
  const auto key = node_id_table::key(id);
  auto& holders = id_holders_[key];
  if (holders.empty()) {
    if (const auto stored = state_.get<node_id_table>(key))
      holders.insert(*stored);
  }
  for (const auto& holder : holders) {
    if (holder == node)
      continue;
    if (auto allowed = write_node(holder); !allowed)
      return allowed;
    row_sources(node).merge(names(row_sources(holder)));
  }
  holders.insert(node);
  return {};
}

result<void> catalog_permissions::write_service(const std::string& node,
                                                const messages::NodeService& service) {
  if (auto allowed = authorize_service_write(who_, service); !allowed)
    return allowed;
  if (const auto replaced = stored_service(node, service.id()); !replaced)
    return replaced.error();
  written_services_.insert(service_table::key(node, service.id()));
  return {};
}

result<void> catalog_permissions::write_check(const std::string& node,
                                              const messages::HealthCheck& check) {
  if (needs_node_write(check)) {
    if (auto allowed = write_node(node); !allowed)
      return allowed;
  }
  if (const auto replaced = stored_check(node, check.check_id()); !replaced)
    return replaced.error();
  const auto& id = check.service_id();
  if (id.empty())
    return {};
  const auto exists = stored_service(node, id);
  if (!exists)
    return exists.error();
  // A service of any name may take an unknown ID before this command is applied.
  if (*exists || written_services_.contains(service_table::key(node, id)) ||
      who_.may.allow_under(resource::service, {}, access::write))
    return {};
  return messages::failure{messages::errc::forbidden,
                           "Permission denied: unknown service ID " + messages::go_quote(id) +
                               " for check ID " + messages::go_quote(check.check_id())};
}

result<void> catalog_permissions::delete_service(const std::string& node,
                                                 const messages::NodeService& service) {
  const auto exists = stored_service(node, service.id());
  if (!exists)
    return exists.error();
  if (*exists || written_services_.contains(service_table::key(node, service.id())))
    return {};
  return authorize(who_, resource::service, service.service(), access::write);
}

result<void> catalog_permissions::delete_check(const messages::HealthCheck& check) {
  const auto exists = stored_check(check.node(), check.check_id());
  if (!exists)
    return exists.error();
  if (*exists)
    return {};
  if (check.service_id().empty())
    return write_node(check.node());
  messages::NodeService owner;
  owner.set_id(check.service_id());
  owner.set_service(check.service_name());
  return delete_service(check.node(), owner);
}

result<bool> catalog_permissions::stored_service(const std::string& node, const std::string& id) {
  bool exists = false;
  for (const auto& source : row_sources(node)) {
    const auto row = state_.get<service_table>(service_table::key(source, id));
    if (!row)
      continue;
    if (auto allowed = authorize(who_, resource::service, row->service(), access::write); !allowed)
      return allowed.error();
    exists = true;
  }
  return exists;
}

result<bool> catalog_permissions::stored_check(const std::string& node, const std::string& id) {
  bool exists = false;
  for (const auto& source : row_sources(node)) {
    const auto row = state_.get<check_table>(check_table::key(source, id));
    if (!row)
      continue;
    const auto allowed = row->service_id().empty()
                             ? write_node(node)
                             : authorize(who_, resource::service, service_of(*row), access::write);
    if (!allowed)
      return allowed.error();
    exists = true;
  }
  return exists;
}

// The check's own copy of the name is stale after its service was renamed.
std::string catalog_permissions::service_of(const messages::HealthCheck& stored) const {
  if (stored.service_id().empty())
    return {};
  const auto row =
      state_.get<service_table>(service_table::key(stored.node(), stored.service_id()));
  return row ? row->service() : stored.service_name();
}

const std::optional<messages::Node>& catalog_permissions::stored_node(const std::string& node) {
  const auto [entry, is_new] = nodes_.try_emplace(node_table::key(node));
  if (is_new)
    entry->second = state_.get<node_table>(entry->first);
  return entry->second;
}

catalog_permissions::names& catalog_permissions::row_sources(const std::string& node) {
  const auto [entry, is_new] = row_sources_.try_emplace(node_table::key(node));
  if (is_new)
    entry->second.insert(entry->first);
  return entry->second;
}

}  // namespace troupe::actors::router
