// One answer that an actor wants to have fresh: the newest one, and word of each that follows. The
// request cache asks the servers, once for all who follow the same; here it is only waited for.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/freshness.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors {

// Self: the actor that follows, which has now(). It looks at due() after each word, and calls ask()
// when that has come.
template <class Self, class Request>
class followed_answer {
 public:
  using answer = answer_to<Request>;
  using time_point = std::chrono::steady_clock::time_point;

  // `tell`: there is another answer, or one more failure.
  followed_answer(Self& self, request_cache_actor cache, Request request,
                  std::function<void()> tell)
      : self_(self),
        cache_(std::move(cache)),
        request_(std::move(request)),
        tell_(std::move(tell)) {}

  void ask() {
    due_ = time_point::max();
    request_.mutable_options()->set_min_index(index_);
    self_.request(cache_, caf::infinite, request_)
        .then([this](answer& found) { take(std::move(found)); },
              [this](const caf::error& why) { fail(why); });
  }

  // Null: there was none yet.
  const answer* latest() const { return latest_ ? &*latest_ : nullptr; }
  int failures() const { return failures_; }  // since the latest answer
  const std::string& why() const { return why_; }
  bool lacks_servers() const { return failures_ > 0 && is_outage_; }
  time_point due() const { return due_; }  // max(): it waits for the cache

 private:
  static constexpr int quick_retries = 3;
  static constexpr std::chrono::seconds retry_min{1};
  static constexpr std::chrono::seconds retry_max{60};

  void take(answer found) {
    // At least 1, so that the next query waits whatever was answered.
    const auto index = std::max<std::uint64_t>(found.meta().index(), 1);
    // A change of permissions alters the rows and leaves the index.
    if (latest_)
      *latest_->mutable_meta() = found.meta();
    const bool is_news = !latest_ || failures_ > 0 || index != index_ ||
                         latest_->SerializeAsString() != found.SerializeAsString();
    index_ = index;
    failures_ = refusals_ = 0;
    latest_ = std::move(found);
    if (is_news)
      tell_();
    ask();
  }

  // No backoff during an outage: the router paces these requests, and its end must show at once.
  void fail(const caf::error& why) {
    const auto failed = from_caf(why);
    why_ = text_of(why);
    is_outage_ = means_outage(failed) || failed.reason == messages::error_reason::acl_unavailable;
    refusals_ = is_outage_ ? 0 : refusals_ + 1;
    ++failures_;
    index_ = 0;  // what it is now, not what comes next
    const int doublings = std::clamp(refusals_ - quick_retries, 0, 6);
    due_ = self_.now() + std::min(retry_min * (1 << doublings), retry_max);
    tell_();
  }

  Self& self_;
  request_cache_actor cache_;
  Request request_;
  std::function<void()> tell_;
  std::optional<answer> latest_;
  std::uint64_t index_ = 0;
  int failures_ = 0;
  int refusals_ = 0;  // consecutive failures other than an outage
  bool is_outage_ = false;
  std::string why_;
  time_point due_ = time_point::max();
};

}  // namespace troupe::actors
