#include "gateway/xds/ads/stream_core.hpp"

#include <algorithm>
#include <memory>

#include <fmt/core.h>

#include "actors/runtime/backoff.hpp"
#include "gateway/xds/ads/rejected_resources.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway::xds {

namespace {

constexpr std::size_t entry_overhead_bytes = 128;
constexpr std::size_t client_version_bytes = 64;

// An empty subscription to these stands for all of them.
bool is_root_type(resource_type type) {
  return type == resource_type::cluster || type == resource_type::listener;
}

}  // namespace

void stream_core::set_store(resource_store store) {
  const auto before = std::exchange(store_, std::move(store));
  const bool affects_all =
      !std::exchange(has_store_, true) || before.is_partial() != store_.is_partial();
  for (const auto type : all_resource_types) {
    if (!affects_all && before.of(type) == store_.of(type))
      continue;
    of(type).is_dirty = true;
    prune(type);
  }
}

void stream_core::set_endpoints(resource_set::by_name endpoints, resource_pool& pool) {
  if (!store_.replace(resource_type::endpoints, std::move(endpoints), pool))
    return;
  of(resource_type::endpoints).is_dirty = true;
  prune(resource_type::endpoints);
}

bool stream_core::update_endpoints(resource_set::by_name endpoints, resource_pool& pool) {
  if (!store_.update(resource_type::endpoints, std::move(endpoints), pool))
    return false;
  of(resource_type::endpoints).is_dirty = true;
  return true;
}

bool stream_core::is_full_state(resource_type type) const {
  return variant_ == protocol_variant::sotw && is_root_type(type);
}

// -- requests --------------------------------------------------------------------

messages::result<void> stream_core::on_request(discovery_request request, std::int64_t unix_ns) {
  if (!request.type)
    return {};
  auto& state = of(*request.type);
  on_ack(request, unix_ns);
  if (variant_ == protocol_variant::delta)
    change_subscription(request);
  else
    replace_subscription(request);
  is_resumed_ = is_resumed_ || (!state.is_open && request.has_resources);
  state.is_open = true;
  prune(*request.type);
  std::size_t bytes = 0;
  for (const auto& each : types_)
    bytes += each.bytes;
  if (bytes <= xds_subscription_bytes_max)
    return {};
  messages::limit_reached<"xds_subscription_bytes_max">();
  return messages::failure{
      messages::errc::too_many_requests,
      fmt::format("the subscriptions of this stream exceed {} bytes", xds_subscription_bytes_max)};
}

void stream_core::on_ack(const discovery_request& request, std::int64_t unix_ns) {
  const auto type = *request.type;
  auto& state = of(type);
  if (state.unacked_nonce == 0 || request.nonce.empty())
    return;
  // An overdue response is merged into the next one, so its NACK counts for both.
  if (request.nonce != std::to_string(state.unacked_nonce)) {
    if (request.error && !is_full_state(type))
      state.late_error = request.error;
    return;
  }
  state.unacked_nonce = 0;
  const bool was_batch = std::exchange(state.unacked_count, 0) > 1 && !is_full_state(type);
  std::vector<std::string> names;
  for (auto& [name, known] : state.entries) {
    if (std::exchange(known.is_unacked, false))
      names.push_back(name);
  }
  if (is_full_state(type))
    names = {std::string()};
  // The client may have dropped the whole response, and with it a new deny.
  if (const auto late = std::exchange(state.late_error, {}); late || (request.error && was_batch)) {
    for (const auto& name : names) {
      // Such a one is only merged when overdue. If it is valid, its first retry shows that.
      const auto& sent = state.entries.at(name).sent;
      if (sent && needs_own_response(type, *sent) && can_retry(type, *sent))
        on_rejected({type, name, late ? *late : *request.error, unix_ns});
      else
        send_alone(type, name);
    }
    return;
  }
  for (const auto& name : names) {
    if (request.error)
      on_rejected({type, name, *request.error, unix_ns});
    else if (is_full_state(type)
                 ? state.rejected.contains(name) && !state.rejected.at(name).has_fallback()
                 : !fallback_for(type, state.entries.at(name).sent))
      state.rejected.erase(name);
  }
}

