// Methods whose client sends one request: unary ones, and those that stream their responses.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <google/protobuf/message.h>

#include "gateway/grpc/call.hpp"

namespace troupe::gateway::grpc {

// A call that may end while its response is being made; then nothing here has an effect.
struct pending_call {
  call* open = nullptr;  // null: it has ended
  std::string token;     // x-consul-token
  std::function<void()> on_writable;

  void finish(status how) {
    if (open != nullptr)
      std::exchange(open, nullptr)->finish(std::move(how));
  }
  void respond(const google::protobuf::Message& response) {
    if (open != nullptr)
      open->send(response.SerializeAsString());
    finish({});
  }
};
using call_ptr = std::shared_ptr<pending_call>;

using request_handler = std::function<void(const call_ptr&, const google::protobuf::Message&)>;
method single_request_method(const google::protobuf::Message& prototype, request_handler handle);

// `handle` takes a call_ptr and a Request.
template <class Request, class Handler>
method single_request(Handler handle) {
  return single_request_method(
      Request::default_instance(),
      [handle = std::move(handle)](const call_ptr& rpc, const google::protobuf::Message& request) {
        handle(rpc, static_cast<const Request&>(request));
      });
}

}  // namespace troupe::gateway::grpc
