#include "actors/peering/sync/key_queue.hpp"

#include <algorithm>
#include <utility>

namespace troupe::actors::peering {

void key_queue::fifo::push(std::string key, sync_time since) {
  if (members.insert(key).second)
    order.push_back({std::move(key), since});
}

key_queue::entry key_queue::fifo::pop() {
  auto first = std::move(order.front());
  order.pop_front();
  members.erase(first.key);
  return first;
}

void key_queue::add(std::string key, sync_time now) {
  keys_.push(std::move(key), now);
  collapse_if_full();
}

void key_queue::add_range(std::string prefix, sync_time now) {
  ranges_.push(std::move(prefix), now);
  collapse_if_full();
}

// The range in progress goes on: starting over each time might never reach the last key.
void key_queue::collapse_if_full() {
  if (keys_.order.size() <= capacity && ranges_.order.size() <= capacity)
    return;
  auto since = sync_time::max();
  for (auto* queue : {&keys_, &ranges_}) {
    if (!queue->order.empty())
      since = std::min(since, queue->order.front().since);
    *queue = {};
  }
  ranges_.push({}, since);
}

std::optional<key_queue::entry> key_queue::pop(const successor& next) {
  if (!keys_.order.empty())
    return keys_.pop();
  while (walked_ || !ranges_.order.empty()) {
    if (!walked_) {
      walked_ = ranges_.pop();
      position_ = walked_->key;
    }
    if (auto key = next(position_); key && key->starts_with(walked_->key)) {
      position_ = *key;
      return entry{*std::move(key), walked_->since, true};
    }
    walked_.reset();
  }
  return std::nullopt;
}

std::optional<sync_time> key_queue::oldest() const {
  if (empty())
    return std::nullopt;
  auto since = walked_ ? walked_->since : sync_time::max();
  for (const auto* queue : {&keys_, &ranges_}) {
    if (!queue->order.empty())
      since = std::min(since, queue->order.front().since);
  }
  return since;
}

}  // namespace troupe::actors::peering
