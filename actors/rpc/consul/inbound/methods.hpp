// The methods of Consul's RPC that a server serves, each as one request. Pure.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "actors/rpc/consul/exchange.hpp"

namespace troupe::actors::consul {

using result_encoder = std::function<m::result<value>(const Message& response)>;

struct translated_call {
  std::unique_ptr<Message> request;  // with the caller's token, and no other identity
  result_encoder encode;
};

m::result<translated_call> translate_call(const std::string& method, const value& arguments);
// Adds the response's query meta.
call_result encode_result(const result_encoder& encode, const Message& response);

}  // namespace troupe::actors::consul
