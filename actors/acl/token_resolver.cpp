#include "actors/acl/token_resolver.hpp"

#include <algorithm>

#include "actors/rpc/freshness.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/rpc/query_time.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits.hpp"
#include "messages/limits/cache.hpp"

namespace troupe::actors::tokens {

namespace {

using namespace std::chrono_literals;

// Settings change with a server's restart, which wakes no query.
constexpr auto settings_wait = 30s;
// Beyond a query's wait: when its response is late, and when it is given up.
constexpr auto response_grace = 2s;
constexpr auto response_margin = 2s;
// How long requests wait for a retry, or for the first response of an agent without ACLs.
constexpr auto retry_wait_max = 500ms;
constexpr int retry_seconds_max = 30;
// Where no cached token outlives an outage, following idle ones gains little.
constexpr auto short_idle_max = 10min;

}  // namespace

token_resolver::token_resolver(std::shared_ptr<told_access> target, std::minstd_rand random,
                               std::chrono::nanoseconds hold_timeout)
    : target_(std::move(target)), random_(random), hold_timeout_(hold_timeout) {
  tokens_[""].exists = true;
}

void token_resolver::resolve(const std::string& secret, std::function<void()> then,
                             time_point now) {
  const auto& key = secret.size() > secret_bytes_max ? std::string() : secret;
  if (!target_->needs_resolution(key) || (!tokens_.contains(key) && !make_room()))
    return output_.ready.push_back(std::move(then));
  auto& token = tokens_[key];
  token.used_at = now;
  if (token.ticket == 0)
    send(key, token, now);
  token.waiting.push_back(std::move(then));
  if (is_wait_over(token, now))
    release(token);
}

// Requests do not wait out each retry during an outage.
bool token_resolver::is_wait_over(const followed& token, time_point now) const {
  return (!target_->enabled() || token.failures > 0) && now >= token.sent_at + retry_wait_max;
}

void token_resolver::on_response(std::uint64_t ticket, const messages::AclRights& rights,
                                 time_point now) {
  auto* found = finish(ticket);
  if (found == nullptr)
    return;
  auto& [secret, token] = *found;
  token.exists = rights.known() || secret.empty();
  token.fingerprint = rights.meta().position().rights();
  token.confirmed_at = now;
  token.is_unreachable = false;
  // From one query only, since servers disagree during a rolling restart.
  if (secret.empty() || !target_->has_contact())
    target_->set_settings(rights.has_settings() ? server_settings(rights.settings())
                                                : std::nullopt);
  target_->set_rights(secret, rights);
  if (std::exchange(token.failures, 0) > 0 && secret.empty())
    retry_all(now);
  const auto before = std::exchange(
      token.index, token.exists ? std::max<std::uint64_t>(rights.meta().index(), 1) : 0);
  // A follower may not have applied a new token yet.
  token.asks_leader =
      !token.exists && !token.asks_leader && target_->enabled() && rights.meta().known_leader();
  if (token.asks_leader)
    return send(secret, token, now);
  release(token);
  token.due = token.exists ? token.sent_at + messages::limits::cache_refresh_interval_min
                           : time_point::max();
  if (token.exists && (token.index > before || token.due <= now))
    send(secret, token, now);
}

void token_resolver::on_failure(std::uint64_t ticket, const messages::failure& why,
                                time_point now) {
  auto* found = finish(ticket);
  if (found == nullptr)
    return;
  auto& [secret, token] = *found;
  if (why.code == messages::errc::forbidden && !secret.empty()) {
    token.exists = false;
    target_->set_rights(secret, {});
  }
  token.index = 0;
  token.asks_leader = false;
  token.is_unreachable = means_outage(why);
  token.failures = std::min(token.failures + 1, retry_seconds_max);
  // The anonymous token's query is the probe that tells when the servers are back.
  std::uniform_int_distribution<int> seconds(0, secret.empty() ? 0 : token.failures);
  const bool is_invalid =
      !token.exists && (token.confirmed_at || why.code == messages::errc::forbidden);
  token.due = is_invalid ? time_point::max() : now + std::chrono::seconds{seconds(random_)};
  apply_down_policy(secret, token, now);
  release(token);
}

void token_resolver::tick(time_point now) {
  const bool extends = target_->options().down == down_policy::extend_cache;
  for (auto next = tokens_.begin(); next != tokens_.end();) {
    const auto place = next++;
    auto& [secret, token] = *place;
    if (secret.empty() || target_->take_used(secret))
      token.used_at = now;
    const auto idle = now - token.used_at;
    if (idle > messages::limits::cache_unused_max ||
        (idle > short_idle_max && !(extends && token.exists))) {
      drop(place);
      continue;
    }
    if (token.due <= now && token.ticket != 0) {
      output_.cancelled.push_back(token.ticket);
      on_failure(token.ticket, {messages::errc::timed_out, {}}, now);
    } else if (token.due <= now) {
      send(secret, token, now);
    }
    apply_down_policy(secret, token, now);
    if (is_wait_over(token, now))
      release(token);
  }
}

void token_resolver::retry_all(time_point now) {
  for (auto& [secret, token] : tokens_) {
    if (token.failures > 0 && token.ticket == 0)
      send(secret, token, now);
  }
}

// Where token_ttl matters, a response must confirm the token well within it.
std::chrono::milliseconds token_resolver::wait_for(const std::string& secret) const {
  using std::chrono::milliseconds;
  const auto most = secret.empty() ? milliseconds(settings_wait) : milliseconds(10min);
  const auto& options = target_->options();
  if (options.down == down_policy::extend_cache)
    return most;
  return std::clamp<milliseconds>(std::chrono::ceil<milliseconds>(options.token_ttl / 2), 1s, most);
}

void token_resolver::send(const std::string& secret, followed& token, time_point now) {
  const auto wait = token.index == 0 ? 0ms : wait_for(secret);
  token.ticket = new_query_ticket();
  token.sent_at = now;
  token.due = now + with_most_jitter(wait) + timeout_after_hold(hold_timeout_, response_margin);
  in_flight_[token.ticket] = secret;
  auto& query = output_.queries.emplace_back();
  query.mutable_context()->set_token(secret);
  query.mutable_context()->set_ticket(token.ticket);
  auto& options = *query.mutable_options();
  if (!token.asks_leader)
    options.set_consistency(messages::STALE);
  options.set_min_index(token.index);
  // In a secondary datacenter a token can change between two queries while the index stays.
  options.mutable_follow()->set_rights(token.fingerprint);
  options.set_wait_ms(wait.count());
  options.mutable_cache()->set_use(true);  // so that the router reports an outage soon
}

token_resolver::table::value_type* token_resolver::finish(std::uint64_t ticket) {
  const auto sent = in_flight_.extract(ticket);
  if (!sent)
    return nullptr;
  auto& found = *tokens_.find(sent.mapped());
  found.second.ticket = 0;
  return &found;
}

void token_resolver::release(followed& token) {
  for (auto& then : std::exchange(token.waiting, {}))
    output_.ready.push_back(std::move(then));
}

void token_resolver::apply_down_policy(const std::string& secret, const followed& token,
                                       time_point now) {
  if (token.confirmed_at) {
    const auto age = now - *token.confirmed_at;
    const bool is_late =
        token.failures > 0 || age > with_most_jitter(wait_for(secret)) + response_grace;
    const auto& options = target_->options();
    if (!token.exists || !is_late || age < options.token_ttl ||
        options.down == down_policy::extend_cache)
      return;
  } else if (token.failures == 0) {
    return;
  }
  target_->set_status(secret,
                      token.is_unreachable ? token_status::unreachable : token_status::unconfirmed);
}

// Invalid tokens go first, and all at once, so that a flood of them displaces no valid one.
bool token_resolver::make_room() {
  if (tokens_.size() < tokens_max)
    return true;
  auto oldest = tokens_.end();
  std::size_t valid = 0;
  for (auto next = tokens_.begin(); next != tokens_.end();) {
    const auto place = next++;
    const auto& [secret, token] = *place;
    if (secret.empty() || !token.waiting.empty())
      continue;
    if (!token.exists)
      drop(place);
    else if (++valid == 1 || token.used_at < oldest->second.used_at)
      oldest = place;
  }
  if (tokens_.size() >= tokens_max && valid > tokens_max / 2)
    drop(oldest);
  if (tokens_.size() >= tokens_max)
    messages::limit_reached<"acl_agent_tokens_max">();
  return tokens_.size() < tokens_max;
}

void token_resolver::drop(table::iterator place) {
  auto& [secret, token] = *place;
  if (in_flight_.erase(token.ticket) > 0)
    output_.cancelled.push_back(token.ticket);
  release(token);
  target_->forget(secret);
  tokens_.erase(place);
}

}  // namespace troupe::actors::tokens
