// What a gossip pool thinks of this member's node name and ID.
#pragma once

#include <cstdint>
#include <string>

namespace troupe::actors::gossip {

// Of a server. Between its LAN and WAN pools, the greater value counts.
enum class id_status : std::uint8_t {
  uncontested,
  contested,  // it has joined a pool that knew its ID at another address, as also after a move
  taken,      // another process has acknowledged a ping there
  in_use,     // a client agent or another datacenter has probed it here; final
};

struct pool_identity {
  id_status status = id_status::uncontested;
  std::string alias;  // a former address that the pool still uses, and that reaches this process

  bool operator==(const pool_identity&) const = default;
};

}  // namespace troupe::actors::gossip
