// HTTP on libcurl: blocking, one connection per request, usable from any thread.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "actors/net/http_client/transport.hpp"
#include "messages/result.hpp"

namespace troupe::actors::http_client {

struct curl_options {
  // The only trusted CAs. Empty: the system's, or those of SSL_CERT_FILE and SSL_CERT_DIR.
  std::string ca_file = {};
  // While it is readable, requests and pauses are canceled. It outlives the transport. -1: none.
  int cancel_descriptor = -1;
};

class curl_transport final : public transport {
 public:
  explicit curl_transport(curl_options options) : options_(std::move(options)) {}

  messages::result<response> send(const request& sent) const override;
  bool pause(std::chrono::milliseconds time) const override;

 private:
  curl_options options_;
};

// "localhost", 127.0.0.0/8 or ::1.
bool is_loopback_host(std::string_view host);

}  // namespace troupe::actors::http_client
