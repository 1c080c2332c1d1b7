#include "actors/rpc/cache/request_cache_actor.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/result.hpp>
#include <caf/send.hpp>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/cache/request_key.hpp"
#include "actors/rpc/cache/shown_answer.hpp"
#include "actors/rpc/results/checks_digest.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/limits/freshness.hpp"
#include "messages/peering/peer_of.hpp"

namespace troupe::actors::cache {

static_assert(are_told_who_asks<request_cache_actor>);

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A timer cannot be taken back: none is set for longer, so that few are left over.
constexpr seconds tick_interval_max{1};

// An entry has its request in several places while its blocking query waits.
constexpr std::size_t cache_entry_overhead = 4096;

void mark(m::QueryMeta& meta, const cached_answer& found, m::Consistency asked_for) {
  meta.set_consistency(asked_for);
  meta.set_cached(true);
  meta.set_cache_hit(found.hit);
  meta.set_cache_age_s(std::chrono::round<seconds>(found.age).count());
}

// An entry's blocking query does not return when its server falls behind or catches up.
void add_node_age(const seen_state& seen, m::QueryMeta& meta) {
  const auto age = seen.age();
  meta.set_cache_age_s(std::max(meta.cache_age_s(), std::chrono::round<seconds>(age).count()));
  if (age.count() > 0 || milliseconds(meta.last_contact_ms()) > m::limits::outdated_after)
    meta.set_last_contact_ms(age.count());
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

template <class Request>
constexpr bool needs_no_permission = requires {
  rule<Request>::is_for_everybody;
};

// The agent's own requests are authorized by the servers alone.
template <class Request>
bool is_authorized_here(const Request& query) {
  return !needs_no_permission<Request> && !query.context().this_node();
}

std::size_t content_hash_of(const google::protobuf::Message& reply, m::QueryMeta& its_meta) {
  auto meta = std::exchange(its_meta, {});
  const auto hash = std::hash<std::string>()(request_key(reply));
  its_meta = std::move(meta);
  return hash;
}

template <class Request>
cache_request to_core(const Request& query, const std::string& datacenter) {
  auto asked = std::make_shared<Request>(query);
  if constexpr (needs_no_permission<Request> && !std::is_same_v<Request, m::AclRightsQuery>)
    asked->mutable_context()->clear_token();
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
    if (const auto& peer = m::peering::peer_of(query); !peer.empty())
      asked_.mutable_options()->set_peer(peer);
  }
  void deliver(const cached_answer& found) override { deliver_to(std::nullopt, found); }
  void deliver_to(std::optional<audience> who, const cached_answer& found) {
    // The servers have filtered it, but perhaps before a revocation, and without this agent's own
    // default policy. Another datacenter's permissions are not known here.
    const auto& datacenter = asked_.context().datacenter();
    const bool is_local = datacenter.empty() || datacenter == cache_.node_.datacenter;
    const bool filters = is_local && cache_.has_acls() && is_authorized_here(asked_);
    const auto access = filters ? cache_.node_.access : nullptr;
    const auto complete = [&](m::QueryMeta& meta) {
      mark(meta, found, asked_for_);
      if (is_local && refreshes<Request>)
        add_node_age(*cache_.node_.seen, meta);
    };
    if constexpr (instance_list<answer_to<Request>>) {
      if (found.list && asked_.context().takes_rows() &&
          sees_every_row(cache_.shown_, access, asked_, found)) {
        auto meta = static_cast<const answer_to<Request>&>(*found.answer).meta();
        complete(meta);
        return static_cast<caf::response_promise&>(promise_).deliver(
            attach_list(found.list, std::move(meta)));
      }
    }
    auto reply = shown_answer(cache_.shown_, access, asked_, found, std::move(who));
    if (!reply)
      return refuse(reply.error());
    complete(*reply->mutable_meta());
    promise_.deliver(std::move(*reply));
  }
  void refuse(const messages::failure& why) override { promise_.deliver(to_caf(why)); }

 private:
  request_cache_state& cache_;
  Request asked_;  // by whom
  m::Consistency asked_for_;
  promise_for<Request> promise_;
};

request_cache_state::request_cache_state(caf::actor_config& config, const node_context& node,
                                         const request_cache_options& options)
    : io_actor(config, node),
      core_(options, std::minstd_rand(static_cast<std::uint32_t>(node_.random_seed()))) {}

request_cache_state::behavior_type request_cache_state::make_behavior() {
  if (auto client = std::dynamic_pointer_cast<tokens::told_access>(node_.access)) {
    resolver_ = std::make_unique<tokens::token_resolver>(
        std::move(client), std::minstd_rand(static_cast<std::uint32_t>(node_.random_seed())),
        node_.hold_timeout);
    tick_later();
  }
  if (node_.access)
    access_changes_ = node_.access->subscribe([this, wake = poster([this] { on_tick(); })] {
      if (!access_changed_.exchange(true))
        wake();
    });
  return behavior_for(cached_requests{});
}

template <class... Requests>
request_cache_state::behavior_type request_cache_state::behavior_for(request_list<Requests...>) {
  return {
      // From the gateways, and whoever follows an answer.
      [this](Requests& query) { return on_query(query); }...,
      [this](const m::CancelQuery& cancel) { on_cancel(cancel); },
  };
}

void request_cache_state::on_exit() {
  access_changes_.reset();
  resolver_.reset();
  waiting_.clear();
}

template <class Request>
caf::result<answer_to<Request>> request_cache_state::on_query(Request& query) {
  auto promise = make_response_promise<answer_to<Request>>();
  const auto& secret = query.context().token();
  // This is how the gateway has a token resolved; it reads the outcome from access_control.
  const bool only_resolves =
      std::is_same_v<Request, m::AclRightsQuery> && query.options().cache().must_revalidate();
  if (resolver_ && only_resolves) {
    resolver_->resolve(
        secret, [promise]() mutable { promise.deliver(answer_to<Request>()); }, now());
    run_resolver();
  } else if (resolver_ && is_authorized_here(query) && node_.access->needs_resolution(secret)) {
    resolver_->resolve(
        secret, [this, promise, query]() mutable { answer(query, promise); }, now());
    run_resolver();
  } else {
    answer(query, promise);
  }
  return promise;
}

void request_cache_state::run_resolver() {
  auto output = resolver_->take_output();
  for (auto& query : output.queries) {
    query.mutable_context()->set_datacenter(node_.datacenter);
    const auto ticket = query.context().ticket();
    request(node_.router, caf::infinite, std::move(query))
        .then(
            [this, ticket](const m::AclRights& rights) {
              resolver_->on_response(ticket, rights, now());
              run_resolver();
            },
            [this, ticket](const caf::error& why) {
              resolver_->on_failure(ticket, from_caf(why), now());
              run_resolver();
            });
  }
  for (const auto ticket : output.cancelled) {
    m::CancelQuery cancel;
    cancel.set_ticket(ticket);
    send(node_.router, std::move(cancel));
  }
  for (const auto& then : output.ready)
    then();
}

messages::result<std::string> request_cache_state::rights_of(const std::string& token) const {
  if (!has_acls())
    return std::string();
  m::RequestContext context;
  context.set_token(token);
  const auto who = node_.access->find(context);
  if (!who)
    return who.error();
  return (*who)->rights;
}

template <class Request>
void request_cache_state::answer(Request& query, promise_for<Request> promise) {
  if (query.options().has_lookup())
    return ask_uncached(query, promise);
  auto wanted = to_core(query, node_.datacenter);
  std::optional<audience> who;
  if (node_.access && is_authorized_here(query)) {
    const auto& token = query.context().token();
    if (has_acls())
      who = audience::of(node_.access, query.context());
    auto rights =
        who ? messages::result<std::string>(std::string(who->rights())) : rights_of(token);
    // A server's router may still learn of the token, from the leader or the primary datacenter.
    if (!resolver_ && (!rights || node_.access->needs_resolution(token)))
      return ask_uncached(query, promise);
    if (!rights) {
      promise.deliver(to_caf(rights.error()));
      return;
    }
    wanted.access = {token, *std::move(rights)};
  }
  auto admitted = core_.ask(wanted, now());
  if (std::holds_alternative<no_room>(admitted))
    return ask_uncached(query, promise);
  typed_waiting_request<Request> waiting(*this, query, promise);
  if (const auto* found = std::get_if<cached_answer>(&admitted); found != nullptr)
    return waiting.deliver_to(std::move(who), *found);
  const auto& datacenter = query.context().datacenter();
  const bool is_local = datacenter.empty() || datacenter == node_.datacenter;
  if (wanted.min_index > (is_local ? node_.seen->current_index() : 0))
    ahead_.push_back({std::get<waiter_id>(admitted), now() + m::limits::outdated_after, is_local});
  waiting_.emplace(std::get<waiter_id>(admitted).value,
                   std::make_unique<typed_waiting_request<Request>>(std::move(waiting)));
  carry_out(core_.take_output());
}

template <class Request>
void request_cache_state::ask_uncached(Request& query, promise_for<Request> promise) {
  query.mutable_options()->clear_cache();
  query.mutable_context()->clear_takes_rows();  // an attachment would not be passed on
  request(node_.router, caf::infinite, std::move(query))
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
    send(node_.router, cancel);  // there was no room for it here
  }
  tick_later();
}

