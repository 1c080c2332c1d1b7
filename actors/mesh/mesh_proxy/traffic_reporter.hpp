// Counts a sidecar's connections by the service at their other end, and reports each interval.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "actors/mesh/mesh_proxy/event_loop.hpp"
#include "actors/mesh/mesh_proxy/identity_core.hpp"
#include "actors/mesh/mesh_proxy/sidecar.hpp"
#include "messages/mesh/traffic.pb.h"

namespace troupe::actors::mesh_proxy {

class traffic_reporter : public std::enable_shared_from_this<traffic_reporter> {
 public:
  // `count_open` has each open connection add to its counts.
  traffic_reporter(event_loop& loop, std::string service,
                   decltype(sidecar_options::report_traffic) send,
                   std::function<void()> count_open);

  // Of the current interval. Null: there is no room, or the servers would refuse the name.
  messages::TrafficCounts* counts_of(const service_identity& other, bool is_inbound);

 private:
  struct row {
    messages::TrafficCounts counts;
    int idle_intervals = 0;
  };

  messages::TrafficReport take_report();
  void on_interval();

  std::string service_;
  decltype(sidecar_options::report_traffic) send_;
  std::function<void()> count_open_;
  // By direction, service, datacenter and peer.
  std::map<std::tuple<bool, std::string, std::string, std::string>, row, std::less<>> rows_;
  loop_timer timer_;
  int failures_ = 0;  // consecutive
  int intervals_to_skip_ = 0;
  bool is_sending_ = false;
};

}  // namespace troupe::actors::mesh_proxy