void stream_core::on_rejected(const rejection& found) {
  const auto type = found.type;
  auto& state = of(type);
  const auto sent = is_full_state(type) ? nullptr : state.entries.at(found.name).sent;
  const auto [at, is_first] = state.rejected.try_emplace(found.name);
  auto& retry = at->second;
  // A whole state has no version here, but Envoy's message names what it rejects.
  if (const auto& version = sent ? sent->version : found.message;
      is_first || (retry.version != version && retry.replaced.empty())) {
    retry = {.report = found, .version = version};
    new_rejections_.push_back(found);
  } else if (!retry.has_fallback()) {
    retry.report.message = found.message;
  }
  if (sent && !can_retry(type, *sent))
    retry.due = time_point::max();
  retry.fallback = sent ? fallback_of(type, *sent, ++retry.attempts) : nullptr;
  if (retry.fallback || (is_full_state(type) && replace_named(type, found.message, retry)))
    send_alone(type, at->first);
}

// Envoy has applied the rest of the whole state, which a fallback would only drain.
bool stream_core::replace_named(resource_type type, const std::string& message,
                                retried& retry) const {
  const auto before = retry.replaced.size();
  for (const auto& [name, known] : of(type).entries) {
    if (known.sent && message.find(name + ": ") != std::string::npos &&
        fallback_of(type, *known.sent, 1))
      retry.replaced.insert(name);
  }
  return retry.replaced.size() > before;
}

void stream_core::send_alone(resource_type type, const std::string& name) {
  auto& state = of(type);
  state.is_dirty = true;
  if (is_full_state(type))
    state.owes_response = true;
  else
    state.entries.at(name).is_suspect = state.entries.at(name).is_owed = true;
}

void stream_core::change_subscription(discovery_request& request) {
  const auto type = *request.type;
  auto& state = of(type);
  if (state.is_open && request.subscribe.empty() && request.unsubscribe.empty())
    return;
  state.is_dirty = true;
  const bool was_wildcard = state.is_wildcard;
  if (!state.is_open && request.subscribe.empty() && is_root_type(type))
    state.is_wildcard = true;
  for (const auto& name : request.unsubscribe) {
    if (name == "*") {
      state.is_wildcard = false;
    } else if (const auto found = state.entries.find(name); found != state.entries.end()) {
      // Under a wildcard the client cannot know whether to keep it.
      found->second.is_named = false;
      found->second.is_owed = state.is_wildcard;
    }
  }
  // Envoy holds back its cluster requests while a cluster waits for endpoints, even known ones.
  const bool may_be_warming =
      type == resource_type::endpoints && !of(resource_type::cluster).is_open;
  if (!state.is_open) {
    for (auto& [name, version] : request.initial_versions) {
      auto& known = state.entries[name];
      known.is_inherited = true;
      known.is_owed = known.is_owed || may_be_warming;
      known.sent = std::make_shared<const stored_resource>(
          stored_resource{{}, version.substr(0, client_version_bytes), {}, {}});
    }
  }
  for (auto& name : request.subscribe) {
    if (name == "*") {
      state.is_wildcard = true;
      continue;
    }
    auto& known = state.entries[std::move(name)];
    known.is_named = true;
    known.is_owed = known.is_owed || state.is_open || !known.sent;
  }
  if (state.is_wildcard && !was_wildcard && request.initial_versions.empty())
    state.owes_response = true;
}

void stream_core::replace_subscription(discovery_request& request) {
  const auto type = *request.type;
  auto& state = of(type);
  auto& names = request.subscribe;
  state.had_names = state.had_names || !names.empty();
  const bool is_wildcard = std::erase(names, "*") > 0 || (!state.had_names && is_root_type(type));
  if (!std::exchange(state.is_wildcard, is_wildcard) && is_wildcard)
    state.is_dirty = state.owes_response = true;
  std::ranges::sort(names);
  for (auto& [name, known] : state.entries)
    known.is_named = known.is_named && std::ranges::binary_search(names, name);
  for (auto& name : names) {
    auto& known = state.entries[std::move(name)];
    if (!std::exchange(known.is_named, true))
      known.is_owed = state.is_dirty = true;
  }
  if (state.is_open || !request.has_resources)
    return;
  state.is_held = is_root_type(type);
  for (auto& [name, known] : state.entries)
    known.is_inherited = !state.is_held;
}

