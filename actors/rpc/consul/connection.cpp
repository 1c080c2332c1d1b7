#include "actors/rpc/consul/connection.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "actors/runtime/outside.hpp"
#include "messages/msgpack_token.hpp"

namespace troupe::actors::consul {

namespace {

// While more abandoned calls than this wait at the server, new ones block only briefly.
constexpr std::size_t abandoned_calls_max = 256;
constexpr std::chrono::seconds shortened_wait{10};
constexpr std::size_t open_calls_max = 16'384;

// 0: it has none. That of config entries is in the last of the values in a string.
std::uint64_t response_index(std::string_view response) {
  if (const auto head = m::read_msgpack_token(response);
      head && head->what != m::msgpack_token::kind::map) {
    for (auto rest = response.substr(head->head_bytes); !rest.empty();)
      response = take_value(rest);
  }
  return m::read_msgpack_token(find_member(response, "Index")).value_or(m::msgpack_token()).bits;
}

// While the result of these stays the same, the server raises the index that it waits for. So a
// higher one does not prove a change.
bool may_skip_indexes(std::string_view method, std::string_view response) {
  return method.starts_with("ConfigEntry.") || method == "Intention.Match" ||
         method == "DiscoveryChain.Get" ||
         (method == "KVS.Get" && find_member(response, "Entries") == encoded_nil);
}

}  // namespace

void connection::start(handlers given) {
  handlers_ = std::move(given);
  read();
}

bool connection::is_full() const {
  return calls_.size() >= open_calls_max;
}

std::uint64_t connection::call(exchange::call request, std::chrono::nanoseconds wait,
                               response_handler then) {
  const auto caller = ++last_number_;
  const bool blocks = request.min_index != 0;
  // A consistent read must begin after its request has.
  const bool is_shared = blocks && request.arguments["RequireConsistent"].is_zero();
  auto name = is_shared ? std::to_string(request.min_index) + request.key : std::string();
  const auto id = is_shared ? shared_.try_emplace(name, caller).first->second : caller;
  auto& open = calls_[id];
  if (id != caller && open.callers.empty())
    --abandoned_;
  open.callers[caller] = std::move(then);
  call_of_[caller] = id;
  if (id != caller)
    return caller;
  open.shared_as = std::move(name);
  if (blocks) {
    open.is_shortened = abandoned_ >= abandoned_calls_max && wait > shortened_wait;
    open.request = std::move(request);
    begin_wait(id, open.is_shortened ? shortened_wait : wait);
  } else {
    session().call(id, encode_call(request.method, request.arguments));
    flush();
  }
  return caller;
}

void connection::begin_wait(std::uint64_t id, std::chrono::nanoseconds wait) {
  auto& open = calls_.at(id);
  const auto delay = std::min(refetches_.delay(open.request.key, steady_now()), wait);
  if (delay.count() == 0)
    return send_blocking(id, wait);
  open.delay = std::make_unique<boost::asio::steady_timer>(io_, delay);
  const auto rest = std::max<std::chrono::nanoseconds>(wait - delay, std::chrono::milliseconds{1});
  open.delay->async_wait([this, weak = weak_from_this(), id, rest,
                          before = early_responses_](const boost::system::error_code& canceled) {
    const auto alive = weak.lock();
    if (!alive || canceled || !is_open())
      return;
    if (early_responses_ == before)
      return send_blocking(id, rest);
    // A restore meanwhile could not end this query.
    repeat_without_index(id, calls_.at(id).request.min_index);
  });
}

void connection::send_blocking(std::uint64_t id, std::chrono::nanoseconds wait) {
  auto& open = calls_.at(id);
  open.due = steady_now() + wait - wait / 100;  // clocks drift
  auto arguments = open.request.arguments;
  set(arguments, "MinQueryIndex", open.request.min_index);
  set(arguments, "MaxQueryTime", wait.count());
  session().call(id, encode_call(open.request.method, arguments));
  flush();
}

void connection::abandon(std::uint64_t caller) {
  const auto left = call_of_.extract(caller);
  const auto open = left ? calls_.find(left.mapped()) : calls_.end();
  if (open != calls_.end() && open->second.callers.erase(caller) > 0 &&
      open->second.callers.empty())
    ++abandoned_;
}

void connection::repeat_without_index(std::uint64_t id, std::uint64_t last_index) {
  auto& open = calls_.at(id);
  open.early_index = last_index;
  session().call(id, encode_call(open.request.method, open.request.arguments));
  flush();
}

// A restore ends every blocking query with its former result. But so do a shutdown and the server's
// max_query_time, and only the same query without an index can tell them apart.
bool connection::repeats_after(std::uint64_t id, const std::string& response) {
  auto& open = calls_.at(id);
  const auto& request = open.request;
  if (request.method == "Health.ServiceNodes")
    refetches_.on_response(request.key, response.size(), steady_now());
  if (request.min_index == 0 || open.callers.empty() || !is_open())
    return false;
  const auto index = response_index(response);
  if (open.early_index != 0) {
    if (index != 0 && index < open.early_index)
      handlers_.on_restore();
    return false;
  }
  if (index == 0 || steady_now() >= open.due ||
      (index > request.min_index && !may_skip_indexes(request.method, response)))
    return false;
  early_responses_ += index <= request.min_index ? 1 : 0;
  repeat_without_index(id, index);
  return true;
}

void connection::on_response(std::uint64_t id, call_result response) {
  if (response && repeats_after(id, *response))
    return;
  const auto ended = std::move(calls_.extract(id).mapped());
  shared_.erase(ended.shared_as);
  if (ended.callers.empty())
    --abandoned_;
  const auto shared = std::make_shared<const call_result>(std::move(response));
  for (const auto& [caller, then] : ended.callers) {
    if (call_of_.erase(caller) > 0 && is_open())
      then(shared, caller == id && !ended.is_shortened);
  }
}

void connection::on_events(rpc_session::events& events) {
  for (auto& [id, response] : events.responses)
    on_response(id, std::move(response));
  if (is_open())
    handlers_.on_received(events.has_pong);
}

}  // namespace troupe::actors::consul
