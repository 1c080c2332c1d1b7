// The methods of Consul's RPC that a server serves, each as one request. Pure.
#pragma once

#include <functional>
#include <memory>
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
// Adds the response's query meta.
call_result encode_result(const result_encoder& encode, const Message& response);

}  // namespace troupe::actors::consul
