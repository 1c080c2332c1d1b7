// The responses that wait for one connection to take more. They leave in the order in which they
// would be complete if all shared the connection equally, so a small one passes large ones and none
// starves. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "messages/cluster/link.pb.h"

namespace troupe::actors::link {

class response_backlog {
 public:
  // `is_repeatable`: its request changed nothing, so the caller can be told to try again instead.
  void push(messages::LinkAnswer response, bool is_repeatable);
  // It must not be empty.
  messages::LinkAnswer pop();
  // Drops the large repeatable response that would leave last, and returns its ticket.
  std::optional<std::uint64_t> shed();

  bool empty() const { return waiting_.empty(); }
  std::size_t bytes() const { return bytes_; }

 private:
  using rank = std::pair<double, std::uint64_t>;  // virtual finish time, arrival

  messages::LinkAnswer take(rank which);

  std::map<rank, messages::LinkAnswer> waiting_;
  std::set<rank> sheddable_;
  double virtual_time_ = 0;  // in bytes
  std::uint64_t arrivals_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace troupe::actors::link
