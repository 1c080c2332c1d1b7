#include "gateway/cli/commands/lock_holder.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway::cli {

using namespace std::chrono_literals;
using messages::failure;
using messages::result;

namespace {

using clock = attention::clock;

// A session ends between one and two of them after it was last renewed.
constexpr auto session_ttl = 15s;
// How long a look at the keys waits for news. It is renewed between two of them, twice within its
// TTL.
constexpr auto look_wait = "7s";
constexpr auto renewal_interval = 6s;
// An agent that says nothing for longer says nothing at all.
constexpr auto answer_time = 10s;
// To the next try after the lock was lost by somebody, which nobody tells, or after an error.
constexpr auto pause = 1s;
constexpr auto write_grace = 3s;

// Waits until `write_grace` after the cancellation. Only a write's response says what to undo: the
// session would be left behind, or be destroyed with the lock and start its lock delay.
attention with_write_grace(const std::function<bool()>& is_cancelled) {
  return {
      .until = clock::now(),
      .when_due = [is_cancelled, in_grace = false]() mutable -> std::optional<clock::time_point> {
        if (in_grace)
          return std::nullopt;
        in_grace = is_cancelled();
        return clock::now() + (in_grace ? write_grace : lock_holder::poll_interval);
      }};
}

}  // namespace

lock_holder::~lock_holder() {
  if (session_.empty())
    return;
  attention minding;
  minding.wait_at_most(answer_time);
  client_->mind(&minding);
  (void)client_->request("PUT", "/v1/session/destroy/" + session_);
  client_->mind(nullptr);
}

result<void> lock_holder::begin_session(const std::string& name) {
  const boost::json::object wanted{{"Name", name},
                                   {"TTL", fmt::format("{}s", session_ttl / 1s)},
                                   {"Behavior", claim_->session_behavior()}};
  renewed_ = clock::now();
  const auto made =
      client_->expect<json_object>("PUT", "/v1/session/create", {}, boost::json::serialize(wanted));
  if (!made)
    return with_detail(made.error(), "failed to create session: " + made.error().detail);
  session_ = text_at(made->value, "ID");
  return {};
}

bool lock_holder::renew() {
  const auto now = clock::now();
  if (now - renewed_ < renewal_interval)
    return true;
  const auto answer = client_->expect("PUT", "/v1/session/renew/" + session_, {}, {}, {200, 404});
  if (answer && answer->status == 200)
    renewed_ = now;
  return !answer || answer->status == 200;
}

result<bool> lock_holder::take(const std::string& session_name, attention& minding) {
  using attempt = lock_claim::attempt;
  const auto is_over = [&minding] { return minding.is_called() || clock::now() >= minding.until; };
  const auto unless_over = [&](const failure& why) {
    return is_over() ? result<bool>(false) : result<bool>(why);
  };
  auto writing = with_write_grace(is_over);
  client_->mind(&writing);
  if (const auto begun = begin_session(session_name); !begun)
    return unless_over(begun.error());
  if (const auto announced = claim_->announce(session_); !announced)
    return unless_over(announced.error());
  for (std::uint64_t index = 0; !is_over();) {
    client_->mind(&minding);
    if (!renew())
      return failure{messages::errc::failed, "the session was invalidated"};
    const auto seen = claim_->look({{"index", std::to_string(index)}, {"wait", look_wait}});
    if (!seen)
      return unless_over(seen.error());
    client_->mind(&writing);
    const auto tried = claim_->try_to_take(*seen, session_);
    if (!tried)
      return unless_over(tried.error());
    if (*tried == attempt::taken && minding.is_called()) {
      (void)give_back();  // if this fails, destroying the session releases it
      return false;
    }
    if (*tried == attempt::taken)
      return true;
    index = *tried == attempt::held_by_others ? seen->index : 0;
    if (*tried == attempt::delayed) {
      attention short_pause{.descriptors = minding.descriptors,
                            .until = std::min(minding.until, clock::now() + pause)};
      wait_for(-1, 0, short_pause);
    }
  }
  return false;
}

std::string lock_holder::keep(const std::vector<int>& descriptors,
                              const std::function<bool()>& is_done) {
  attention minding{.descriptors = descriptors};
  bool done = false;
  clock::time_point deadline;
  minding.when_due = [&]() -> std::optional<clock::time_point> {
    done = done || is_done();
    if (done || clock::now() >= deadline)
      return std::nullopt;
    return std::min(deadline, clock::now() + poll_interval);
  };
  const auto set_timeout = [&](clock::duration timeout) {
    minding.until = clock::now();
    deadline = minding.until + timeout;
  };
  const auto is_interrupted = [&] { return done || minding.is_called(); };
  client_->mind(&minding);
  std::uint64_t index = 0;
  for (std::int64_t failures = 0; !is_interrupted();) {
    set_timeout(answer_time);
    if (!renew())
      return "the session was invalidated";
    if (clock::now() - renewed_ >= session_ttl)
      return fmt::format("failed to renew the session for {}s", session_ttl / 1s);
    const auto seen =
        claim_->look({{"index", std::to_string(index)}, {"wait", look_wait}, {"consistent", ""}});
    if (seen && !claim_->is_held(*seen, session_))
      return "the session no longer holds the lock";
    index = seen ? seen->index : 0;
    failures = seen ? 0 : failures + 1;
    if (failures > retries_ && !is_interrupted())
      return seen.error().detail;
    if (!seen) {
      set_timeout(pause);
      wait_for(-1, 0, minding);
    }
  }
  return {};
}

result<void> lock_holder::give_back() {
  attention minding;
  minding.wait_at_most(answer_time);
  client_->mind(&minding);
  auto done = claim_->give_back(session_);
  client_->mind(nullptr);
  return done;
}

result<bool> lock_holder::clean_up() {
  attention minding;
  minding.wait_at_most(answer_time);
  client_->mind(&minding);
  auto done = claim_->clean_up();
  client_->mind(nullptr);
  return done;
}

}  // namespace troupe::gateway::cli
