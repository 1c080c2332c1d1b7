// Consul's connections without yamux. Each protocol is pure: bytes in, bytes out.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "messages/cluster/link.pb.h"

namespace troupe::actors::consul {

class plain_protocol {
 public:
  virtual ~plain_protocol() = default;

  // Adds requests to `frame`. False: the input is malformed.
  virtual bool receive(std::string_view bytes, messages::LinkFrame& frame) = 0;
  virtual void on_response(messages::LinkAnswer& /*response*/) {}
  // Makes the peer send something.
  virtual void ping() {}
  // The connection closes once the output is sent.
  virtual bool is_over() const { return false; }

  std::string output;
};

using unserved_handler = std::function<void(const std::string& method)>;

// Consul dials gRPC at its start whether it needs it or not, so only a call is an error.
std::unique_ptr<plain_protocol> refuse_grpc_calls(unserved_handler on_unserved);
std::unique_ptr<plain_protocol> refuse_snapshot(const unserved_handler& on_unserved);

}  // namespace troupe::actors::consul
