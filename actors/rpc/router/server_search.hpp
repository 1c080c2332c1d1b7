// Looks for a current server of one datacenter, after one has refused a request as outdated.
//
// Requests are held during the first round of probes. If it finds no current server, they go to an
// outdated one, and the rounds repeat. Once one is found, repeatable requests move to it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe::actors::router {

class forwarded_request;
class router_state;

// Lives as long as its router.
class server_search {
 public:
  // `datacenter` is empty on a client agent.
  server_search(router_state& router, std::string datacenter)
      : router_(router), datacenter_(std::move(datacenter)) {}

  bool found_none() const { return phase_ == phase::found_none; }
  void hold(std::shared_ptr<forwarded_request> request);
  // One that waits at an outdated server.
  void move_later(const std::shared_ptr<forwarded_request>& request);
  void stop();

 private:
  enum class phase : std::uint8_t { idle, first_round, found_none };

  void start_round();
  void on_found(const std::string& server);
  void release_held(phase next);

  router_state& router_;
  std::string datacenter_;
  phase phase_ = phase::idle;
  std::uint64_t round_ = 0;
  std::size_t probes_left_ = 0;
  std::vector<std::shared_ptr<forwarded_request>> held_;
  std::vector<std::weak_ptr<forwarded_request>> to_move_;
};

}  // namespace troupe::actors::router
