// The recent traffic of each edge, from the reports of the proxies at both of its ends. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/mesh/topology/service_address.hpp"
#include "messages/mesh/traffic.pb.h"

namespace troupe::actors::topology {

inline constexpr std::size_t traffic_rows_max = 10'000;
inline constexpr std::chrono::minutes traffic_history{15};

class traffic_core {
 public:
  using seconds = std::chrono::seconds;  // of a steady clock

  void record(const messages::TrafficReport& report, seconds now);
  void note_dropped(seconds now) { incomplete_until_ = now + traffic_history; }
  void read(seconds now, messages::Traffic& out) const;
  std::size_t rows() const { return rows_; }

 private:
  // The sum of the reports that arrived from `first` to `last`.
  struct sample {
    seconds first{};
    seconds last{};
    float connections = 0;
    float failed = 0;
    float denied = 0;
    float open = 0;
    float bytes = 0;

    void add(const sample& later);
  };
  // One end's view of an edge, oldest first: by the second for a minute, and by the minute before.
  using row = std::vector<sample>;
  struct edge {
    row outbound;
    row inbound;
  };

  bool reserve_row(const std::string& service);
  void expire(seconds now);
  static void append(row& samples, const sample& added);
  static std::map<int, messages::TrafficRates> rates_of(const row& samples, seconds now);

  std::map<std::pair<service_address, service_address>, edge> edges_;
  std::map<std::string, std::size_t> rows_by_service_;
  std::size_t rows_ = 0;
  seconds next_expiry_{};
  seconds incomplete_until_{};
};

}  // namespace troupe::actors::topology
