#include "messages/filter/interruption.hpp"

#include <utility>

namespace troupe::messages::filter {

namespace {

thread_local interruption* innermost_interruption = nullptr;

}  // namespace

interruption::interruption(std::function<bool()> is_due)
    : is_due_(std::move(is_due)), outer_(std::exchange(innermost_interruption, this)) {}

interruption::~interruption() {
  innermost_interruption = outer_;
}

bool interruption::stops_this_thread() {
  auto* const own = innermost_interruption;
  if (own == nullptr)
    return false;
  own->has_happened_ = own->has_happened_ || own->is_due_();
  return own->has_happened_;
}

}  // namespace troupe::messages::filter
