// Whether a node may have a certificate of the datacenter's authority, as what, and for which
// names. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "messages/ca/enrollment.pb.h"
#include "messages/ca/join_token.hpp"
#include "messages/result.hpp"

namespace troupe::actors::reads {

struct admission {
  bool knows_the_datacenter = false;  // it is told what agents share
  std::optional<messages::JoinTokenUse> use;
  std::optional<messages::AclOutsideRequest> to_ask;  // then it is not known yet
  messages::NodeCertificate identity = {};            // of a client agent's new certificate
  // Set: the node gets an intermediate CA for its secondary datacenter instead.
  std::optional<messages::certificates::federation_grant> federation = {};
};

// `authorities`: the public keys (PEM) of the datacenter's roots, which sign its tokens for
// joining. `revoked_at_ns`: when an operator revoked the requested name. Fails with
// errc::forbidden.
messages::result<admission> admit(const messages::EnrollRequest& asked,
                                  const std::vector<std::string>& authorities,
                                  std::optional<std::int64_t> revoked_at_ns = {});

// "server.dc1.consul", which proves what a node is; the node's own; and those that it asked for.
// Fails with errc::bad_request for one that would say it is somebody else.
messages::result<std::vector<std::string>> names_of(const messages::EnrollRequest& asked);

// The certificate of an admitted node. Its PEM ends with the root, which a newcomer knows by its
// fingerprint alone.
messages::result<messages::LeafCertificate> sign_node_certificate(
    const messages::CaRootSet& root, const messages::EnrollRequest& request,
    const messages::NodeCertificate& identity);

messages::failure used_up_join_token(const messages::EnrollRequest& request);

}  // namespace troupe::actors::reads
