// The tables, indexes and watch topics of the catalog.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/catalog/overview.pb.h"
#include "messages/catalog/session_checks.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

struct node_table {
  static constexpr const char* name = "nodes";
  static constexpr std::size_t slot = 4;
  static constexpr unsigned feature_level = 0;
  using value = messages::Node;
  static std::string key(std::string_view node) { return folded(node); }
};

// Node id to the node's name.
struct node_id_table {
  static constexpr const char* name = "node_ids";
  static constexpr std::size_t slot = 5;
  static constexpr unsigned feature_level = 0;
  using value = std::string;
  static std::string key(std::string_view id) { return folded(id); }
};

struct service_table {
  static constexpr const char* name = "services";
  static constexpr std::size_t slot = 6;
  static constexpr unsigned feature_level = 0;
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
  static constexpr unsigned feature_level = 0;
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
  static constexpr unsigned feature_level = 0;
  using value = nothing;
  static std::string key(std::string_view service, std::string_view node, std::string_view id) {
    return composite_key({folded(service), folded(node), folded(id)});
  }
  static std::string of_name(std::string_view service) { return key_prefix({folded(service)}); }
};

struct check_table {
  static constexpr const char* name = "checks";
  static constexpr std::size_t slot = 9;
  static constexpr unsigned feature_level = 0;
  using value = messages::HealthCheck;
  static unsigned feature_level_of(const value& row) {
    return messages::names_session(row) ? messages::session_check_feature_level : 0;
  }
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
  static constexpr unsigned feature_level = 0;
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
  static constexpr unsigned feature_level = 0;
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
  static constexpr unsigned feature_level = 0;
  using value = nothing;
  static std::string key(std::string_view status, std::string_view node, std::string_view check) {
    return composite_key({folded(status), folded(node), folded(check)});
  }
  static bool holds(std::string_view status) { return folded(status) != "passing"; }
  static std::string of_status(std::string_view status) { return key_prefix({folded(status)}); }
};

// Where nodes are. A node has one a segment; this version knows the one without a name.
struct coordinate_table {
  static constexpr const char* name = "coordinates";
  static constexpr std::size_t slot = 18;
  static constexpr unsigned feature_level = 0;
  using value = messages::CoordinateEntry;
  static std::string key(std::string_view node, std::string_view segment) {
    return composite_key({folded(node), segment});
  }
  static std::string of_node(std::string_view node) { return key_prefix({folded(node)}); }
};

// Virtual addresses by number, in decimal digits: that of each service, those that were given back,
// and the highest one ever given. Those that operators gave to a service are an AssignVirtualIps.
struct virtual_ip_table {
  static constexpr const char* name = "virtual_ips";
  static constexpr std::size_t slot = 23;
  static constexpr unsigned feature_level = 0;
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

// What a service says of other datacenters: the failover_of() its latest registration. It stays
// when the last instance goes, for that is when it matters.
struct service_elsewhere_table {
  static constexpr const char* name = "services_elsewhere";
  static constexpr std::size_t slot = 24;
  static constexpr unsigned feature_level = 0;
  using value = std::string;
  static std::string key(std::string_view service) { return folded(service); }
};

// How many instances a name has, and how many of them have a tag: see catalog_counts.cpp.
struct service_name_table {
  static constexpr const char* name = "service_names";
  static constexpr std::size_t slot = 35;
  static constexpr unsigned feature_level = 0;
  using value = std::uint64_t;
};

// What lists tell: see catalog_counts.cpp. The tags of a service, as JSON; how many there are of
// several things; what is on a node; how the checks of a name are.
struct service_list_table {
  static constexpr const char* name = "service_lists";
  static constexpr std::size_t slot = 39;
  static constexpr unsigned feature_level = 5;
  using value = std::string;
};

struct usage_table {
  static constexpr const char* name = "usage";
  static constexpr std::size_t slot = 40;
  static constexpr unsigned feature_level = 5;
  using value = std::uint64_t;
};

struct node_count_table {
  static constexpr const char* name = "node_counts";
  static constexpr std::size_t slot = 41;
  static constexpr unsigned feature_level = 5;
  using value = messages::NodeCounts;
};

struct check_count_table {
  static constexpr const char* name = "check_counts";
  static constexpr std::size_t slot = 42;
  static constexpr unsigned feature_level = 5;
  using value = messages::HealthCounts;
};

// Who has an IP address, by its bytes. What follows on the start of a key is the key in node_table,
// or in service_table.
struct address_table {
  static constexpr const char* name = "addresses";
  static constexpr std::size_t slot = 43;
  static constexpr unsigned feature_level = 6;
  using value = nothing;
  static std::string of_nodes(std::string_view address) { return key_prefix({address, "n"}); }
  static std::string of_instances(std::string_view address) { return key_prefix({address, "s"}); }
  // Tables that have this row are of format 3. Unlike meta_table it travels with a saved state.
  static constexpr std::string_view format_3 = "format 3";
};

using catalog_tables =
    table_list<node_table, node_id_table, service_table, service_by_name_table,
               service_by_connect_table, check_table, check_by_instance_table,
               check_by_service_table, check_by_status_table, coordinate_table, virtual_ip_table,
               service_elsewhere_table, service_name_table, service_list_table, usage_table,
               node_count_table, check_count_table, address_table>;

namespace index_names {

inline const std::string nodes = "nodes";
inline const std::string services = "services";
inline const std::string checks = "checks";
inline const std::string coordinates = "coordinates";
// When a service last lost its last instance: the index of every service that has none.
inline const std::string service_extinction = "service_extinction";
inline std::string service(std::string_view name) {
  return "service." + folded(name);
}

}  // namespace index_names

namespace topics {

inline const std::string nodes = "nodes";        // any node row
inline const std::string services = "services";  // any service row
inline const std::string checks = "checks";      // any check row
// Names below are folded: Consul looks them up without regard to case.
// Instances of one service, their nodes, the checks that count for them, and those that bear its
// name.
inline std::string service(std::string_view name) {
  return "service/" + folded(name);
}
// One node with its services and checks.
inline std::string node(std::string_view name) {
  return "node/" + folded(name);
}
// Proxies for, and native instances of, a service.
inline std::string connect(std::string_view service) {
  return "connect/" + folded(service);
}
inline const std::string coordinates = "coordinates";  // any node's
inline std::string coordinate(std::string_view node) {
  return "coordinate/" + folded(node);
}

}  // namespace topics

}  // namespace troupe::storage
