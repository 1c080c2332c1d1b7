// Every table of both environments, on one page. A table says its name on disk, its slot (its place
// in the environment's list), how its key is made of parts (key.hpp) and what its rows are. Names
// that Consul looks up without regard to case stand folded in keys and as they were given in rows.
//
// Adding one: append the struct here and its name to the list below (slots never change their
// order, names never their meaning), and say in README.md what it is for.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/acl/acl.pb.h"
#include "messages/ca/connect.pb.h"
#include "messages/ca/enrollment.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/catalog/overview.pb.h"
#include "messages/catalog/timeline.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/config_entry/config_entry.pb.h"
#include "messages/kv/kv.pb.h"
#include "messages/prepared_query/query.pb.h"
#include "messages/session/session.pb.h"
#include "storage/lmdb/key.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// -- log/data.mdb: the Raft log of format 1, or a later one's format: see log/stored_format.hpp --

struct log_entry_table {
  static constexpr const char* name = "log_entries";
  static constexpr std::size_t slot = 0;
  using value = messages::LogEntry;
  static std::string key(std::uint64_t index) { return number_key(index); }
};

// "hard_state": a HardState; "cut_index", "cut_term": the last entry cut off; "format".
struct log_meta_table {
  static constexpr const char* name = "log_meta";
  static constexpr std::size_t slot = 1;
  using value = std::string;
};

inline constexpr std::array log_tables = {log_entry_table::name, log_meta_table::name};

// -- state/: what the log amounts to --------------------------------------------

// "format", "applied_index", "applied_term": numbers; "configuration": a RaftConfiguration and
// "configuration_index": the entry that set it; "leader": a node's name.
struct meta_table {
  static constexpr const char* name = "meta";
  static constexpr std::size_t slot = 0;
  using value = std::string;
};

// The log index of the last change to a table, or to one service's instances ("service.<name>").
struct index_table {
  static constexpr const char* name = "indexes";
  static constexpr std::size_t slot = 1;
  using value = std::uint64_t;
};

struct kv_table {
  static constexpr const char* name = "kv";
  static constexpr std::size_t slot = 2;
  using value = messages::KvEntry;
  static std::string_view key(std::string_view user_key) { return user_key; }
};

// Deleted keys, and prefixes of which very many keys went at once, with the index that did it.
// Without them the index of a prefix would fall back.
struct kv_tombstone_table {
  static constexpr const char* name = "kv_tombstones";
  static constexpr std::size_t slot = 3;
  using value = std::uint64_t;
  static std::string_view key(std::string_view user_key) { return user_key; }
};

struct node_table {
  static constexpr const char* name = "nodes";
  static constexpr std::size_t slot = 4;
  using value = messages::Node;
  static std::string key(std::string_view node) { return folded(node); }
};

// Node id to the node's name.
struct node_id_table {
  static constexpr const char* name = "node_ids";
  static constexpr std::size_t slot = 5;
  using value = std::string;
  static std::string key(std::string_view id) { return folded(id); }
};

struct service_table {
  static constexpr const char* name = "services";
  static constexpr std::size_t slot = 6;
  using value = messages::NodeService;
  static std::string key(std::string_view node, std::string_view id) {
    return composite_key({folded(node), folded(id)});
  }
  static std::string of_node(std::string_view node) { return key_prefix({folded(node)}); }
};

// What follows on the name in a key is the key of the instance in service_table.
struct service_by_name_table {
  static constexpr const char* name = "services_by_name";
  static constexpr std::size_t slot = 7;
  using value = nothing;
  static std::string key(std::string_view service, std::string_view node, std::string_view id) {
    return composite_key({folded(service), folded(node), folded(id)});
  }
  static std::string of_name(std::string_view service) { return key_prefix({folded(service)}); }
};

// Proxies for a service and its native instances; keys as in services_by_name.
struct service_by_connect_table {
  static constexpr const char* name = "services_by_connect";
  static constexpr std::size_t slot = 8;
  using value = nothing;
  static std::string key(std::string_view service, std::string_view node, std::string_view id) {
    return composite_key({folded(service), folded(node), folded(id)});
  }
  static std::string of_name(std::string_view service) { return key_prefix({folded(service)}); }
};

struct check_table {
  static constexpr const char* name = "checks";
  static constexpr std::size_t slot = 9;
  using value = messages::HealthCheck;
  static std::string key(std::string_view node, std::string_view check) {
    return composite_key({folded(node), folded(check)});
  }
  static std::string of_node(std::string_view node) { return key_prefix({folded(node)}); }
};

