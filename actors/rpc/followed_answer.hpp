// One answer that an actor wants to have fresh: the newest one, and word of each that follows. The
// request cache asks the servers, once for all who follow the same; here it is only waited for.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "actors/rpc/cache/interface.hpp"
#include "actors/rpc/follower.hpp"
#include "actors/runtime/errors.hpp"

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
    follower_.start(request_);
    self_.request(cache_, caf::infinite, request_)
        .then([this](answer& found) { take(std::move(found)); },
              [this](const caf::error& why) {
                why_ = text_of(why);
                follower_.on_failure(from_caf(why), self_.now());
                tell_();
              });
  }

  // Null: there was none yet, or it has been denied since.
  const answer* latest() const { return follower_.value(); }
  int failures() const { return follower_.failures(); }
  const std::string& why() const { return why_; }
  bool lacks_servers() const { return follower_.is_in_outage(); }
  // max(): it waits for the cache.
  time_point due() const { return failures() > 0 ? follower_.due() : time_point::max(); }

 private:
  void take(answer found) {
    const auto position = position_of(found.meta());
    found.clear_meta();
    // A change of permissions alters the rows and leaves the index.
    const bool is_news = latest() == nullptr || failures() > 0 ||
                         position != follower_.position() ||
                         latest()->SerializeAsString() != found.SerializeAsString();
    follower_.on_response(position, std::move(found));
    if (is_news)
      tell_();
    ask();
  }

  Self& self_;
  request_cache_actor cache_;
  Request request_;
  std::function<void()> tell_;
  // The router paces these requests during an outage. An alias check shows its failures itself.
  follower<answer> follower_{{.retry = {std::chrono::seconds{1}, std::chrono::seconds{48}, 25},
                              .outage_delay = std::chrono::seconds{1},
                              .task = std::nullopt}};
  std::string why_;
};

}  // namespace troupe::actors
