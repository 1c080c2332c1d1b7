#include "actors/cache/request_cache_actor.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/result.hpp>
#include <caf/send.hpp>

#include "actors/cache/request_key.hpp"
#include "actors/cache/shown_answer.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"

namespace troupe::actors::cache {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A timer cannot be taken back: none is set for longer, so that few are left over.
constexpr seconds tick_interval_max{1};

// The gateways' tickets begin with their lane's number, which is less than this one.
constexpr std::uint64_t ticket_space = std::uint64_t{255} << 56;

std::uint64_t ticket_of(fetch_id id) {
  return ticket_space | id.value;
}

// Serialised, a message is about half of what it is in memory.
constexpr std::size_t memory_factor = 2;

void mark(m::QueryMeta& meta, const cached_answer& found, m::Consistency asked_for) {
  meta.set_consistency(asked_for);
  meta.set_cached(true);
  meta.set_cache_hit(found.hit);
  meta.set_cache_age_s(std::chrono::round<seconds>(found.age).count());
}

// No wait a client asks for is longer than max_query_time, no age longer than a year matters: both
// are kept from overflowing.
template <class Unit>
duration bounded(std::int64_t count) {
  constexpr auto most = std::chrono::duration_cast<Unit>(std::chrono::hours(24 * 365)).count();
  return Unit(std::clamp<std::int64_t>(count, 0, most));
}

// What datacenters there are changes too rarely for a query that waits.
template <class Request>
constexpr bool refreshes = !std::is_same_v<Request, m::DatacentersQuery>;

// What depends on the token itself is not for everybody.
template <class Request>
constexpr bool is_shared = !std::is_same_v<Request, m::AclRightsQuery>;

template <class Request>
cache_request to_core(const Request& query, const std::string& datacenter, bool is_judged_here) {
  auto asked = std::make_shared<Request>(query);
  if (is_judged_here && is_shared<Request>)
    asked->mutable_context()->set_this_node(true);
  keep_what_is_asked(*asked->mutable_context(), *asked->mutable_options(), datacenter);
  const auto& options = query.options();
  cache_request request;
  request.key = request_key(*asked);
  request.asked = std::move(asked);
  request.refreshes = refreshes<Request>;
  if (request.refreshes) {
    request.in_touch = options.cache().in_touch();
    request.min_index = options.min_index();
    request.wait = bounded<milliseconds>(options.wait_ms());
    request.ticket = {query.context().ticket()};
    return request;
  }
  request.max_age = bounded<seconds>(options.cache().max_age_s());
  request.must_revalidate = options.cache().must_revalidate();
  request.stale_if_error = bounded<seconds>(options.cache().stale_if_error_s());
  return request;
}

}  // namespace

// Who is to be answered later, whatever the kind of answer.
class request_cache_state::waiting_request {
 public:
  virtual ~waiting_request() = default;
  virtual void deliver(const cached_answer& found) = 0;
  virtual void refuse(const messages::failure& why) = 0;
};

template <class Request>
class request_cache_state::typed_waiting_request : public waiting_request {
 public:
  typed_waiting_request(request_cache_state& cache, const Request& query,
                        promise_for<Request> promise)
      : cache_(cache), asked_for_(query.options().consistency()), promise_(std::move(promise)) {
    *asked_.mutable_context() = query.context();
  }
  void deliver(const cached_answer& found) override {
    auto reply = shown_answer(cache_.shown_, cache_.needs_.access, asked_, found.answer);
    if (!reply)
      return refuse(reply.error());
    mark(*reply->mutable_meta(), found, asked_for_);
    promise_.deliver(std::move(*reply));
  }
  void refuse(const messages::failure& why) override { promise_.deliver(to_caf(why)); }

 private:
  request_cache_state& cache_;
  Request asked_;  // by whom
  m::Consistency asked_for_;
  promise_for<Request> promise_;
};

class request_cache_state::waiting_for_rights : public waiting_request {
 public:
  waiting_for_rights(access_rules access, std::string secret, std::function<void()> then)
      : access_(std::move(access)), secret_(std::move(secret)), then_(std::move(then)) {}
  void deliver(const cached_answer& found) override {
    access_->tell(secret_, static_cast<const m::AclRights&>(*found.answer));
    then_();
  }
  void refuse(const messages::failure& /*why*/) override {
    access_->no_server_tells(secret_);
    then_();
  }

 private:
  access_rules access_;
  std::string secret_;
  std::function<void()> then_;
};

request_cache_state::request_cache_state(caf::actor_config& config, io_thread& home,
                                         request_cache_needs needs)
    : io_actor(config, home),
      needs_(std::move(needs)),
      core_(needs_.options, std::minstd_rand(static_cast<std::uint32_t>(needs_.random_seed))) {}

request_cache_state::behavior_type request_cache_state::make_behavior() {
  return behavior_for(cached_requests{});
}

template <class... Requests>
request_cache_state::behavior_type request_cache_state::behavior_for(request_list<Requests...>) {
  return {
      // From the gateways, and whoever follows an answer.
      [this](Requests& query) { return on_query(query); }...,
      [this](const m::CancelQuery& cancel) { on_cancel(cancel); },
      // From itself.
      [this](const m::CacheTick&) { on_tick(); },
  };
}

void request_cache_state::on_exit() {
  waiting_.clear();
  needs_.router = nullptr;
}

