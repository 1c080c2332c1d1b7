#include "actors/gossip_member/events/event_actor.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <random>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>

#include "actors/authorization/access_changes.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/gossip_member/events/event_rules.hpp"
#include "actors/gossip_member/events/kept_events.hpp"
#include "actors/gossip_member/requests.hpp"
#include "actors/gossip_member/wire/consul_event.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolated_request.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/agent/remote_exec.hpp"
#include "messages/gossip/migration_event.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits.hpp"

namespace troupe::actors::events {

namespace limits = messages::limits;

namespace {

// A server hands an event to its pool at once; the way to it may be long.
constexpr auto fire_margin = std::chrono::seconds{3};
// The registry is on this node.
constexpr std::chrono::seconds services_timeout{5};
// Events that wait for the list of services to be judged by; more at once are a flood.
constexpr std::size_t unjudged_max = 1024;

class event_state : public actor_state<event_actor> {
 public:
  static constexpr const char* name = "events";

  using actor_state::actor_state;

  event_actor::behavior_type start(event_settings settings) {
    settings_ = std::move(settings);
    jitter_.seed(static_cast<std::minstd_rand::result_type>(node_.random_seed()));
    if (node_.pool)
      self_->send(node_.pool, m::SubscribeToUserEvents{});
    access_changes_ = on_access_change(*self_, [this] { on_tick(); });
    return {
        // From the gateway.
        [this](m::FireEvent& fire) { return on_fire(fire); },
        isolated(self_, this, &event_state::on_list),
        [this](const m::CancelQuery& cancel) { on_cancel(cancel.ticket()); },
        // From the gossip_member.
        [this](const m::UserEvent& event) { on_event(event); },
    };
  }

 private:
  // -- fired here --------------------------------------------------------------------

  caf::result<m::AgentEvent> on_fire(m::FireEvent& fire) {
    auto event = std::move(*fire.mutable_event());
    if (auto valid = validate_event(event); !valid)
      return to_caf(valid.error());
    event.set_id(node_.new_id());
    event.set_version(event_version);
    m::FireUserEvent to_pool;
    to_pool.set_name(std::string(pool_prefix) + event.name());
    to_pool.set_payload(encoded(event));
    *to_pool.mutable_context() = fire.context();
    auto promise = self_->make_response_promise<m::AgentEvent>();
    self_->request(node_.router, node_.timeout_after_hold(fire_margin), std::move(to_pool))
        .then([event, promise](const m::Done&) mutable { promise.deliver(event); },
              [promise](const caf::error& why) mutable { promise.deliver(why); });
    return promise;
  }

  static std::string encoded(const m::AgentEvent& event) {
    return gossip::wire::encode({.id = event.id(),
                                 .name = event.name(),
                                 .node_filter = event.node_filter(),
                                 .service_filter = event.service_filter(),
                                 .tag_filter = event.tag_filter(),
                                 .payload = event.payload(),
                                 .version = event.version()});
  }

  // -- come from the pool --------------------------------------------------------------

  void on_event(const m::UserEvent& from_pool) {
    if (!from_pool.name().starts_with(pool_prefix))
      return;
    const auto decoded = gossip::wire::decode_consul_event(from_pool.payload());
    if (!decoded) {
      log::warn("events: failed to decode a user event received by gossip");
      return;
    }
    m::AgentEvent event;
    event.set_id(std::string(decoded->id));
    event.set_name(std::string(decoded->name));
    event.set_payload(std::string(decoded->payload));
    event.set_node_filter(std::string(decoded->node_filter));
    event.set_service_filter(std::string(decoded->service_filter));
    event.set_tag_filter(std::string(decoded->tag_filter));
    // A version that is no int32 is above ours all the same.
    event.set_version(static_cast<std::int32_t>(
        std::clamp<std::int64_t>(decoded->version, 0, std::numeric_limits<std::int32_t>::max())));
    event.set_ltime(from_pool.ltime());
    judge_in_turn(std::move(event));
  }

  // Events are kept in the order in which they came, so one that needs the services to be judged
  // holds up those behind it.
  void judge_in_turn(m::AgentEvent event) {
    if (unjudged_.size() >= unjudged_max) {
      messages::limit_reached<"events_waiting_max">();
      log::warn("events: the queue is full; dropped user event {}", event.id());
      return;
    }
    unjudged_.push_back(std::move(event));
    if (!judging_)
      judge_next();
  }