void request_cache_state::on_tick() {
  const bool sweeps = next_sweep_ <= now();
  if (sweeps)
    next_sweep_ = aligned_tick(now(), seconds{1});
  if (sweeps && resolver_) {
    resolver_->tick(now());
    run_resolver();
  }
  if (access_changed_.exchange(false) || (sweeps && has_acls()))
    core_.reauthorize([this](const std::string& token) { return rights_of(token); }, now());
  if (sweeps) {
    // A list that is being decoded may exceed the budget for a moment.
    const auto& lists = received_lists_account();
    sweeps_over_budget_ = lists.bytes() > lists.bytes_max() ? sweeps_over_budget_ + 1 : 0;
    if (sweeps_over_budget_ > 2)
      core_.release_lists();
    const bool is_current = node_.seen->age().count() == 0;
    if (!std::exchange(was_current_, is_current) && is_current)
      core_.retry_failed(now());
    const auto reached = node_.seen->current_index();
    std::erase_if(ahead_, [&](const auto& each) {
      if (!core_.is_waiting(each.id))
        return true;
      // Of another datacenter, only the index of the response itself is known.
      return each.due <= now() && (reached != 0 || !each.is_local) &&
             core_.end_if_beyond(each.id, each.is_local ? reached : 0, now());
    });
  }
  core_.tick(now());
  shown_.sweep(now());
  carry_out(core_.take_output());
}