// Forgets what the client has dropped, and what neither side has.
void stream_core::prune(resource_type type) {
  auto& state = of(type);
  state.bytes = 0;
  state.is_held = state.is_held && (!has_store_ || store_.is_partial());
  for (auto at = state.entries.begin(); at != state.entries.end();) {
    auto& [name, known] = *at;
    const bool is_wanted = known.is_named || state.is_wildcard;
    if (!is_wanted)
      known.sent = nullptr;
    const auto* stored = store_.find(type, name);
    const bool is_stored = stored != nullptr;
    if (!is_wanted || (is_stored && (!stored->is_placeholder ||
                                     (known.sent && known.sent->version == stored->version))))
      known.is_inherited = false;
    const bool is_kept = is_wanted
                             ? known.is_named || known.sent || known.is_owed || known.is_unacked
                             : known.is_owed && is_stored;
    if (is_kept && (known.is_named || !is_stored))
      state.bytes += name.size() + entry_overhead_bytes;
    at = is_kept ? std::next(at) : state.entries.erase(at);
  }
  std::erase_if(state.rejected, [&](const auto& each) {
    return !is_full_state(type) &&
           !(state.entries.contains(each.first) && store_.has(type, each.first));
  });
}

// -- responses -------------------------------------------------------------------

std::optional<discovery_response> stream_core::next_response(time_point now) {
  if (!has_store_)
    return std::nullopt;
  const bool is_overdue = waiting_since_ && now >= *waiting_since_ + ack_timeout;
  for (const auto type : all_resource_types) {
    retry_rejected(type, now);
    if (auto response = next_update(type, is_overdue))
      return response;
  }
  for (const auto type : {resource_type::route, resource_type::extension, resource_type::cluster,
                          resource_type::endpoints}) {
    if (auto response = next_removal(type, is_overdue))
      return response;
  }
  const bool waits = std::ranges::any_of(all_resource_types, [this](resource_type type) {
    if (!of(type).is_dirty || of(type).is_held)
      return false;
    const auto due = changes_of(type);
    const bool has_updates = !due.updated.empty() || !due.absent.empty() || of(type).owes_response;
    return has_updates || (!due.removed.empty() && !keeps_removed(type));
  });
  if (!waits)
    waiting_since_.reset();
  else if (!waiting_since_)
    waiting_since_ = now;
  return std::nullopt;
}

// The cause may pass: a port becomes free, or a file arrives.
void stream_core::retry_rejected(resource_type type, time_point now) {
  auto& state = of(type);
  if (state.unacked_nonce != 0)
    return;
  for (auto& [name, retry] : state.rejected) {
    if (is_full_state(type) ? state.owes_response : state.entries.at(name).is_owed)
      continue;
    retry.due = retry.due.value_or(now + retry.delay);
    if (now < *retry.due)
      continue;
    retry = {retry.report, retry.version,
             std::chrono::floor<decltype(retry.delay)>(
                 actors::backoff{{}, longest_retry_delay}.next(retry.delay))};
    send_alone(type, name);
  }
}

resource_ptr stream_core::fallback_for(resource_type type, const resource_ptr& wanted) const {
  const auto& rejected = of(type).rejected;
  if (is_full_state(type))
    return !rejected.empty() && rejected.begin()->second.replaced.contains(wanted->name)
               ? fallback_of(type, *wanted, 1)
               : nullptr;
  const auto found = wanted ? rejected.find(wanted->name) : rejected.end();
  return found != rejected.end() && found->second.version == wanted->version
             ? found->second.fallback
             : nullptr;
}

