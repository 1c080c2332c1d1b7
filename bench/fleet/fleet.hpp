// What all client agents of a run share.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "bench/fleet/server_link.hpp"

namespace troupe::bench {

struct fleet_size {
  int agents = 0;
  int instances = 0;  // of each agent
  int watches = 0;    // of services, by each agent
  int pool = 0;       // the gossip members that each agent counts

  // About 50 instances each.
  int services() const { return agents * instances / 50 + 1; }
  std::string service_of(int instance) const { return "s" + std::to_string(instance % services()); }
};

struct fleet {
  struct server {
    std::string id;
    std::uint16_t port = 0;
    std::uint16_t gossip_port = 0;
    link_counts counts;
  };

  // On the agents' thread.
  void run_and_wait(const std::function<void()>& work) {
    std::packaged_task<void()> task(work);
    auto done = task.get_future();
    boost::asio::post(io, [&task] { task(); });
    done.wait();
  }

  // Every agent's first watch is of the same service.
  std::string service_to_watch(int watch) {
    return size.service_of(watch == 0 ? 0 : static_cast<int>(random() % 1'000'000'000));
  }

  void on_popular_response(std::uint64_t index_before, std::uint64_t index) {
    seen_index = std::max(seen_index, index);
    if (awaited_above && index_before <= *awaited_above && index > *awaited_above) {
      arrivals.push_back(std::chrono::steady_clock::now());
      ++arrived;
    }
  }

  boost::asio::io_context io{1};
  // NOLINTNEXTLINE(bugprone-random-generator-seed): runs are to be comparable
  actors::link::prng random{1};
  fleet_size size;
  std::string token;
  std::string gossip_key;
  actors::net::stream_maker tls;
  std::array<server, 3> servers;

  std::atomic<int> registered{0};
  std::atomic<int> unconfirmed_watches{0};  // without a response since their start or last failure
  std::atomic<int> shed{0};
  std::atomic<int> failed{0};  // requests that an agent's router would have given up
  std::string last_failure;

  // Of the service that all watch: the highest index that was seen, and when each agent passed it.
  std::uint64_t seen_index = 0;
  std::optional<std::uint64_t> awaited_above;
  std::vector<std::chrono::steady_clock::time_point> arrivals;
  std::atomic<int> arrived{0};
};

}  // namespace troupe::bench
