// One HTTP request and what is answered, as a pure object: bytes in, bytes out. It opens no
// connection and keeps no time. Answers are judged as Go's net/http client judges them: Consul's
// checks are made with it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::actors {

using http_headers = std::vector<std::pair<std::string, std::string>>;

struct http_request {
  std::string method = "GET";
  std::string scheme = "http";
  std::string host;  // the header's value, "host:port"
  std::string target;
  http_headers headers;  // but "Host" and "Content-Length"
  std::string body;
};

struct http_response {
  int code = 0;          // 0: there is no whole head yet; never an informational one
  std::string status;    // "200 OK", as it was sent
  http_headers headers;  // names in small letters; trailers come last
  std::string body;      // what has come since it was last taken
  bool is_complete = false;
  std::string error;  // why nothing more comes; with a head the answer counts all the same

  bool is_over() const { return is_complete || !error.empty(); }

  // The first of that name; "": none.
  std::string_view header(std::string_view name) const;

  // Bounded: false if there are too many.
  [[nodiscard]] bool add_header(std::string_view name, std::string_view value);

 private:
  std::size_t header_bytes_ = 0;
};

class http_call {
 public:
  http_call() = default;
  http_call(const http_call&) = delete;
  http_call& operator=(const http_call&) = delete;
  virtual ~http_call() = default;

  // To be sent now; empty: nothing.
  virtual std::string take_output() = 0;

  // What has arrived. To be called until the response is over.
  virtual void receive(std::string_view bytes) = 0;

  // The peer has closed the connection.
  virtual void receive_end() = 0;

  http_response& response() { return response_; }
  const http_response& response() const { return response_; }

 protected:
  http_response response_;
};

}  // namespace troupe::actors
