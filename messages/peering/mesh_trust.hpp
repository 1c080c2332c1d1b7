// Which peerings count in the mesh: their roots are trusted, and gateways route their SNIs.
#pragma once

#include <algorithm>
#include <string_view>

#include "messages/peering/names.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::peering {

// Starts the trust domain under which a peer that has this cluster's own is stored.
inline constexpr std::string_view substitute_domain_prefix = "substitute-";

inline bool has_substitute_trust_domain(const PeerIdentity& peer) {
  return peer.trust_domain().starts_with(substitute_domain_prefix);
}

// A leader with peering disabled stores this problem, so that all servers agree and watches wake.
inline constexpr const char* suspended_problem = "peering is disabled on this cluster's leader";

inline bool is_suspended(const Peering& peering) {
  return peering.state() == Peering::FAILING && peering.problem() == suspended_problem;
}

inline bool is_trusted_in_mesh(const Peering& peering) {
  return is_established(peering) && !is_suspended(peering) &&
         !has_substitute_trust_domain(peering.peer());
}

inline bool has_trust_domain_of(const Peering& peering, const PeerIdentity& peer) {
  return is_established(peering) &&
         folded(peering.peer().trust_domain()) == folded(peer.trust_domain());
}

// Whether `peer` is another datacenter of the federation that `peering` is with.
inline bool is_federated_with(const Peering& peering, const PeerIdentity& peer) {
  return has_trust_domain_of(peering, peer) &&
         folded(peering.peer().datacenter()) != folded(peer.datacenter()) &&
         std::ranges::find_first_of(peer.roots(), peering.peer().roots()) != peer.roots().end();
}

}  // namespace troupe::messages::peering