stream_core::changes stream_core::changes_of(resource_type type) const {
  const auto& state = of(type);
  changes due;
  if (state.is_held)
    return due;
  for (const auto& stored : store_.of(type)) {
    const auto found = state.entries.find(stored->name);
    const auto known = found == state.entries.end() ? entry() : found->second;
    if ((state.is_wildcard || known.is_named) && !known.is_inherited &&
        (known.is_owed || !known.sent || known.sent->version != stored->version))
      due.updated.push_back(stored);
  }
  // Older versions of Envoy reject the removal of a secret; all unsubscribe from an unused one.
  const bool can_remove =
      variant_ == protocol_variant::delta ? type != resource_type::secret : is_root_type(type);
  if (!can_remove)
    return due;
  for (const auto& [name, known] : state.entries) {
    if ((!known.sent && !known.is_owed) || store_.has(type, name))
      continue;
    if (type == resource_type::extension && known.sent && name.starts_with(envoy_extension_prefix))
      continue;
    // All of Envoy's listeners have known names, so closing one never waits.
    const bool may_exist =
        store_.is_partial() && (type != resource_type::listener || known.is_named);
    if (may_exist && (known.is_inherited || !known.sent))
      continue;
    // No other resource refers to a listener.
    (known.sent && type != resource_type::listener ? due.removed : due.absent).push_back(name);
  }
  return due;
}

bool stream_core::is_busy(resource_type type) const {
  const auto& state = of(type);
  return state.unacked_nonce != 0 || (state.is_dirty && !changes_of(type).updated.empty());
}

// Envoy acknowledges clusters once they are warm, for which it needs secrets and endpoints. So only
// what leads traffic to a cluster waits for other types; intentions never do. They precede a
// new filter chain, which would otherwise admit the caller that it is meant to exclude.
bool stream_core::may_update(resource_type type) const {
  if (type != resource_type::listener && type != resource_type::route)
    return true;
  return !is_busy(resource_type::secret) && !is_busy(resource_type::cluster) &&
         !is_busy(resource_type::endpoints) && !is_busy(resource_type::extension);
}

// A listener that still waits for its routes has not replaced its predecessor.
bool stream_core::may_remove() const {
  const auto awaits_subscription = [](const auto& each) {
    return each.second.is_owed && !each.second.is_named;
  };
  return !is_busy(resource_type::listener) && !is_busy(resource_type::route) &&
         !is_busy(resource_type::extension) &&
         std::ranges::none_of(of(resource_type::route).entries, awaits_subscription);
}

bool stream_core::keeps_removed(resource_type type) const {
  // gRPC unsubscribes from a cluster once its last call has ended.
  if (is_full_state(type) && !of(type).is_wildcard)
    return true;
  // The listeners and routes that stay in place of rejected ones still lead to their clusters. But
  // they must not keep intentions that are no longer updated.
  const auto is_frozen = [this](resource_type user) {
    return std::ranges::any_of(of(user).rejected,
                               [](const auto& each) { return !each.second.fallback; });
  };
  return type != resource_type::extension &&
         (is_frozen(resource_type::listener) || is_frozen(resource_type::route));
}

std::optional<discovery_response> stream_core::next_update(resource_type type, bool is_overdue) {
  auto& state = of(type);
  if (!state.is_dirty || state.is_held)
    return std::nullopt;
  auto due = changes_of(type);
  const bool has_removals = !due.removed.empty();
  due.removed.clear();
  if (due.updated.empty() && due.absent.empty() && !state.owes_response) {
    state.is_dirty = has_removals;
    return std::nullopt;
  }
  // Closing a listener waits for no other type.
  const bool only_closes = type == resource_type::listener && due.updated.empty();
  if (!is_overdue && (state.unacked_nonce != 0 || (!only_closes && !may_update(type))))
    return std::nullopt;
  return send(type, std::move(due));
}