// A node's checks by the instance they are for; service id "" holds those of the node itself. What
// follows on the instance in a key is the check's id.
struct check_by_instance_table {
  static constexpr const char* name = "checks_by_instance";
  static constexpr std::size_t slot = 10;
  using value = nothing;
  static std::string key(std::string_view node, std::string_view service_id,
                         std::string_view check) {
    return composite_key({folded(node), folded(service_id), folded(check)});
  }
  static std::string of_instance(std::string_view node, std::string_view service_id) {
    return key_prefix({folded(node), folded(service_id)});
  }
};

// Checks that still bear a name which their instance has no more: all others are found by way of
// the instances. What follows on the name in a key is the check's key in check_table.
struct check_by_service_table {
  static constexpr const char* name = "checks_by_service";
  static constexpr std::size_t slot = 11;
  using value = nothing;
  static std::string key(std::string_view service, std::string_view node, std::string_view check) {
    return composite_key({folded(service), folded(node), folded(check)});
  }
  static std::string of_name(std::string_view service) { return key_prefix({folded(service)}); }
};

// Checks that do not pass. What follows on the status in a key is the check's key in check_table.
struct check_by_status_table {
  static constexpr const char* name = "checks_by_status";
  static constexpr std::size_t slot = 12;
  using value = nothing;
  static std::string key(std::string_view status, std::string_view node, std::string_view check) {
    return composite_key({folded(status), folded(node), folded(check)});
  }
  static bool holds(std::string_view status) { return folded(status) != "passing"; }
  static std::string of_status(std::string_view status) { return key_prefix({folded(status)}); }
};

// "active": the root that signs, with its private key. Roots that signed before it have none.
struct ca_root_table {
  static constexpr const char* name = "ca_roots";
  static constexpr std::size_t slot = 13;
  using value = messages::CaRootSet;
  static std::string key_of_former(std::string_view id) { return "former/" + std::string(id); }
};

// One row, "current".
struct autopilot_table {
  static constexpr const char* name = "autopilot";
  static constexpr std::size_t slot = 19;
  using value = messages::AutopilotConfiguration;
};

struct session_table {
  static constexpr const char* name = "sessions";
  static constexpr std::size_t slot = 14;
  using value = messages::Session;
  static std::string key(std::string_view id) { return std::string(id); }
};

// What follows on the node in a key is the session's id.
struct session_by_node_table {
  static constexpr const char* name = "sessions_by_node";
  static constexpr std::size_t slot = 15;
  using value = nothing;
  static std::string key(std::string_view node, std::string_view id) {
    return composite_key({folded(node), id});
  }
  static std::string of_node(std::string_view node) { return key_prefix({folded(node)}); }
};

// The sessions that end with a check; what follows on the check in a key is the session's id.
struct session_by_check_table {
  static constexpr const char* name = "sessions_by_check";
  static constexpr std::size_t slot = 16;
  using value = nothing;
  static std::string key(std::string_view node, std::string_view check, std::string_view id) {
    return composite_key({folded(node), folded(check), id});
  }
  static std::string of_check(std::string_view node, std::string_view check) {
    return key_prefix({folded(node), folded(check)});
  }
};

// The keys of the store that a session has locked; what follows on the session in a key is the
// store's.
struct kv_by_session_table {
  static constexpr const char* name = "kv_by_session";
  static constexpr std::size_t slot = 17;
  using value = nothing;
  static std::string key(std::string_view session, std::string_view user_key) {
    return composite_key({session, user_key});
  }
  static std::string of_session(std::string_view session) { return key_prefix({session}); }
};

// Where nodes are. A node has one a segment; this version knows the one without a name.
struct coordinate_table {
  static constexpr const char* name = "coordinates";
  static constexpr std::size_t slot = 18;
  using value = messages::CoordinateEntry;
  static std::string key(std::string_view node, std::string_view segment) {
    return composite_key({folded(node), segment});
  }
  static std::string of_node(std::string_view node) { return key_prefix({folded(node)}); }
};

struct prepared_query_table {
  static constexpr const char* name = "prepared_queries";
  static constexpr std::size_t slot = 20;
  using value = messages::PreparedQuery;
  static std::string key(std::string_view id) { return folded(id); }
};

// Names of prepared queries to their ids; templates stand apart once more, under the prefix they
// are for, which may be empty.
struct prepared_query_by_name_table {
  static constexpr const char* name = "prepared_queries_by_name";
  static constexpr std::size_t slot = 21;
  using value = std::string;
  static std::string of_name(std::string_view query) { return composite_key({"n", folded(query)}); }
  static std::string of_template(std::string_view prefix) {
    return composite_key({"t", folded(prefix)});
  }
};

