// The tables, indexes and watch topics of cluster peering. Imports are kept apart from the local
// catalog, so that no peer can write or shadow a local row. They are keyed by the peering's ID: a
// peering that is created again under the same name starts empty.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/peering/peering.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

struct peering_table {
  static constexpr const char* name = "peerings";
  static constexpr std::size_t slot = 49;
  static constexpr unsigned feature_level = 7;
  using value = messages::Peering;
  static std::string key(std::string_view peer) { return folded(peer); }
  static unsigned feature_level_of(const value& row) {
    return row.datacenter_only() || !row.namesakes().empty() ? 8 : feature_level;
  }
};

struct peering_secrets_table {
  static constexpr const char* name = "peering_secrets";
  static constexpr std::size_t slot = 50;
  static constexpr unsigned feature_level = 7;
  using value = messages::PeeringSecrets;
  static std::string key(std::string_view peering_id) { return std::string(peering_id); }
};

// The names that a peer exports, as it spells them; also those without instances.
struct imported_service_table {
  static constexpr const char* name = "imported_services";
  static constexpr std::size_t slot = 51;
  static constexpr unsigned feature_level = 7;
  using value = std::string;
  static std::string key(std::string_view peering_id, std::string_view service) {
    return composite_key({peering_id, folded(service)});
  }
  static std::string of_peering(std::string_view peering_id) { return key_prefix({peering_id}); }
};

struct imported_instance_table {
  static constexpr const char* name = "imported_instances";
  static constexpr std::size_t slot = 52;
  static constexpr unsigned feature_level = 7;
  using value = messages::ImportedInstance;
  static std::string key(std::string_view peering_id, std::string_view service,
                         std::string_view node, std::string_view id) {
    return composite_key({peering_id, folded(service), folded(node), folded(id)});
  }
  static std::string of_service(std::string_view peering_id, std::string_view service) {
    return key_prefix({peering_id, folded(service)});
  }
  static std::string of_peering(std::string_view peering_id) { return key_prefix({peering_id}); }
};

// Secondary indexes, each peering's counts for the import limits, deletion notices and peer names.
struct import_index_table {
  static constexpr const char* name = "import_indexes";
  static constexpr std::size_t slot = 53;
  static constexpr unsigned feature_level = 7;
  using value = std::string;
  static std::string name_of(std::string_view peering_id) {
    return composite_key({peering_id, "name"});
  }
  // A dialer's deleted Peering, until the peer has been told. Its secrets stay as long.
  static std::string notice_of(std::string_view peering_id) {
    return composite_key({"notices", peering_id});
  }
  static std::string notices() { return key_prefix({"notices"}); }
  // The registry of name_claims.hpp. Leaders refill it, so a restore into 0.11.0 may ignore it.
  static std::string claims() { return key_prefix({"claims"}); }
  static std::string claims_to(std::string_view peer) { return key_prefix({"claims", peer}); }
  // Services, instances and bytes, each as a number_key().
  static std::string counts_of(std::string_view peering_id) {
    return composite_key({peering_id, "counts"});
  }
  // The rows under these prefixes hold keys of imported_instance_table.
  static std::string on_node(std::string_view peering_id, std::string_view node) {
    return key_prefix({peering_id, "node", folded(node)});
  }
  static std::string proxies_of(std::string_view peering_id, std::string_view service) {
    return key_prefix({peering_id, "proxy", folded(service)});
  }
};

using peering_tables = table_list<peering_table, peering_secrets_table, imported_service_table,
                                  imported_instance_table, import_index_table>;

namespace index_names {

inline const std::string peerings = "peerings";
// These match the topics below.
inline const std::string imported_names = "imported_names";
inline std::string peering(std::string_view peer) {
  return "peering." + folded(peer);
}
inline std::string import_listing(std::string_view peer) {
  return "import_listing." + folded(peer);
}
inline std::string imports(std::string_view peer) {
  return "imports." + folded(peer);
}
inline std::string imported(std::string_view peer, std::string_view service) {
  return "imported." + folded(peer) + "/" + folded(service);
}
inline std::string imported_proxies(std::string_view peer, std::string_view service) {
  return "imported_proxies." + folded(peer) + "/" + folded(service);
}
// The last removal of a name.
inline std::string import_extinction(std::string_view peer) {
  return "import_extinction." + folded(peer);
}

}  // namespace index_names

namespace topics {

inline const std::string peerings = "peerings";  // any Peering row, or its secrets
// Whether the imports of a peer are visible, and their age.
inline std::string peering(std::string_view peer) {
  return "peering/" + folded(peer);
}
// Any imported instance of a peer.
inline std::string imports(std::string_view peer) {
  return "imports/" + folded(peer);
}
// The same without the changes of checks.
inline std::string import_listing(std::string_view peer) {
  return "import_listing/" + folded(peer);
}
// The proxies that lead to an exported name, and its own instances.
inline std::string imported_proxies(std::string_view peer, std::string_view service) {
  return "imported_proxies/" + folded(peer) + "/" + folded(service);
}
inline std::string imported(std::string_view peer, std::string_view service) {
  return "imported/" + folded(peer) + "/" + folded(service);
}
inline const std::string imported_names = "imported_names";  // of any peer

}  // namespace topics

}  // namespace troupe::storage
