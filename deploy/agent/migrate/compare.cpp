#include "deploy/agent/migrate/compare.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <google/protobuf/util/message_differencer.h>

#include "actors/runtime/outside.hpp"
#include "messages/catalog/service_ports.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"
#include "storage/acl/tables.hpp"
#include "storage/ca/tables.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/cluster/tables.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/kv/tables.hpp"
#include "storage/prepared_query/tables.hpp"
#include "storage/session/tables.hpp"

namespace troupe::agent::migrate {

namespace {

namespace protobuf = google::protobuf;
using field_names = std::set<std::string>;

struct record {
  std::unique_ptr<protobuf::Message> content;
  std::string kind;
  std::string name;
  field_names volatile_fields = {};  // change in normal operation
  std::string may_vanish = {};       // why its absence is no loss
};

// The ID of a session or a query grants access to it, so only its start is shown.
std::string short_id(const std::string& id, const std::string& name) {
  return id.substr(0, 8) + (name.empty() ? "" : " " + name);
}

template <class Message>
record make_record(const Message& content, std::string kind, std::string name) {
  return {std::make_unique<Message>(content), std::move(kind), std::move(name)};
}

record describe(const messages::KvEntry& row) {
  return make_record(row, "key", row.key());
}

record describe(const messages::Session& row) {
  return make_record(row, "session", short_id(row.id(), row.name()));
}

record describe(messages::Node row) {
  for (const char* name : {"consul-version", "consul-network-segment"})
    row.mutable_meta()->erase(name);
  auto made = make_record(row, "node", row.node());
  if (row.tagged_addresses().empty() && row.meta().empty())  // its agent had not synced yet
    made.volatile_fields = {"TaggedAddresses", "Meta"};
  return made;
}

record describe(messages::NodeService row) {
  messages::fill_default_port(row);  // our agents register it; Consul's do not
  auto made = make_record(row, "service", row.node() + "/" + row.id());
  if (row.id() == "consul") {
    made.volatile_fields = {"Meta", "Weights"};
    made.may_vanish = "a server";
  }
  return made;
}

record describe(const messages::HealthCheck& row) {
  auto made = make_record(row, "check", row.node() + "/" + row.check_id());
  // Agents of Consul 1.14 leave Interval and Timeout empty in places.
  made.volatile_fields = {"Status", "Output", "Interval", "Timeout"};
  return made;
}

record describe(const messages::PreparedQuery& row) {
  return make_record(row, "prepared query", short_id(row.id(), row.name()));
}

record describe(const messages::AclToken& row) {
  auto made = make_record(row, "ACL token", row.accessor_id());
  if (row.expiration_time() != 0 && row.expiration_time() <= actors::unix_now_ns())
    made.may_vanish = "expired";
  return made;
}

record describe(const messages::AclPolicy& row) {
  return make_record(row, "ACL policy", row.name());
}

record describe(const messages::AclRole& row) {
  return make_record(row, "ACL role", row.name());
}

record describe(const messages::AclAuthMethod& row) {
  return make_record(row, "auth method", row.name());
}

record describe(const messages::AclBindingRule& row) {
  return make_record(row, "binding rule", row.id());
}

record describe(const messages::ConfigEntry& row) {
  namespace entries = messages::config_entries;
  const auto kind = entries::kind_of(row);
  const auto name = entries::name_of(row);
  auto made = make_record(row, "config entry", kind + "/" + name);
  entries::with_definition(row, [&](const auto& definition) {
    made = kind == "service-intentions" ? make_record(definition, "intentions", name)
                                        : make_record(definition, made.kind, made.name);
  });
  return made;
}

record describe(const messages::CaRootSet& row) {
  auto root = row.root();
  root.clear_kept_until();  // depends on the time of the conversion
  root.set_external_trust_domain(row.cluster_id());
  auto made = make_record(root, "CA root", root.id());
  if (!root.active() && row.root().kept_until() <= actors::unix_now_ns())
    made.may_vanish = "retired";
  return made;
}

record describe(messages::CaConfiguration row) {
  if (!row.pending_key().empty()) {
    auto made = make_record(row, "configuration", "pending CA key");
    made.may_vanish = "only in troupe";
    return made;
  }
  row.clear_written_config();  // only another spelling of Config
  return make_record(row, "configuration", "CA");
}

record describe(messages::AutopilotConfiguration row) {
  row.clear_excludes_nodes();  // Consul has no such field
  return make_record(row, "configuration", "autopilot");
}

template <class... Tables>
std::optional<record> read_record_of(const saved_state& state) {
  std::optional<record> found;
  const auto try_table = [&]<class Table>() {
    if (state.where().first != Table::slot)
      return;
    typename Table::value row;
    state.read(row);
    found = describe(row);
  };
  (try_table.template operator()<Tables>(), ...);
  return found;
}

// Unset for indexes, counters and other derived tables.
std::optional<record> read_record(const saved_state& state) {
  using namespace storage;
  return read_record_of<kv_table, session_table, node_table, service_table, check_table,
                        prepared_query_table, acl_token_table, acl_policy_table, acl_role_table,
                        acl_auth_method_table, acl_binding_rule_table, config_entry_table,
                        ca_root_table, ca_configuration_table, autopilot_table>(state);
}

// An agent may register a service or check again with an empty object where Consul stored none.
void drop_empty_objects(protobuf::Message& message) {
  const auto* reflection = message.GetReflection();
  std::vector<const protobuf::FieldDescriptor*> fields;
  reflection->ListFields(message, &fields);
  for (const auto* field : fields) {
    const bool has_rows =
        field->is_repeated() && !field->is_map() && field->message_type() != nullptr;
    for (int i = 0; has_rows && i < reflection->FieldSize(message, field); ++i)
      drop_empty_objects(*reflection->MutableRepeatedMessage(&message, field, i));
    if (field->is_repeated() || field->message_type() == nullptr ||
        field->real_containing_oneof() != nullptr)
      continue;
    auto& inner = *reflection->MutableMessage(&message, field);
    drop_empty_objects(inner);
    if (inner.ByteSizeLong() == 0)
      reflection->ClearField(&message, field);
  }
}

// An explicit zero differs from an unset field.
field_names differing_fields(const protobuf::Message& before, const protobuf::Message& after) {
  field_names names;
  const auto* type = before.GetDescriptor();
  protobuf::util::MessageDifferencer differencer;
  for (int i = 0; i < type->field_count(); ++i) {
    const auto* field = type->field(i);
    const bool is_bookkeeping = field->name() == "create_index" ||
                                field->name() == "modify_index" || field->name() == "hash";
    if (!is_bookkeeping && !differencer.CompareWithFields(before, after, {field}, {field}))
      names.insert(field->json_name());
  }
  return names;
}

// What an export replaces without a loss.
field_names replaced_by_export(const record& before, const field_names& differing) {
  field_names names{before.kind == "ACL token" ? "Name" : "TokenNameFormat"};
  if (differing.contains("TemplatedPolicies"))
    names.insert({"TemplatedPolicies", "Policies", "ServiceIdentities"});
  return names;
}

// The change, and its detail.
std::pair<std::string, std::string> judge(const record& before, const record& after,
                                          bool is_exported) {
  if (before.kind != "config entry") {
    drop_empty_objects(*before.content);
    drop_empty_objects(*after.content);
  }
  const auto fields = differing_fields(*before.content, *after.content);
  if (fields.empty())
    return {"same", ""};
  const bool is_replaced =
      is_exported && std::ranges::includes(replaced_by_export(before, fields), fields);
  return {
      is_replaced || std::ranges::includes(before.volatile_fields, fields) ? "expected" : "changed",
      fmt::format("{}", fmt::join(fields, ", "))};
}

// Finds the sessions that a failed check has ended, which also releases or deletes their keys.
class ended_sessions {
 public:
  // `after` is null if the record is missing. Returns the session that the record depends on.
  std::string add(const record& before, const record* after) {
    const auto& now = after != nullptr ? *after : before;
    if (const auto* check = dynamic_cast<const messages::HealthCheck*>(now.content.get());
        check != nullptr && (after == nullptr || check->status() == "critical"))
      failed_checks_[{messages::folded(check->node()), check->check_id()}] =
          after == nullptr ? "is gone" : "is critical";
    if (const auto* session = dynamic_cast<const messages::Session*>(before.content.get());
        session != nullptr && after == nullptr)
      return missing_.emplace(session->id(), *session).first->first;
    const auto* key = dynamic_cast<const messages::KvEntry*>(before.content.get());
    return key != nullptr ? key->session() : "";
  }