std::optional<discovery_response> stream_core::next_removal(resource_type type, bool is_overdue) {
  if (!of(type).is_dirty || keeps_removed(type))
    return std::nullopt;
  auto due = changes_of(type);
  if (due.removed.empty() || (!is_overdue && (of(type).unacked_nonce != 0 || !may_remove())))
    return std::nullopt;
  return send(type, {{}, std::move(due.removed), {}});
}

// The others go first, together. Then one suspect at a time, removals first: they free addresses.
void stream_core::isolate_suspects(resource_type type, changes& due) const {
  const auto is_suspect = [&entries = of(type).entries](const std::string& name) {
    const auto found = entries.find(name);
    return found != entries.end() && found->second.is_suspect;
  };
  auto others = due;
  std::erase_if(others.updated, [&](const resource_ptr& each) {
    return is_suspect(each->name) || needs_own_response(type, *each);
  });
  std::erase_if(others.removed, is_suspect);
  if (!others.updated.empty() || !others.removed.empty())
    due = std::move(others);
  else if (!due.removed.empty())
    due = {{}, {due.removed.front()}, {}};
  else if (!due.updated.empty())
    due.updated.resize(1);
}

discovery_response stream_core::send(resource_type type, changes due) {
  auto& state = of(type);
  due.removed.insert(due.removed.end(), due.absent.begin(), due.absent.end());
  isolate_suspects(type, due);
  const auto note = [&state](const std::string& name, resource_ptr sent) {
    auto& known = state.entries[name];
    known = {.sent = std::move(sent),
             .is_named = known.is_named,
             .is_unacked = true,
             .resends = known.resends};
  };
  for (const auto& name : due.removed)
    note(name, nullptr);
  for (auto& each : due.updated) {
    auto& known = state.entries[each->name];
    const bool is_resent = known.is_suspect || state.rejected.contains(each->name);
    note(each->name, each);
    owe_children(type, *each);
    if (auto fallback = fallback_for(type, each))
      each = std::move(fallback);
    else if (is_resent)
      each = respelled(type, each, ++known.resends);
  }
  // After a whole state that was not accepted, any resource may be new to the client.
  const bool is_uncertain = !state.rejected.empty() || state.unacked_nonce != 0;
  state.owes_response = false;
  state.unacked_nonce = ++last_nonce_;
  state.unacked_count += due.updated.size() + due.removed.size();
  discovery_response response{type, std::to_string(last_nonce_), std::move(due.updated),
                              std::move(due.removed)};
  if (!is_full_state(type))
    return response;
  response.resources.clear();
  response.removed.clear();
  for (const auto& [name, known] : state.entries) {
    if (!known.sent)
      continue;
    const auto fallback = fallback_for(type, known.sent);
    response.resources.push_back(fallback ? fallback : known.sent);
    if (is_uncertain)
      owe_children(type, *known.sent);
  }
  return response;
}

// Secrets and extensions need no such repetition: Envoy shares them among all that name them.
void stream_core::owe_children(resource_type type, const stored_resource& parent) {
  const auto child_type =
      type == resource_type::cluster ? resource_type::endpoints : resource_type::route;
  for (const auto& name : parent.children) {
    if (store_.has(child_type, name))
      of(child_type).entries[name].is_owed = of(child_type).is_dirty = true;
  }
}

// -- status ----------------------------------------------------------------------

std::vector<std::string> stream_core::subscribed_names(resource_type type) const {
  std::vector<std::string> names;
  for (const auto& [name, known] : of(type).entries) {
    if (known.is_named)
      names.push_back(name);
  }
  return names;
}

bool stream_core::is_in_sync() const {
  return has_store_ && !is_waiting() &&
         std::ranges::all_of(all_resource_types, [this](resource_type type) {
           return !is_busy(type) && of(type).rejected.empty();
         });
}

bool stream_core::has_rejections() const {
  return std::ranges::any_of(types_, [](const auto& state) { return !state.rejected.empty(); });
}

std::vector<rejection> stream_core::rejections() const {
  std::vector<rejection> all;
  for (const auto& state : types_) {
    for (const auto& [name, retry] : state.rejected)
      all.push_back(retry.report);
  }
  return all;
}

}  // namespace troupe::gateway::xds
