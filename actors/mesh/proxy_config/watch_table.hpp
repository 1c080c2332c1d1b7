// The watches of all proxies. Equal requests with the same token share one. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/mesh/proxy_config/watch_source.hpp"
#include "actors/rpc/follower_table.hpp"

namespace troupe::actors::proxy_config {

using time_point = std::chrono::steady_clock::time_point;
using watch_id = std::uint64_t;
using subscriber_id = std::uint64_t;

// A request to send. Its outcome goes to on_response() or on_failure().
struct watch_fetch {
  watch_id id = 0;
  watch_request request;
};

struct watch_response {
  std::shared_ptr<const google::protobuf::Message> content;  // without what varies by the moment
  state_position position;
  std::string digest = {};  // of a large content, to be compared in its place
};

class watch_table {
 public:
  // Prepared queries and the list of datacenters do not block.
  static constexpr std::chrono::seconds poll_interval{5};
  // At most, after a first failure and after many.
  static constexpr std::chrono::microseconds retry_min{125'000};
  static constexpr std::chrono::microseconds retry_max{4'000'000};

  // Starts the watch unless it exists.
  watch_id subscribe(watch_request request, const std::string& token, subscriber_id subscriber);
  // The last subscriber ends the watch.
  void unsubscribe(watch_id id, subscriber_id subscriber);
  watched<google::protobuf::Message> state_of(watch_id id) const;
  const watch_request& request_of(watch_id id) const { return at(id).request; }
  // Since when it has failed, once that has lasted limits::outdated_after; else time_point::max().
  time_point outdated_since(watch_id id) const;

  void on_response(watch_id id, watch_response response, time_point now);
  void on_failure(watch_id id, m::failure why, time_point now);
  void on_time(time_point now);
  time_point next_deadline() const { return watches_.next_deadline(); }

  // Those whose inputs differ from what they last saw.
  std::set<subscriber_id> take_outdated() { return std::exchange(outdated_, {}); }
  // Instead, for watches of instances: which of each subscriber's watches have a new response.
  std::map<subscriber_id, std::set<watch_id>> take_patches() { return std::exchange(patches_, {}); }
  bool has_outdated() const { return !outdated_.empty() || !patches_.empty(); }
  std::vector<watch_fetch> take_fetches() { return std::exchange(fetches_, {}); }
  // Ended watches whose request is still open, with its ticket.
  std::vector<watch_fetch> take_cancelled() { return std::exchange(cancelled_, {}); }
  std::size_t size() const { return watches_.entries().size(); }

 private:
  struct watch : follower<watch_response> {
    // Failures become conditions of the proxy.
    watch() : follower({.retry = {retry_min / 2, retry_max / 2}, .task = std::nullopt}) {}

    std::string key;
    watch_request request;
    std::set<subscriber_id> subscribers;
    time_point failing_since;
    bool is_outdated = false;
  };

  const watch& at(watch_id id) const { return watches_.entries().at(id); }

  follower_table<watch_id, watch> watches_;
  std::unordered_map<std::string, watch_id> by_key_;
  std::set<subscriber_id> outdated_;
  std::map<subscriber_id, std::set<watch_id>> patches_;
  std::vector<watch_fetch> fetches_;
  std::vector<watch_fetch> cancelled_;
  watch_id last_id_ = 0;
};

}  // namespace troupe::actors::proxy_config
