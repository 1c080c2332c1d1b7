// One JSON line for each connection, written by another thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "actors/mesh/mesh_proxy/proxy_metrics.hpp"
#include "actors/runtime/line_writer.hpp"

namespace troupe::actors::mesh_proxy {

struct access_record {
  std::int64_t start_unix_ns = 0;
  std::chrono::nanoseconds duration{0};
  std::string_view proxy;
  std::string_view service;
  direction way = direction::inbound;
  std::string_view peer;  // the source, the upstream or the route
  std::string_view server_name;
  std::string_view client_address;
  std::string_view server_address;
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
  std::string_view outcome;
  std::string_view detail;
};

// Without a line feed.
std::string to_json_line(const access_record& record);

class access_log {
 public:
  // "stdout", "stderr" or a path. A file that is moved away is made anew.
  explicit access_log(std::string destination);
  ~access_log();
  access_log(const access_log&) = delete;
  access_log& operator=(const access_log&) = delete;

  const std::string& destination() const { return destination_; }
  // False: the queue is full, and the line is dropped.
  bool write(std::string line) { return writer_.push(std::move(line) + '\n'); }

  // Why it cannot be opened; empty if it can.
  static std::string check(const std::string& destination);

 private:
  std::string destination_;
  line_writer writer_;
};

}  // namespace troupe::actors::mesh_proxy
