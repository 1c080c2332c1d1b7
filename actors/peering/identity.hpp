// Validates what a peer says of itself, directly or in a token. Pure.
#pragma once

#include <string>
#include <string_view>

#include "actors/cluster_view/history/peer_history.hpp"
#include "messages/peering/peer_link.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {
namespace m = troupe::messages;
}

namespace troupe::actors::peering {

using text_list = google::protobuf::RepeatedPtrField<std::string>;

// The URI in the certificate of a cluster's peering listener. Users can influence the DNS names of
// some certificates, but never a URI, and this one is neither a service's nor an agent's.
std::string peering_server_uri(std::string_view server_name);
// Whether an SNI has the form server.DC.peering.ID.consul.
bool is_peering_server_name(std::string_view name);

// Each must be "host:port".
m::result<void> check_addresses(const text_list& addresses);

// The identity without unknown fields, and with its roots encoded anew, so that nothing but
// certificates reaches a proxy's configuration.
m::result<m::PeerIdentity> checked_identity(const m::PeerIdentity& claimed);

// A checked identity as it is stored. Independent clusters can be configured with the same cluster
// ID. Such a peer gets a substitute trust domain, so that its roots never count for local
// identities: it can exchange services, but its certificates are valid nowhere in this mesh.
m::result<m::PeerIdentity> as_peer_of(const m::PeerIdentity& own, m::PeerIdentity peer);

// Checks a later identity of a known peer, which cannot change its ID, datacenter or trust domain.
m::result<m::PeerIdentity> checked_update(const m::PeerIdentity& claimed,
                                          const m::PeerIdentity& known);

std::string encode_token(const m::PeeringToken& token);

struct decoded_token {
  m::PeerIdentity issuer;
  text_list manual_addresses;
  std::string secret;
};
// An error never quotes the secret.
m::result<decoded_token> decode_token(std::string_view text);

// A peer's text, made safe for a log line or a terminal.
std::string printable_text(std::string_view text);

m::PeerPosition encode_position(const history::peer_position& position);
history::peer_position decode_position(const m::PeerPosition& position);

}  // namespace troupe::actors::peering
