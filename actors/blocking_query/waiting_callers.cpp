#include "actors/blocking_query/waiting_callers.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace troupe::actors::reads {

namespace {

constexpr std::size_t callers_a_turn = 64;
constexpr std::uint64_t fingerprint_of_invalid = 2;  // valid callers have odd ones

// The pause after a pass bounds the share of a thread that a burst of ACL writes can take. It
// delays only the wake-up: a query is authorized again before it returns any data.
constexpr std::chrono::microseconds pause_a_caller{200};
constexpr std::chrono::microseconds pass_pause_min = std::chrono::milliseconds(10);
constexpr std::chrono::microseconds pass_pause_max = std::chrono::seconds(2);
// The wall clock may be stepped while a token's expiry is awaited.
constexpr std::chrono::nanoseconds expiry_wait_max = std::chrono::seconds(10);

messages::RequestContext credentials_in(messages::RequestContext context) {
  context.clear_patience_ms();
  context.clear_ticket();
  context.clear_to_leader();
  context.clear_question();
  context.clear_takes_encoded();
  context.clear_known_digest();
  context.clear_delta();
  context.clear_takes_rows();
  context.clear_may_omit_rows();
  context.clear_fails_fast();
  return context;
}

}  // namespace

caller_state caller_state::of(const messages::result<caller_ptr>& found) {
  if (!found)
    return {fingerprint_of_invalid, 0};
  return {std::hash<std::string>()((*found)->rights) | 1U, (*found)->expires_at_ns};
}

waiting_callers::topic_ptr waiting_callers::add(const messages::RequestContext& context,
                                                caller_state state) {
  if (callers_.size() >= prune_at_) {
    std::erase_if(callers_, [](const auto& each) { return each.second.topic.use_count() == 1; });
    prune_at_ = 2 * callers_.size() + callers_a_turn;
  }
  auto credentials = credentials_in(context);
  auto& known = callers_[credentials.SerializeAsString()];
  if (!known.topic) {
    known = {std::move(credentials),
             std::make_shared<const std::string>("caller/" + std::to_string(++last_topic_)),
             state.fingerprint};
  } else if (known.fingerprint != state.fingerprint) {
    known.fingerprint = 0;
    needs_pass_ = true;
  }
  note_expiry(state.expires_at_ns);
  return known.topic;
}

void waiting_callers::note_expiry(std::int64_t at_ns) {
  if (at_ns != 0 && (next_expiry_ns_ == 0 || at_ns < next_expiry_ns_))
    next_expiry_ns_ = at_ns;
}

std::optional<waiting_callers::time_point> waiting_callers::due(time_point now,
                                                                std::int64_t unix_now_ns) const {
  if (resume_at_ || needs_pass_)
    return std::max(now, paused_until_);
  if (next_expiry_ns_ == 0)
    return std::nullopt;
  const std::chrono::nanoseconds left(std::max<std::int64_t>(next_expiry_ns_ - unix_now_ns, 0));
  return std::max(now + std::min(left, expiry_wait_max), paused_until_);
}

std::vector<std::string> waiting_callers::check(access_control& rules, time_point now) {
  if (!resume_at_) {
    needs_pass_ = false;
    next_expiry_ns_ = 0;
  }
  std::vector<std::string> changed;
  auto at = callers_.lower_bound(resume_at_.value_or(""));
  for (std::size_t done = 0; at != callers_.end() && done < callers_a_turn; ++done) {
    auto& known = at->second;
    if (known.topic.use_count() == 1) {
      at = callers_.erase(at);
      continue;
    }
    const auto found = rules.find(known.context);
    const auto state = caller_state::of(found);
    auto undigested = found && (*found)->rights.empty() ? *found : nullptr;
    if (known.fingerprint != state.fingerprint || known.undigested != undigested)
      changed.push_back(*known.topic);
    known.fingerprint = state.fingerprint;
    known.undigested = std::move(undigested);
    note_expiry(state.expires_at_ns);
    ++at;
  }
  if (at != callers_.end()) {
    resume_at_ = at->first;
    return changed;
  }
  resume_at_.reset();
  paused_until_ =
      now + std::clamp(pause_a_caller * std::ssize(callers_), pass_pause_min, pass_pause_max);
  return changed;
}

}  // namespace troupe::actors::reads
