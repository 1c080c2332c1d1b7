// HTTP/2 on libnghttp2, on a connection for this call alone.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "actors/health_prober/probes/http_call.hpp"

namespace troupe::actors {

class http2_call : public http_call {
 public:
  explicit http2_call(const http_request& request);
  // A ping (RFC 9113, section 6.7): its response is complete, and empty, once the peer returned it.
  static std::unique_ptr<http2_call> ping();
  ~http2_call() override;

  std::string take_output() override;
  void receive(std::string_view bytes) override;
  void receive_end() override;

 private:
  explicit http2_call(std::string body);

  struct session;  // what libnghttp2's callbacks work on
  std::unique_ptr<session> session_;
};

}  // namespace troupe::actors