  void judge_next() {
    while (!unjudged_.empty() && unjudged_.front().service_filter().empty())
      judge({});
    judging_ = !unjudged_.empty();
    if (!judging_)
      return;
    const auto go_on = [this](const m::LocalServices& services) {
      judge(services);
      judge_next();
    };
    self_->request(settings_.registry, services_timeout, as_this_node<m::LocalServicesQuery>())
        .then(go_on, [go_on](const caf::error& why) {
          log::warn("events: failed to evaluate a user event's service filter: {}", text_of(why));
          go_on({});
        });
  }

  void judge(const m::LocalServices& services) {
    auto event = std::move(unjudged_.front());
    unjudged_.pop_front();
    if (!is_meant_for(event, node_.name, services))
      return;
    if (settings_.run_job && event.name() == messages::remote_exec::event_name &&
        !kept_.has(event.id()))
      settings_.run_job(event.payload());
    if (event.name() == messages::migration_event && node_.leads == nullptr)
      follow_migration(event.payload() == messages::migration_begins);
    for (const auto id : kept_.add(std::move(event)))
      answer(id);
  }

  void follow_migration(bool is_under_way) {
    if (!is_under_way)
      return node_.migration->end();
    node_.migration->begin();
    log::info("events: the servers are about to change programs; holding API requests meanwhile");
  }

  struct waiter {
    caf::typed_response_promise<m::AgentEvents> promise;
    m::RequestContext asked;
    caller_ptr who;  // when the wait began
  };

  // -- listed ----------------------------------------------------------------------------

  caf::result<m::AgentEvents> on_list(const m::EventsQuery& query) {
    const auto who = find_caller(query.context());
    if (!who)
      return to_caf(who.error());
    auto listed = kept_.list(query.name());
    const auto& options = query.options();
    if (options.min_index() == 0 || listed.meta().index() != options.min_index())
      return visible(std::move(listed), *who);
    const auto id = kept_.wait(
        {.name = query.name(),
         .index = options.min_index(),
         .ticket = query.context().ticket(),
         .deadline = now() + until_expiry(node_.access, query.context(),
                                          with_jitter(query_time(options.wait_ms()), jitter_))});
    if (!id)
      return to_caf(id.error());
    auto promise = self_->make_response_promise<m::AgentEvents>();
    promises_.emplace(id->value, waiter{promise, query.context(), *who});
    schedule_tick();
    return promise;
  }

  void answer(wait_id id) {
    auto listed = kept_.list(kept_.waits(id).name);
    kept_.remove(id);
    auto waiting = promises_.extract(id.value);
    if (!waiting)
      return;
    if (const auto who = find_caller(waiting.mapped().asked))
      waiting.mapped().promise.deliver(visible(std::move(listed), *who));
    else
      waiting.mapped().promise.deliver(to_caf(who.error()));
  }

  // Null without ACLs.
  m::result<caller_ptr> find_caller(const m::RequestContext& asked) const {
    return node_.access ? node_.access->find(asked) : m::result<caller_ptr>(nullptr);
  }

  static m::AgentEvents visible(m::AgentEvents listed, const caller_ptr& who) {
    if (!who)
      return listed;
    auto& events = *listed.mutable_events();
    const auto rest = std::remove_if(events.begin(), events.end(), [&](const auto& event) {
      return !who->may.allow(resource::event, event.name(), access::read);
    });
    listed.mutable_meta()->set_filtered(rest != events.end() && is_named(*who));
    events.erase(rest, events.end());
    return listed;
  }

  void answer_changed_callers() {
    if (!node_.access)
      return;
    std::vector<wait_id> changed;
    for (const auto& [id, waiting] : promises_) {
      const auto who = find_caller(waiting.asked);
      if (!who || (*who)->rights != waiting.who->rights)
        changed.push_back({id});
    }
    for (const auto id : changed)
      answer(id);
  }

  void on_cancel(std::uint64_t ticket) {
    if (const auto id = kept_.find(ticket)) {
      kept_.remove(*id);
      if (auto waiting = promises_.extract(id->value))
        waiting.mapped().promise.deliver(to_caf(cancelled()));
    }
  }

  // -- time ------------------------------------------------------------------------------

  void on_tick() {
    answer_changed_callers();
    for (const auto id : kept_.due(now()))
      answer(id);
    schedule_tick();
  }

  void schedule_tick() {
    if (const auto next = kept_.next_deadline())
      tick_.fire_by(*next);
  }

  event_settings settings_;
  kept_events kept_;
  std::map<std::uint64_t, waiter> promises_;
  std::deque<m::AgentEvent> unjudged_;
  bool judging_ = false;
  std::minstd_rand jitter_;
  timer tick_{*self_, [this] { on_tick(); }};
  access_control::subscription access_changes_;
};

}  // namespace

event_actor start(const node_context& node, event_settings settings) {
  return node.own(spawn_state<event_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::events
