// Roots of the authority that signs services' certificates. Nothing is kept here: a root travels
// with its key in a command.
#pragma once

#include <cstdint>
#include <string>

#include "messages/ca/connect.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::certificates {

struct root_options {
  std::string cluster_id;  // a UUID; the trust domain is <cluster_id>.consul
  std::int64_t not_before_unix_s = 0;
  std::uint64_t serial_number = 0;  // above 0
  std::string name_part;            // makes the common name unlike any earlier root's
  std::int64_t valid_s = std::int64_t{3650} * 86'400;
  std::string key_type = "ec";  // or "rsa"
  int key_bits = 256;
  std::string private_key;  // PEM; empty: a new one of that type
};

// A self-signed root with its private key in PEM. Fails with errc::failed and OpenSSL's reason.
result<CaRootSet> make_root(const root_options& options);

// The one that a datacenter begins with, as its configuration wishes it. `cluster_id`: empty: a
// random one.
result<CaRootSet> first_root(const CaSettings& wished, const std::string& cluster_id,
                             std::int64_t now_unix_s);

// One that somebody brings, in PEM: the certificate of `key`, then any that lead to a root. Fails
// with errc::failed unless it is a CA that is valid now, with an RSA or ECDSA key.
result<CaRootSet> take_root(const std::string& certificate, const std::string& key,
                            const std::string& cluster_id, std::int64_t now_unix_s);

// What the root's private key belongs to: the root itself, or what its holder has from another
// datacenter.
inline const std::string& signing_certificate(const CaRoot& root) {
  return root.signing_cert().empty() ? root.root_cert() : root.signing_cert();
}

// The certificate of `next`, signed by the root before it: whoever trusts only that one trusts by
// it what `next` signs.
result<std::string> cross_sign(const CaRoot& next, const CaRoot& before, std::int64_t now_unix_s);

// A random UUID, serial number and name part, from the system's secure source.
root_options random_root_options(std::int64_t unix_s);

}  // namespace troupe::messages::certificates