// The prepared queries that go with a session; what follows on the session in a key is the query's
// id.
struct prepared_query_by_session_table {
  static constexpr const char* name = "prepared_queries_by_session";
  static constexpr std::size_t slot = 22;
  using value = nothing;
  static std::string key(std::string_view session, std::string_view id) {
    return composite_key({session, folded(id)});
  }
  static std::string of_session(std::string_view session) { return key_prefix({session}); }
};

// Virtual addresses by number, in decimal digits: that of each service, those that were given back,
// and the highest one ever given. Those that operators gave to a service are an AssignVirtualIps.
struct virtual_ip_table {
  static constexpr const char* name = "virtual_ips";
  static constexpr std::size_t slot = 23;
  using value = std::string;
  static std::string of_service(std::string_view service) {
    return composite_key({"s", folded(service)});
  }
  static std::string given_to(std::string_view service) {
    return composite_key({"m", folded(service)});
  }
  static std::string all_given() { return key_prefix({"m"}); }
  static std::string of_free(std::uint32_t number) { return all_free() + number_key(number); }
  static std::string all_free() { return key_prefix({"f"}); }
  static std::string highest() { return composite_key({"h"}); }
};

// What a service says of other datacenters: the elsewhere_meta of its latest registration. It stays
// when the last instance goes, for that is when it matters.
struct service_elsewhere_table {
  static constexpr const char* name = "services_elsewhere";
  static constexpr std::size_t slot = 24;
  using value = std::string;
  static std::string key(std::string_view service) { return folded(service); }
};
inline const std::string elsewhere_meta = "answered-elsewhere";

// Access control. A link is kept by the id of what it leads to; the name beside it is that of the
// moment it is read.
struct acl_policy_table {
  static constexpr const char* name = "acl_policies";
  static constexpr std::size_t slot = 25;
  using value = messages::AclPolicy;
  static std::string key(std::string_view id) { return folded(id); }
};
// Names of policies to their ids.
struct acl_policy_by_name_table {
  static constexpr const char* name = "acl_policies_by_name";
  static constexpr std::size_t slot = 26;
  using value = std::string;
  static std::string key(std::string_view policy) { return folded(policy); }
};
struct acl_role_table {
  static constexpr const char* name = "acl_roles";
  static constexpr std::size_t slot = 27;
  using value = messages::AclRole;
  static std::string key(std::string_view id) { return folded(id); }
};
struct acl_role_by_name_table {
  static constexpr const char* name = "acl_roles_by_name";
  static constexpr std::size_t slot = 28;
  using value = std::string;
  static std::string key(std::string_view role) { return folded(role); }
};
// By accessor id, which is no secret.
struct acl_token_table {
  static constexpr const char* name = "acl_tokens";
  static constexpr std::size_t slot = 29;
  using value = messages::AclToken;
  static std::string key(std::string_view accessor) { return folded(accessor); }
};
// Secrets to their accessor ids.
struct acl_token_by_secret_table {
  static constexpr const char* name = "acl_tokens_by_secret";
  static constexpr std::size_t slot = 30;
  using value = std::string;
  static std::string_view key(std::string_view secret) { return secret; }
};

struct acl_auth_method_table {
  static constexpr const char* name = "acl_auth_methods";
  static constexpr std::size_t slot = 31;
  using value = messages::AclAuthMethod;
  static std::string key(std::string_view method) { return folded(method); }
};
struct acl_binding_rule_table {
  static constexpr const char* name = "acl_binding_rules";
  static constexpr std::size_t slot = 32;
  using value = messages::AclBindingRule;
  static std::string key(std::string_view id) { return folded(id); }
};

// One row, "current"; none: nobody has configured the authority.
struct ca_configuration_table {
  static constexpr const char* name = "ca_configuration";
  static constexpr std::size_t slot = 33;
  using value = messages::CaConfiguration;
};

// Who has come by a token for joining, by the token's id.
struct join_token_table {
  static constexpr const char* name = "join_tokens";
  static constexpr std::size_t slot = 34;
  using value = messages::JoinTokenUses;
};

// How many instances a name has, and how many of them have a tag: see catalog_counts.cpp.
struct service_name_table {
  static constexpr const char* name = "service_names";
  static constexpr std::size_t slot = 35;
  using value = std::uint64_t;
};

// By number_key(), in the order in which they came: see timeline_rows.cpp.
struct timeline_table {
  static constexpr const char* name = "timeline";
  static constexpr std::size_t slot = 36;
  using value = messages::TimelineEntry;
};

