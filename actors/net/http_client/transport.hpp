// An outbound HTTP request, its response, and the interface that carries them.
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <map>
#include <string>

#include "messages/result.hpp"

namespace troupe::actors::http_client {

using header_map = std::map<std::string, std::string>;  // names in lower case

struct request {
  std::string method = "GET";
  std::string url = {};  // http or https; the path is sent as it is
  header_map headers = {};
  std::string body = {};
  std::filesystem::path body_file = {};  // streamed in place of `body`

  std::chrono::milliseconds timeout = std::chrono::minutes{1};  // for the whole exchange
  std::chrono::milliseconds connect_timeout = std::chrono::seconds{15};
  std::chrono::seconds stall_timeout = std::chrono::minutes{1};  // without a byte either way
  std::size_t response_bytes_max = std::size_t{16} << 20;
  bool may_use_proxy = true;  // of the environment; never for a loopback host
};

struct response {
  int status = 0;
  std::string body = {};
  header_map headers = {};

  // Empty if it is absent.
  std::string header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string() : found->second;
  }
};

class transport {
 public:
  virtual ~transport() = default;

  // Any status is a response. Fails with errc::io if a retry may help (connection, timeout),
  // errc::unavailable if it was canceled, and errc::failed otherwise.
  virtual messages::result<response> send(const request& sent) const = 0;
  // False: canceled.
  virtual bool pause(std::chrono::milliseconds time) const = 0;
};

}  // namespace troupe::actors::http_client
