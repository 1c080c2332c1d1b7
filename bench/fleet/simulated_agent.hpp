// What a client agent asks of its servers, apart from gossip, checks and an API. It chooses servers
// and retries by the router's own next_server and retry_schedule. All agents run on one thread.
#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <optional>

#include "actors/rpc/router/next_server.hpp"
#include "actors/rpc/router/retry_schedule.hpp"
#include "bench/fleet/fleet.hpp"
#include "bench/fleet/server_link.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::bench {

class simulated_agent {
 public:
  simulated_agent(fleet& all, int number);

  // Reads its rows, registers what is missing, and then watches its checks.
  void sync();
  void watch_services();
  void sync_and_watch();
  void drop_connections();
  // For good.
  void stop();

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
  void schedule_coordinate();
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
  bool watches_after_sync_ = false;
  bool is_stopped_ = false;
};

}  // namespace troupe::bench