// The keys of the store that have an end, by its time, with the modify index of their rows.
struct kv_by_end_table {
  static constexpr const char* name = "kv_by_end";
  static constexpr std::size_t slot = 37;
  using value = std::uint64_t;
  static std::string key(std::int64_t expires_at, std::string_view user_key) {
    return number_key(static_cast<std::uint64_t>(expires_at)).append(user_key);
  }
  static std::int64_t end_in(std::string_view key) {
    return static_cast<std::int64_t>(number_of_key(key.substr(0, sizeof(std::uint64_t))));
  }
  static std::string_view key_in(std::string_view key) { return key.substr(sizeof(std::uint64_t)); }
};

struct config_entry_table {
  static constexpr const char* name = "config_entries";
  static constexpr std::size_t slot = 38;
  using value = messages::ConfigEntry;
  static std::string key(std::string_view kind, std::string_view entry) {
    return composite_key({kind, folded(entry)});
  }
  static std::string of_kind(std::string_view kind) { return key_prefix({kind}); }
};

// What lists tell: see catalog_counts.cpp. The tags of a service, as JSON; how many there are of
// several things; what is on a node; how the checks of a name are.
struct service_list_table {
  static constexpr const char* name = "service_lists";
  static constexpr std::size_t slot = 39;
  using value = std::string;
};
struct usage_table {
  static constexpr const char* name = "usage";
  static constexpr std::size_t slot = 40;
  using value = std::uint64_t;
};
struct node_count_table {
  static constexpr const char* name = "node_counts";
  static constexpr std::size_t slot = 41;
  using value = messages::NodeCounts;
};
struct check_count_table {
  static constexpr const char* name = "check_counts";
  static constexpr std::size_t slot = 42;
  using value = messages::HealthCounts;
};

// Who has an IP address, by its bytes. What follows on the start of a key is the key in node_table,
// or in service_table.
struct address_table {
  static constexpr const char* name = "addresses";
  static constexpr std::size_t slot = 43;
  using value = nothing;
  static std::string of_nodes(std::string_view address) { return key_prefix({address, "n"}); }
  static std::string of_instances(std::string_view address) { return key_prefix({address, "s"}); }
  // Tables that have this row are of format 3. Unlike meta_table it travels with a saved state.
  static constexpr std::string_view format_3 = "format 3";
};

// One row. States of 0.10.0 and earlier have none.
struct node_trust_table {
  static constexpr const char* name = "node_trust";
  static constexpr std::size_t slot = 44;
  using value = messages::NodeTrustSettings;
  static constexpr std::string_view current = "current";
};

struct revoked_node_table {
  static constexpr const char* name = "revoked_nodes";
  static constexpr std::size_t slot = 45;
  using value = messages::RevokedNode;
  static std::string key(std::string_view node) { return folded(node); }
};

inline constexpr std::array state_tables = {
    meta_table::name,
    index_table::name,
    kv_table::name,
    kv_tombstone_table::name,
    node_table::name,
    node_id_table::name,
    service_table::name,
    service_by_name_table::name,
    service_by_connect_table::name,
    check_table::name,
    check_by_instance_table::name,
    check_by_service_table::name,
    check_by_status_table::name,
    ca_root_table::name,
    session_table::name,
    session_by_node_table::name,
    session_by_check_table::name,
    kv_by_session_table::name,
    coordinate_table::name,
    autopilot_table::name,
    prepared_query_table::name,
    prepared_query_by_name_table::name,
    prepared_query_by_session_table::name,
    virtual_ip_table::name,
    service_elsewhere_table::name,
    acl_policy_table::name,
    acl_policy_by_name_table::name,
    acl_role_table::name,
    acl_role_by_name_table::name,
    acl_token_table::name,
    acl_token_by_secret_table::name,
    acl_auth_method_table::name,
    acl_binding_rule_table::name,
    ca_configuration_table::name,
    join_token_table::name,
    service_name_table::name,
    timeline_table::name,
    kv_by_end_table::name,
    config_entry_table::name,
    service_list_table::name,
    usage_table::name,
    node_count_table::name,
    check_count_table::name,
    address_table::name,
    node_trust_table::name,
    revoked_node_table::name,
};

