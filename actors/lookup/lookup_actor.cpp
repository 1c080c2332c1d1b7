#include "actors/lookup/lookup_actor.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/catalog/requests.hpp"
#include "actors/lookup/merged_rows.hpp"
#include "actors/lookup/requests.hpp"
#include "actors/prepared_query/requests.hpp"
#include "actors/rpc/cache/request_key.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/lookup.hpp"

namespace troupe::actors::lookup {

namespace {

struct pending_caller {
  lookup_caller wants;
  m::RequestContext context;
  bool is_stream = false;
  caf::response_promise promise;
  time_point timer = time_point::max();
};

struct running_lookup {
  std::uint64_t id;
  std::string key;  // empty: not watched
  lookup_core core;
  m::RequestContext identity;
  // These two know the type of the request.
  std::function<void(const lookup_core::fetch_order&)> fetch = {};
  std::function<caf::message(m::QueryMeta, const m::RequestContext&)> respond = {};
  std::map<std::uint64_t, pending_caller> callers = {};
  std::set<std::uint64_t> tickets = {};  // of its requests in flight
  std::uint64_t revision = 0;            // that the callers were judged by
  written_ptr encoded = {};              // of that revision
  time_point used = {};
  time_point timer = time_point::max();
};

m::RequestContext identity_in(const m::RequestContext& context) {
  m::RequestContext identity;
  if (context.has_other_node())
    *identity.mutable_other_node() = context.other_node();
  else if (context.this_node())
    identity.set_this_node(true);
  else if (context.has_token())
    identity.set_token(context.token());
  identity.set_agent_token(context.agent_token());
  identity.set_token_only(context.token_only());
  return identity;
}

// Leaves in `options` what all callers of one lookup share.
lookup_caller take_caller(m::ReadOptions& options, time_point now) {
  using std::chrono::milliseconds;
  const milliseconds deadline(options.lookup().deadline_ms());
  const lookup_caller wants{
      .min_index = options.min_index(),
      .revision = options.follow().rights(),
      .allows_partial = options.lookup().allow_partial(),
      .deadline = deadline.count() > 0
                      ? std::min<milliseconds>(deadline, m::limits::lookup_deadline_max)
                      : milliseconds(m::limits::lookup_deadline),
      .arrived = now,
      .until = now + query_time(options.wait_ms())};
  options.clear_min_index();
  options.clear_wait_ms();
  options.clear_follow();
  options.clear_cache();
  options.mutable_lookup()->clear_deadline_ms();
  options.mutable_lookup()->clear_allow_partial();
  return wants;
}

std::optional<std::chrono::milliseconds> last_known_max_of(const m::LookupOptions& options) {
  using std::chrono::milliseconds;
  if (!options.has_last_known_max_ms())
    return std::nullopt;
  return std::clamp<milliseconds>(milliseconds(options.last_known_max_ms()), {},
                                  m::limits::lookup_last_known_age_max);
}

class lookup_state : public actor_state<lookup_actor> {
 public:
  static constexpr const char* name = "lookup";

  using actor_state::actor_state;

  lookup_actor::behavior_type start() {
    return {
        [this](const router_actor& router) { router_ = router; },
        [this](m::ServicesQuery& request) { return on_request(request); },
        [this](m::ServiceNodesQuery& request) { return on_request(request); },
        [this](m::ServiceHealthQuery& request) { return on_request(request); },
        [this](m::PreparedQueryExecute& request) { return on_request(request); },
        [this](const m::CancelQuery& cancel) { on_cancel(cancel); },
    };
  }

 private:
  template <class Request>
  caf::result<answer_to<Request>> on_request(Request& request) {
    if (auto valid = m::validate_sources(request.options().lookup().sources()); !valid)
      return to_caf(valid.error());
    const bool is_stream = request.options().has_follow();
    const auto wants = take_caller(*request.mutable_options(), now());
    auto context = std::exchange(*request.mutable_context(), identity_in(request.context()));
    const auto key = wants.min_index == 0 ? std::string() : cache::request_key(request);
    const auto watched = watches_.find(key);
    if (watched == watches_.end() && !key.empty() &&
        watches_.size() >= m::limits::lookup_watches_max) {
      m::limit_reached<"lookup_watches_max">();
      return to_caf({m::errc::unavailable, "too many lookups across datacenters are watched"});
    }
    auto& running = watched == watches_.end() ? begin(request, key) : lookups_.at(watched->second);
    auto promise = self_->make_response_promise<answer_to<Request>>();
    const auto id = ++last_id_;
    if (context.ticket() != 0)
      by_ticket_[context.ticket()] = {running.id, id};
    running.callers.emplace(id, pending_caller{wants, std::move(context), is_stream,
                                               static_cast<caf::response_promise&>(promise)});
    judge(running, id);
    advance(running);
    return promise;
  }

