// What a peer may store in this cluster. The state machine applies these bounds, so a change needs
// a new feature level.
#pragma once

#include <cstddef>

namespace troupe::messages::peering {

inline constexpr std::size_t peerings_max = 256;

// For each peering. Bytes are those of the stored ImportedInstance rows.
inline constexpr std::size_t imported_services_max = 20'000;
inline constexpr std::size_t imported_instances_max = 100'000;
inline constexpr std::size_t imported_bytes_max = std::size_t{128} << 20U;

inline constexpr std::size_t imported_instance_bytes_max = std::size_t{256} << 10U;  // as sent
inline constexpr std::size_t imported_name_bytes_max = 1'024;  // a service, a node, an instance ID

inline constexpr std::size_t peer_roots_max = 64;
inline constexpr std::size_t peer_root_bytes_max = std::size_t{16} << 10U;
inline constexpr std::size_t peer_addresses_max = 64;
inline constexpr std::size_t peer_text_bytes_max = 512;  // an address, a name, an ID; a problem

// How many instances and names one PURGE removes.
inline constexpr std::size_t purge_batch_rows = 1'000;

}  // namespace troupe::messages::peering
