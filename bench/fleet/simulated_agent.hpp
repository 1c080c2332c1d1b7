// What a client agent asks of its servers, without gossip, checks or an API. It chooses servers and
// retries by the router's own next_server and retry_schedule. All agents run on one thread.
#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <optional>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "actors/rpc/router/next_server.hpp"
#include "actors/rpc/router/retry_schedule.hpp"
#include "bench/fleet/server_link.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::bench {

struct fleet_size {
  int agents = 0;
  int instances = 0;  // of each agent
  int watches = 0;    // of services, by each agent
  int pool = 0;       // the gossip members that each agent counts

  // About 50 instances each.
  int services() const { return agents * instances / 50 + 1; }
};

// What all agents share.
struct fleet {
  struct server {
    std::string id;
    std::uint16_t port = 0;
    link_counts counts;
  };

  boost::asio::io_context io{1};
  // NOLINTNEXTLINE(bugprone-random-generator-seed): runs are to be comparable
  actors::link::prng random{1};
  fleet_size size;
  std::string token;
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

class simulated_agent {
 public:
  simulated_agent(fleet& all, int number);

  // Reads its rows, registers what is missing, and then watches its checks.
  void sync();
  void watch_services();
  void drop_connections();

 private:
  struct forwarded;
  struct watch {
    std::function<void(watch&)> ask;
    std::uint64_t index = 0;
    bool is_confirmed = false;
    bool is_anti_entropy = false;
    bool is_probe = false;
    bool is_resumed = false;  // its probe found no change
    std::string known_checks;
    std::string delta_base;  // as in router/held_lists
    std::chrono::steady_clock::time_point asked{};
    int short_waits = 0;  // in a row
  };
  using success_handler = std::function<void(const std::string&)>;

  template <class Request>
  void forward(Request request, server_link::response_handler done, watch* of = nullptr);
  void send(const std::shared_ptr<forwarded>& request);
  void on_refused(const std::shared_ptr<forwarded>& request, const std::string& by,
                  const messages::failure& why);
  server_link& link_to(const std::string& id);

  template <class Request>
  void sync_step(Request request, success_handler then);
  void register_instances();
  void on_synced();
  template <class Request>
  void add_watch(Request request, bool is_popular = false);
  void on_watched(watch& which, const std::string& response, bool is_popular);
  void set_confirmed(watch& which, bool is_confirmed);
  // After between once and twice the pause.
  void retry_after(std::chrono::nanoseconds pause, std::function<void()> work);
  messages::RegisterRequest own_node() const;

  fleet& all_;
  int number_;
  std::string node_;
  actors::router::next_server servers_;
  std::array<std::optional<server_link>, 3> links_;
  std::deque<watch> watches_;
  int sync_failures_ = 0;
};

}  // namespace troupe::bench