  void on_cancel(const m::CancelQuery& cancel) {
    const auto found = by_ticket_.find(cancel.ticket());
    if (found == by_ticket_.end())
      return;
    auto& running = lookups_.at(found->second.first);
    finish(running, found->second.second, caf::make_message(to_caf(cancelled())));
    advance(running);
  }

  void on_tick() {
    const auto at = now();
    while (!timers_.empty() && std::get<time_point>(*timers_.begin()) <= at) {
      const auto [due, id, caller_id] = timers_.extract(timers_.begin()).value();
      if (caller_id != 0)
        judge(lookups_.at(id), caller_id);
      advance(lookups_.at(id));
    }
    arm();
  }

  template <class Request>
  running_lookup& begin(Request request, const std::string& key) {
    const auto id = ++last_id_;
    const auto& options = request.options().lookup();
    lookup_core core(options.sources(), !key.empty(), last_known_max_of(options), now());
    auto& running =
        lookups_.emplace(id, running_lookup{id, key, std::move(core), request.context()})
            .first->second;
    if (!key.empty())
      watches_.emplace(key, id);
    // Present but empty, it tells a server to fail the query when it loses its leader.
    request.mutable_options()->mutable_lookup()->Clear();
    running.fetch = [this, &running, request](const lookup_core::fetch_order& order) {
      fetch(running, request, order);
    };
    running.respond = [&running, request](m::QueryMeta meta, const m::RequestContext& context) {
      const bool is_shared = !running.key.empty() && context.takes_encoded();
      answer_to<Request> response;
      if (!is_shared || !running.encoded)
        response = merge(request, running.core.sources());
      if (is_shared && !running.encoded)
        running.encoded = encode_answer(response);
      if (is_shared && running.encoded) {
        response = {};
        put_encoded(*running.encoded, context, meta);
      }
      *response.mutable_meta() = std::move(meta);
      return caf::make_message(std::move(response));
    };
    return running;
  }

  template <class Request>
  void fetch(running_lookup& running, Request request, const lookup_core::fetch_order& order) {
    const std::string peer(m::peer_of_source(order.source));
    narrow(request, peer);
    if (peer.empty())
      request.mutable_context()->set_datacenter(order.source);
    request.mutable_options()->set_min_index(order.min_index);
    // Otherwise routers would retry a blocking query through an outage, and not report it.
    if (order.min_index != 0)
      request.mutable_options()->mutable_cache()->set_use(true);
    // So that the source notices a change of permissions between two requests.
    if (!running.key.empty()) {
      request.mutable_options()->mutable_follow()->set_whole_only(true);
      request.mutable_options()->mutable_follow()->set_rights(order.rights);
    }
    using response_type = answer_to<Request>;
    send(running, std::move(request),
         [this, id = order.fetch](lookup_core& core, m::result<response_type> response) {
           if (!response)
             return core.on_fetched(id, response.error(), now());
           source_rows found{nullptr, response->meta()};
           response->clear_meta();
           found.bytes = response->ByteSizeLong();
           if (const auto synced = found.meta.peer_synced_until(); synced != 0)
             found.current_until = now() - std::chrono::nanoseconds(std::max<std::int64_t>(
                                               node_.unix_now_ns() - synced, 0));
           found.rows = std::make_shared<response_type>(*std::move(response));
           core.on_fetched(id, std::move(found), now());
         });
  }

  void list_sources(running_lookup& running) {
    m::LookupSourcesQuery query;
    *query.mutable_context() = running.identity;
    query.mutable_options()->set_consistency(m::STALE);
    query.mutable_options()->mutable_cache()->set_use(true);  // fails at once on an older server
    if (!running.key.empty())
      query.mutable_options()->mutable_follow()->set_whole_only(true);  // asks for the permissions
    query.set_with_peers(running.core.wants_peers());
    send(running, std::move(query),
         [this](lookup_core& core, const m::result<m::LookupSources>& listing) {
           core.on_listing(listing, now());
         });
  }