template <class Request>
caf::result<answer_to<Request>> request_cache_state::on_query(Request& query) {
  auto promise = make_response_promise<answer_to<Request>>();
  const auto secret = query.context().token();
  if (is_shared<Request> && needs_.access && needs_.access->wants_to_be_told())
    when_known(secret,
               [this, promise, query = std::move(query)]() mutable { answer(query, promise); });
  else
    answer(query, promise);
  return promise;
}

void request_cache_state::when_known(const std::string& secret, std::function<void()> then) {
  m::AclRightsQuery rights;
  rights.mutable_context()->set_token(secret);
  waiting_for_rights waiting(needs_.access, secret, std::move(then));
  auto admitted = core_.ask(to_core(rights, needs_.datacenter, true), now());
  if (const auto* found = std::get_if<cached_answer>(&admitted); found != nullptr)
    return waiting.deliver(*found);
  if (std::holds_alternative<no_room>(admitted))
    return waiting.refuse({});
  waiting_.emplace(std::get<waiter_id>(admitted).value,
                   std::make_unique<waiting_for_rights>(std::move(waiting)));
  carry_out(core_.take_output());
}

template <class Request>
void request_cache_state::answer(Request& query, const promise_for<Request>& promise) {
  auto admitted = core_.ask(to_core(query, needs_.datacenter, needs_.access != nullptr), now());
  if (std::holds_alternative<no_room>(admitted))
    return ask_uncached(query, promise);
  typed_waiting_request<Request> waiting(*this, query, promise);
  if (const auto* found = std::get_if<cached_answer>(&admitted); found != nullptr)
    return waiting.deliver(*found);
  waiting_.emplace(std::get<waiter_id>(admitted).value,
                   std::make_unique<typed_waiting_request<Request>>(std::move(waiting)));
  carry_out(core_.take_output());
}

template <class Request>
void request_cache_state::ask_uncached(Request& query, promise_for<Request> promise) {
  query.mutable_options()->clear_cache();
  request(needs_.router, caf::infinite, std::move(query))
      .then(
          [promise](answer_to<Request>& reply) mutable {
            reply.mutable_meta()->set_cached(true);
            promise.deliver(std::move(reply));
          },
          [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
}

void request_cache_state::on_cancel(const m::CancelQuery& cancel) {
  if (const auto gone = core_.cancel({cancel.ticket()})) {
    if (const auto waiting = take(*gone))
      waiting->refuse(cancelled());
  } else {
    send(needs_.router, cancel);  // there was no room for it here
  }
  tick_later();
}

void request_cache_state::on_tick() {
  armed_for_.reset();
  core_.tick(now());
  shown_.sweep(now());
  carry_out(core_.take_output());
}

request_cache_state::waiting_ptr request_cache_state::take(waiter_id id) {
  auto node = waiting_.extract(id.value);
  return node ? std::move(node.mapped()) : nullptr;
}

void request_cache_state::carry_out(const cache_output& output) {
  for (const auto& [id, found] : output.answers)
    if (const auto waiting = take(id))
      waiting->deliver(found);
  for (const auto& [id, why] : output.refusals)
    if (const auto waiting = take(id))
      waiting->refuse(why);
  for (const auto& order : output.fetches)
    start(order, cached_requests{});
  for (const auto id : output.cancelled) {
    m::CancelQuery cancel;
    cancel.set_ticket(ticket_of(id));
    send(needs_.router, std::move(cancel));
  }
  tick_later();
}

template <class... Requests>
void request_cache_state::start(const fetch_order& order, request_list<Requests...>) {
  const auto* kind = order.asked->GetDescriptor();
  ((kind == Requests::descriptor() ? fetch<Requests>(order) : void()), ...);
}

// The core keeps the time limit: one of CAF's for each fetch of ten minutes would pile up.
template <class Request>
void request_cache_state::fetch(const fetch_order& order) {
  Request query = static_cast<const Request&>(*order.asked);
  auto& options = *query.mutable_options();
  options.set_min_index(order.min_index);
  options.set_wait_ms(std::chrono::duration_cast<milliseconds>(order.wait).count());
  query.mutable_context()->set_ticket(ticket_of(order.id));
  options.mutable_cache()->set_use(true);  // so the router tells soon that no server is there
  request(needs_.router, caf::infinite, std::move(query))
      .then(
          [this, id = order.id](answer_to<Request>& reply) {
            fetched_answer found;
            found.modify_index = reply.meta().index();
            found.bytes = reply.ByteSizeLong() * memory_factor;
            found.answer = std::make_shared<const answer_to<Request>>(std::move(reply));
            core_.fetched(id, std::move(found), now());
            carry_out(core_.take_output());
          },
          [this, id = order.id](const caf::error& why) {
            core_.fetch_failed(id, from_caf(why), now());
            carry_out(core_.take_output());
          });
}

void request_cache_state::tick_later() {
  const auto next = core_.next_deadline();
  if (!next)
    return;
  const auto at = std::min(*next, now() + tick_interval_max);
  if (armed_for_ && *armed_for_ <= at)
    return;
  armed_for_ = at;
  home().post_after(std::max<duration>(at - now(), duration::zero()),
                    [self = caf::actor_cast<request_cache_actor>(this)] {
                      caf::anon_send(self, m::CacheTick{});
                    });
}

time_point request_cache_state::now() const {
  return system().clock().now();
}

request_cache_actor spawn_request_cache(caf::actor_system& system, io_thread& home,
                                        request_cache_needs needs) {
  return system.spawn<request_cache_state>(std::ref(home), std::move(needs));
}

}  // namespace troupe::actors::cache