request_cache_state::waiting_ptr request_cache_state::take(waiter_id id) {
  auto node = waiting_.extract(id.value);
  return node ? std::move(node.mapped()) : nullptr;
}

void request_cache_state::carry_out(const cache_output& output) {
  account_.set(core_.bytes());
  core_.set_bytes_max(account_.bytes_max());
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
    cancel.set_ticket(id.value);
    send(node_.router, std::move(cancel));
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
  query.mutable_context()->set_ticket(order.id.value);
  if (order.seen.cluster_id != 0)
    set_position(*query.mutable_context()->mutable_seen(), order.seen);
  if constexpr (std::is_same_v<Request, m::NodeChecksQuery>) {
    if (order.known)
      query.set_known_checks(digest_of_checks(static_cast<const m::HealthChecks&>(*order.known)));
  }
  query.mutable_context()->set_takes_rows(instance_list<answer_to<Request>>);
  options.mutable_cache()->set_use(true);  // so the router tells soon that no server is there
  request(node_.router, caf::infinite, std::move(query))
      .then(
          [this, id = order.id](answer_to<Request>& reply) {
            fetched_answer found;
            found.modify_index = reply.meta().index();
            found.cluster_id = reply.meta().cluster_id();
            found.generation = reply.meta().generation();
            found.list = attached_list(*this);
            if (reply.meta().has_encoded() && !found.list) {
              core_.fetch_failed(id, {m::errc::failed, "internal error: the response has no rows"},
                                 now());
              return carry_out(core_.take_output());
            }
            reply.mutable_meta()->clear_encoded();
            if (has_acls())
              found.content_hash = found.list ? std::hash<std::string>()(found.list->digest)
                                              : content_hash_of(reply, *reply.mutable_meta());
            // A list has its own account.
            found.bytes = cache_entry_overhead + reply.SpaceUsedLong();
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
  auto next = core_.next_deadline();
  if (resolver_)
    next = std::min(next.value_or(next_sweep_), next_sweep_);
  if (next)
    tick_.fire_by(std::min(*next, now() + tick_interval_max));
}

request_cache_actor start(const node_context& node, const request_cache_options& options) {
  return node.own(node.system->spawn<request_cache_state>(node, options));
}

}  // namespace troupe::actors::cache