  template <class Request, class Take>
  void send(running_lookup& running, Request request, Take take) {
    const auto ticket = new_query_ticket();
    running.tickets.insert(ticket);
    request.mutable_context()->set_ticket(ticket);
    const auto done = [this, id = running.id, ticket,
                       take](m::result<answer_to<Request>>&& outcome) {
      const auto found = lookups_.find(id);
      if (found == lookups_.end())
        return;
      found->second.tickets.erase(ticket);
      take(found->second.core, std::move(outcome));
      advance(found->second);
    };
    self_->request(router_, caf::infinite, std::move(request))
        .then([done](answer_to<Request>& response) { done(std::move(response)); },
              [done](const caf::error& why) { done(from_caf(why)); });
  }

  void advance(running_lookup& running) {
    auto& core = running.core;
    core.on_time(now());
    if (std::exchange(running.revision, core.revision()) != core.revision() || core.has_ended()) {
      running.encoded.reset();
      for (auto each = running.callers.begin(); each != running.callers.end();)
        judge(running, (each++)->first);
    }
    if (running.callers.empty() && (running.key.empty() || core.has_ended() ||
                                    now() - running.used >= m::limits::lookup_watch_idle_max))
      return end(running);
    const auto due = core.take_duties(now());
    if (due.list_sources)
      list_sources(running);
    for (const auto& order : due.fetches)
      running.fetch(order);
    set_timer(running.timer, core.next_deadline(), running.id, 0);
    arm();
  }

  void judge(running_lookup& running, std::uint64_t id) {
    auto& waiting = running.callers.at(id);
    const auto at = now();
    const auto due = running.core.response_time(waiting.wants, at);
    if (!due)
      return finish(running, id, caf::make_message(to_caf(due.error())));
    if (*due > at && *due != waiting.wants.until)
      return set_timer(waiting.timer, *due, running.id, id);

    // From here on it also wakes for a change that leaves the index alone.
    waiting.wants.revision = running.core.revision();
    if (*due > at)
      return set_timer(waiting.timer, *due, running.id, id);
    auto meta = running.core.meta();
    if (waiting.is_stream)
      meta.mutable_position()->set_rights(running.key.empty() ? UINT64_MAX
                                                              : running.core.revision());
    finish(running, id, running.respond(std::move(meta), waiting.context));
  }

  void finish(running_lookup& running, std::uint64_t id, caf::message response) {
    auto waiting = std::move(running.callers.extract(id).mapped());
    set_timer(waiting.timer, time_point::max(), running.id, id);
    by_ticket_.erase(waiting.context.ticket());
    running.used = now();
    waiting.promise.deliver(std::move(response));
  }

  void end(running_lookup& running) {
    for (const auto ticket : running.tickets) {
      m::CancelQuery cancel;
      cancel.set_ticket(ticket);
      self_->send(router_, std::move(cancel));
    }
    const auto id = running.id;
    set_timer(running.timer, time_point::max(), id, 0);
    watches_.erase(running.key);
    lookups_.erase(id);
  }

  void set_timer(time_point& timer, time_point due, std::uint64_t id, std::uint64_t caller_id) {
    timers_.erase({std::exchange(timer, due), id, caller_id});
    if (due != time_point::max())
      timers_.emplace(due, id, caller_id);
  }

  // CAF's timers cannot be canceled, so none is long.
  void arm() {
    if (!timers_.empty())
      tick_.fire_by(
          std::min(std::get<time_point>(*timers_.begin()), now() + std::chrono::seconds{1}));
  }

  router_actor router_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, running_lookup> lookups_;
  std::map<std::string, std::uint64_t> watches_;                                // by key
  std::map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> by_ticket_;  // lookup, caller
  std::set<std::tuple<time_point, std::uint64_t, std::uint64_t>> timers_;  // caller 0: the lookup's
  timer tick_{*self_, [this] { on_tick(); }};
};

}  // namespace

lookup_actor start(const node_context& node) {
  return node.serve<answerer::lookup>(spawn_state<lookup_state>(node));
}

}  // namespace troupe::actors::lookup
