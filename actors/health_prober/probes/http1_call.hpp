// HTTP/1.1, on a connection for this call alone.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "actors/health_prober/probes/http_call.hpp"

namespace troupe::actors {

class http1_call : public http_call {
 public:
  explicit http1_call(const http_request& request);

  std::string take_output() override;
  void receive(std::string_view bytes) override;
  void receive_end() override;

 private:
  enum class part : std::uint8_t {
    status_line,
    head,
    body_of_length,
    body_until_end,
    chunk_size,
    chunk,
    chunk_end,
  };

  // Takes what is whole from the front of input_; false: there is nothing whole.
  bool step();
  bool read_status_line();
  bool read_head();
  bool read_body();
  bool read_chunk_size();
  bool read_chunk_end();

  void begin_body();
  bool fail(const std::string& why);  // false

  std::string output_;
  bool expects_body_ = true;
  std::string input_;
  std::size_t received_ = 0;
  std::size_t head_bytes_ = 0;  // of all heads, the informational too
  part next_ = part::status_line;
  bool is_http10_ = false;
  int code_ = 0;
  std::string status_;
  std::uint64_t left_ = 0;  // of the body or chunk
};

}  // namespace troupe::actors