  void explain(comparison& all) const {
    for (auto& [kind, of] : all) {
      for (auto& each : of.listed) {
        const auto found = missing_.find(each.session);
        if (const auto why = found == missing_.end() ? "" : cause(found->second); !why.empty())
          each.detail += (each.detail.empty() ? "" : "; ") + why;
      }
    }
  }

 private:
  std::string cause(const messages::Session& session) const {
    std::set<std::string> checks(session.node_checks().begin(), session.node_checks().end());
    checks.insert(session.checks().begin(), session.checks().end());
    for (const auto& each : session.service_checks())
      checks.insert(each.id());
    const auto node = messages::folded(session.node());
    if (checks.contains("serfHealth") && failed_checks_.contains({node, "serfHealth"}))
      return fmt::format("the session ended because node {} is not a live member",
                         messages::go_quote(session.node()));
    for (const auto& id : checks) {
      if (const auto failed = failed_checks_.find({node, id}); failed != failed_checks_.end())
        return fmt::format("the session ended because check {} {}",
                           messages::go_quote(session.node() + "/" + id), failed->second);
    }
    return "";
  }

  std::map<std::pair<std::string, std::string>, const char*> failed_checks_;  // by node and ID
  std::map<std::string, messages::Session> missing_;
};

}  // namespace

messages::result<comparison> compare(saved_state& before, saved_state& after,
                                     std::uint64_t listed_max) {
  comparison all;
  ended_sessions ended;
  std::string session;
  const auto note = [&](const record& of, const std::string& change, const std::string& detail) {
    auto& kind = all[of.kind];
    if (++kind.counts[change] <= listed_max && change != "same")
      kind.listed.push_back({of.name, change, detail, session});
  };
  while (!before.at_end() || !after.at_end()) {
    const bool in_before = !before.at_end() && (after.at_end() || before.where() <= after.where());
    const bool in_after = !after.at_end() && (before.at_end() || after.where() <= before.where());
    const auto old_one = in_before ? read_record(before) : std::nullopt;
    const bool is_identical = in_before && in_after && before.bytes() == after.bytes();
    const auto new_one = in_after && !is_identical ? read_record(after) : std::nullopt;
    const auto& now = is_identical ? old_one : new_one;
    session = old_one ? ended.add(*old_one, now ? &*now : nullptr) : "";
    if (old_one && is_identical) {
      note(*old_one, "same", "");
    } else if (old_one && new_one) {
      const auto [change, detail] = judge(*old_one, *new_one, after.conversion().has_value());
      note(*old_one, change, detail);
    } else if (old_one) {
      note(*old_one, old_one->may_vanish.empty() ? "missing" : "expected", old_one->may_vanish);
    } else if (new_one) {
      note(*new_one, "added", "");
    }
    auto moved = in_before ? before.advance() : messages::result<void>();
    if (moved && in_after)
      moved = after.advance();
    if (!moved)
      return moved.error();
  }
  ended.explain(all);
  return all;
}

}  // namespace troupe::agent::migrate
