// The methods of Consul's RPC that a server serves, each as one request. Pure.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/ca/connect.pb.h"

namespace troupe::actors::consul {

using result_encoder = std::function<m::result<value>(const Message& response)>;

struct translated_call {
  std::unique_ptr<Message> request;  // with the caller's token, and no other identity
  result_encoder encode;
};

// What auto_encrypt gives a client beside its certificate.
struct tls_trust {
  m::CaRoots roots;
  std::vector<std::string> manual_roots;  // of ca_file and ca_path, as PEM
  bool verifies_server_hostname = false;
  std::uint64_t applied_index = 0;
};
using trust_source = std::function<tls_trust()>;

inline constexpr std::string_view auto_encrypt_method = "AutoEncrypt.Sign";

// Fails with errc::unknown_request for what is not served.
m::result<translated_call> translate_call(const std::string& method, const value& arguments,
                                          const trust_source& trust);
// The caller's node if this call begins its full sync, and otherwise nothing. No other call tells
// a client's own node from one that its API's user has named.
std::string syncing_node(const std::string& method, const value& arguments);

// For a token or policy lookup, what to send if it fails for any cause. After an ordinary error,
// Consul's client would decide by its own default_policy, which is allow unless it is set, and
// would cache the policy as empty for good. After this it retries, and then denies.
std::optional<call_result> denial_on_failure(const std::string& method, const value& arguments,
                                             std::uint64_t unique);

// Adds the response's query meta.
call_result encode_result(const result_encoder& encode, const Message& response);

}  // namespace troupe::actors::consul
