// An HTTP load that does not slow down when the server does: requests start on a schedule, each on
// an idle connection or a new one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "bench/support/load_client.hpp"

namespace troupe::bench {

struct request_stream {
  int port = 0;
  int source = 1;   // the client's address is 127.0.0.SOURCE
  double rate = 0;  // a second; 0: a closed loop that keeps all connections busy
  std::size_t connections_max = 1;
  // `index` is the highest X-Consul-Index that this stream has seen.
  std::function<std::string(std::uint64_t n, std::uint64_t index)> request;
};

struct stream_report {
  load_report served;        // status 200
  std::uint64_t sent = 0;    // less than the schedule if all connections were busy
  std::uint64_t shed = 0;    // 429 or 503 with Retry-After
  std::uint64_t failed = 0;  // any other status, or a closed connection
  std::string first_failure;

  void add(const stream_report& other);
};

// On the calling thread. `tick` is called about every 100 ms.
std::vector<stream_report> run_streams(const std::vector<request_stream>& streams, double seconds,
                                       const std::function<void()>& tick = {});

}  // namespace troupe::bench
