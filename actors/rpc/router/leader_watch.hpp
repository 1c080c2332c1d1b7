// Ends the writes that wait for a silent leader, once another server leads. A former leader that
// still responds reports their outcome itself. Lives on its router's io_thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::router {

class forwarded_request;
class router_state;

class leader_watch {
 public:
  explicit leader_watch(router_state& router) : router_(router) {}

  // `id`: of the attempt that went to `leader`.
  void add(std::uint64_t id, const std::string& leader, std::shared_ptr<forwarded_request> write);
  void remove(std::uint64_t id) { writes_.erase(id); }
  void clear() { writes_.clear(); }

 private:
  struct pending_write {
    std::string leader;
    std::chrono::steady_clock::time_point sent;
    std::shared_ptr<forwarded_request> request;
  };
  using attempts = std::vector<std::uint64_t>;

  void schedule();
  void check_link(const std::string& leader, const attempts& ids);
  void find_successor(const std::string& leader, const attempts& ids);
  void abandon(const attempts& ids, const std::string& successor);

  router_state& router_;
  std::map<std::uint64_t, pending_write> writes_;
  bool is_scheduled_ = false;
};

}  // namespace troupe::actors::router
