#include "actors/kv_shard/expiry_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/backoff.hpp"
#include "messages/limits/kv.hpp"

namespace troupe::actors::expiry {

namespace limits = messages::limits;

namespace {

// Ends are counted by the clock that people set: it may be set meanwhile.
constexpr std::chrono::seconds look_interval_max{10};

}  // namespace

void expiry_core::lead(time_point now) {
  follow();
  leads_ = true;
  due_ = now;
}

void expiry_core::follow() {
  *this = expiry_core();
}

void expiry_core::changed(time_point now) {
  if (leads_)
    due_ = std::min(due_, now);
}

time_point expiry_core::next_look() const {
  return under_way_ == 0 ? due_ : time_point::max();
}

bool expiry_core::begin(time_point now) {
  if (next_look() > now)
    return false;
  due_ = time_point::max();
  return true;
}

void expiry_core::found(std::size_t deletions, std::optional<nanoseconds> until_next,
                        time_point now) {
  under_way_ = deletions;
  if (deletions > 0)
    due_ = now;  // there may be more than were asked for
  else if (until_next)
    due_ = now + std::clamp<nanoseconds>(*until_next, nanoseconds{0}, look_interval_max);
}

void expiry_core::deleted(time_point now) {
  one_answered(now);
}

bool expiry_core::failed(time_point now) {
  const bool is_first = !std::exchange(has_failed_, true);
  one_answered(now);
  return is_first;
}

// What failed is still there, and found again.
void expiry_core::one_answered(time_point now) {
  if (under_way_ == 0 || --under_way_ > 0)
    return;
  constexpr backoff pauses{limits::key_end_retry_min, limits::key_end_retry_max};
  retry_ = has_failed_ ? pauses.next(retry_) : nanoseconds{0};
  has_failed_ = false;
  due_ = now + retry_;
}

}  // namespace troupe::actors::expiry
