// The order in which accepted connections get their handshake. The newest goes first: in a long
// queue the oldest is always about to give up, so serving it would complete none. An address with
// connections in the queue goes behind the addresses with fewer. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <unordered_map>
#include <utility>

namespace troupe::actors::link {

template <class Connection>
class handshake_queue {
 public:
  void push(const std::string& address, Connection connection) {
    waiting_.emplace(std::pair(by_address_[address]++, --arrivals_),
                     std::pair(address, std::move(connection)));
  }
  // Neither may be called on an empty queue.
  Connection take_first() { return take(waiting_.begin()); }
  Connection take_last() { return take(std::prev(waiting_.end())); }

  std::size_t size() const { return waiting_.size(); }
  bool empty() const { return waiting_.empty(); }

 private:
  // By the connections that its address had queued on arrival, then newest first.
  using order = std::map<std::pair<std::size_t, std::int64_t>, std::pair<std::string, Connection>>;

  Connection take(typename order::iterator at) {
    auto [address, connection] = std::move(waiting_.extract(at).mapped());
    if (--by_address_.at(address) == 0)
      by_address_.erase(address);
    return std::move(connection);
  }

  order waiting_;
  std::unordered_map<std::string, std::size_t> by_address_;
  std::int64_t arrivals_ = 0;
};

}  // namespace troupe::actors::link
