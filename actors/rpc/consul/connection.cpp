#include "actors/rpc/consul/connection.hpp"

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
    if (open.is_shortened)
      wait = shortened_wait;
    // Not every method blocks. An agent always watches its own checks.
    if (request.method.starts_with("Health."))
      open.watched_index = request.min_index;
    open.due = steady_now() + wait - wait / 100;  // clocks drift
    set(request.arguments, "MinQueryIndex", request.min_index);
    set(request.arguments, "MaxQueryTime", wait.count());
  }
  session().call(id, encode_call(request.method, request.arguments));
  flush();
  return caller;
}

void connection::abandon(std::uint64_t caller) {
  const auto left = call_of_.extract(caller);
  const auto open = left ? calls_.find(left.mapped()) : calls_.end();
  if (open != calls_.end() && open->second.callers.erase(caller) > 0 &&
      open->second.callers.empty())
    ++abandoned_;
}

void connection::on_response(std::uint64_t id, call_result response) {
  const auto ended = std::move(calls_.extract(id).mapped());
  shared_.erase(ended.shared_as);
  if (ended.watched_index != 0 && response && is_open() && steady_now() < ended.due) {
    if (const auto index = m::read_msgpack_token(find_member(*response, "Index"));
        index && index->bits == ended.watched_index)
      handlers_.on_interrupted();
  }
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
