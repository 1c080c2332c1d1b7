#include "actors/gossip_member/exclusion/observer_ring.hpp"

#include "actors/gossip_member/wire/big_endian.hpp"
#include "actors/rpc/results/digest.hpp"

namespace troupe::actors::gossip::exclusion {

ring_position position_of(std::string_view node) {
  return wire::read_big_endian(sha256_digest_of(node).substr(0, sizeof(ring_position)));
}

}  // namespace troupe::actors::gossip::exclusion
