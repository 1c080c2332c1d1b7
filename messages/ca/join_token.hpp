// Tokens by which nodes join a datacenter: JSON Web Tokens that its authority has signed. They say
// whom a newcomer, who knows nobody yet, may believe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ca/connect.pb.h"
#include "messages/hcl/value.hpp"
#include "messages/result.hpp"

namespace troupe::messages::certificates {

// What makes a join token a federation token: the primary datacenter issues it, and gives its
// holder an intermediate CA for `join_token::datacenter`.
struct federation_grant {
  std::string primary;
  std::string replication_accessor_id;  // empty: without ACLs
  bool creates_datacenter = true;       // false: for the servers of an existing secondary
};

struct join_token {
  std::string id;
  std::string datacenter;
  std::string domain;
  bool for_servers = false;  // too
  std::uint32_t uses = 1;
  std::int64_t ends_unix_s = 0;
  std::string authority;             // SHA-256 of the root's certificate, hex digits
  std::vector<std::string> servers;  // host:port
  // The services that an enrolled node may register without an ACL token. Unset: any.
  std::optional<std::vector<std::string>> services = {};
  std::int64_t issued_unix_ms = 0;  // 0: not recorded, as in tokens up to 0.10.0
  std::optional<federation_grant> federation = {};
};

// Its authority is filled in. Fails for a key by which no token can be signed.
result<std::string> sign_join_token(const CaRoot& root, join_token said);

// What it says, for who was given it. A server believes only what is verified.
result<join_token> read_join_token(std::string_view token);
// Of verified claims; fails with errc::forbidden for a token of somebody else.
result<join_token> join_token_of(const hcl::value& claims);

// Unlike any other.
std::string random_id();

// The root's key in PEM, for who verifies what it has signed.
result<std::string> public_key(const CaRoot& root);
// SHA-256, hex digits.
result<std::string> fingerprint(const std::string& certificate_pem);

}  // namespace troupe::messages::certificates
