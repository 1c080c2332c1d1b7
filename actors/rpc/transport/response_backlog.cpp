#include "actors/rpc/transport/response_backlog.hpp"

namespace troupe::actors::link {

namespace {

constexpr std::size_t backlog_entry_bytes = 256;  // bookkeeping, or the text of a failure
constexpr std::size_t worth_shedding_bytes = 4096;

std::size_t memory_of(const messages::LinkAnswer& response) {
  return response.content().size() + backlog_entry_bytes;
}

}  // namespace

void response_backlog::push(messages::LinkAnswer response, bool is_repeatable) {
  const auto size = memory_of(response);
  const rank own{virtual_time_ + static_cast<double>(size), ++arrivals_};
  if (is_repeatable && size >= worth_shedding_bytes)
    sheddable_.insert(own);
  bytes_ += size;
  waiting_.emplace(own, std::move(response));
}

messages::LinkAnswer response_backlog::pop() {
  const auto sharers = static_cast<double>(waiting_.size());
  auto first = take(waiting_.begin()->first);
  virtual_time_ = empty() ? 0 : virtual_time_ + static_cast<double>(memory_of(first)) / sharers;
  return first;
}

std::optional<std::uint64_t> response_backlog::shed() {
  if (sheddable_.empty())
    return std::nullopt;
  return take(*sheddable_.rbegin()).ticket();
}

messages::LinkAnswer response_backlog::take(rank which) {
  sheddable_.erase(which);
  auto taken = std::move(waiting_.extract(which).mapped());
  bytes_ -= memory_of(taken);
  return taken;
}

}  // namespace troupe::actors::link
