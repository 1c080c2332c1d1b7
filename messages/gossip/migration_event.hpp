// The user event by which `troupe migrate` tells the clients that their servers change programs.
// Consul's servers can send it too.
#pragma once

namespace troupe::messages {

inline constexpr const char* migration_event = "_troupe_migration";
inline constexpr const char* migration_begins = "begin";  // any other payload ends it

}  // namespace troupe::messages