template <class Table, std::size_t Count>
consteval bool stands_in(const std::array<const char*, Count>& list) {
  return Table::slot < Count && std::string_view(list[Table::slot]) == Table::name;
}
template <std::size_t Count>
consteval bool all_differ(const std::array<const char*, Count>& list) {
  for (std::size_t i = 0; i < Count; ++i) {
    for (std::size_t j = i + 1; j < Count; ++j) {
      if (std::string_view(list[i]) == list[j])
        return false;
    }
  }
  return true;
}
static_assert(all_differ(log_tables) && all_differ(state_tables));
static_assert(stands_in<log_entry_table>(log_tables) && stands_in<log_meta_table>(log_tables));
static_assert(
    stands_in<meta_table>(state_tables) && stands_in<index_table>(state_tables) &&
    stands_in<kv_table>(state_tables) && stands_in<kv_tombstone_table>(state_tables) &&
    stands_in<node_table>(state_tables) && stands_in<node_id_table>(state_tables) &&
    stands_in<service_table>(state_tables) && stands_in<service_by_name_table>(state_tables) &&
    stands_in<service_by_connect_table>(state_tables) && stands_in<check_table>(state_tables) &&
    stands_in<check_by_instance_table>(state_tables) &&
    stands_in<check_by_service_table>(state_tables) &&
    stands_in<check_by_status_table>(state_tables) && stands_in<ca_root_table>(state_tables) &&
    stands_in<session_table>(state_tables) && stands_in<session_by_node_table>(state_tables) &&
    stands_in<session_by_check_table>(state_tables) &&
    stands_in<kv_by_session_table>(state_tables) && stands_in<coordinate_table>(state_tables) &&
    stands_in<autopilot_table>(state_tables) && stands_in<prepared_query_table>(state_tables) &&
    stands_in<prepared_query_by_name_table>(state_tables) &&
    stands_in<prepared_query_by_session_table>(state_tables) &&
    stands_in<virtual_ip_table>(state_tables) && stands_in<service_elsewhere_table>(state_tables) &&
    stands_in<acl_policy_table>(state_tables) &&
    stands_in<acl_policy_by_name_table>(state_tables) && stands_in<acl_role_table>(state_tables) &&
    stands_in<acl_role_by_name_table>(state_tables) && stands_in<acl_token_table>(state_tables) &&
    stands_in<acl_token_by_secret_table>(state_tables) &&
    stands_in<acl_auth_method_table>(state_tables) &&
    stands_in<acl_binding_rule_table>(state_tables) &&
    stands_in<ca_configuration_table>(state_tables) && stands_in<join_token_table>(state_tables) &&
    stands_in<service_name_table>(state_tables) && stands_in<timeline_table>(state_tables) &&
    stands_in<kv_by_end_table>(state_tables) && stands_in<config_entry_table>(state_tables) &&
    stands_in<service_list_table>(state_tables) && stands_in<usage_table>(state_tables) &&
    stands_in<node_count_table>(state_tables) && stands_in<check_count_table>(state_tables) &&
    stands_in<address_table>(state_tables) && stands_in<node_trust_table>(state_tables) &&
    stands_in<revoked_node_table>(state_tables));

// -- names of rows in index_table ---------------------------------------------------

namespace index_names {

inline const std::string kv = "kvs";
inline const std::string tombstones = "tombstones";
// Which keys went up to here cannot be told any more. Every state has it but one of a version
// before 0.5.0, which tells nothing of what went.
inline const std::string forgotten_removals = "kvs-forgotten-removals";
inline const std::string nodes = "nodes";
inline const std::string services = "services";
inline const std::string checks = "checks";
inline const std::string ca_roots = "connect-ca-roots";
inline const std::string sessions = "sessions";
inline const std::string coordinates = "coordinates";
inline const std::string autopilot = "autopilot-config";
inline const std::string prepared_queries = "prepared-queries";
inline const std::string acl_policies = "acl-policies";
inline const std::string acl_roles = "acl-roles";
inline const std::string acl_tokens = "acl-tokens";
inline const std::string acl_auth_methods = "acl-auth-methods";
inline const std::string acl_binding_rules = "acl-binding-rules";
inline const std::string node_trust = "node-trust";
inline const std::string timeline = "timeline";
inline const std::string config_entries = "config-entries";
inline const std::string acl_bootstrap = "acl-token-bootstrap";  // when the first token was made
// When a saved state took the place of the one before: no index of a query is below it.
inline const std::string restored = "restored";
// When a service last lost its last instance: the index of every service that has none.
inline const std::string service_extinction = "service_extinction";
inline std::string service(std::string_view name) {
  return "service." + folded(name);
}
// Of a large folder of the store: see kv_folders.hpp.
inline std::string folder(std::string_view name) {
  return std::string("kvs/").append(name);
}

}  // namespace index_names

}  // namespace troupe::storage
