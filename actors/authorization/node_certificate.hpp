// The identity in a client agent's certificate, as subject alternative names. Pure.
//
//   spiffe://TRUST-DOMAIN/agent/client/dc/DC/id/NODE   issued by the datacenter's CA, with:
//   urn:troupe:enrolled:NANOSECONDS                    when it was first issued
//   urn:troupe:services:* or urn:troupe:services:A,B   what it may register; absent: unverified
//   urn:troupe:limited                                 a join token set that list
//
//   NODE.client.DC.DOMAIN                              in a certificate of the operator's own CA
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/common.pb.h"

namespace troupe::actors {

struct certificate_scope {
  std::string datacenter;
  std::string domain;  // without a trailing dot
  // Certificates up to 0.10.0 do not say how they were obtained. With auto_encrypt.allow_tls any
  // caller could get one for any name, so they prove nothing.
  bool has_auto_encrypt = false;
};

// Unset: the names identify no client agent of this datacenter.
std::optional<messages::NodeCertificate> node_certificate_of(const std::vector<std::string>& names,
                                                             const certificate_scope& scope);

// The URNs for a new certificate.
std::vector<std::string> identity_urns(const messages::NodeCertificate& identity);

}  // namespace troupe::actors
