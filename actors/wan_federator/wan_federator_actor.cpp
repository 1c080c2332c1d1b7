#include "actors/wan_federator/wan_federator_actor.hpp"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/spawn_metered.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/consul_member.hpp"
#include "messages/cluster/server_tags.hpp"

namespace troupe::actors::wan {

namespace {

// How soon a new distance counts, and a new server of this datacenter is brought along.
constexpr std::chrono::seconds look_interval{10};
// A gossip_member answers from what it knows.
constexpr std::chrono::seconds answer_timeout{5};
constexpr std::chrono::minutes join_timeout{1};

class wan_federator_state {
 public:
  using pointer = wan_federator_actor::stateful_pointer<wan_federator_state>;
  static constexpr const char* name = "wan_federator";

  explicit wan_federator_state(pointer self) : self_(self) {}

  wan_federator_actor::behavior_type start(wan_federator_needs needs) {
    needs_ = std::move(needs);
    started_ = self_->clock().now();
    on_disk_.emplace(needs_.saved.begin(), needs_.saved.end());
    self_->send(needs_.wan, m::SubscribeToMembers{});
    look();
    return {
        // From the gossip_member.
        [this](const m::MemberEvent&) { look(); },
        // From its own timer.
        [this](const m::FederationTick&) {
          ticking_ = false;
          look();
        },
    };
  }

 private:
  // One look at a time: what changes meanwhile calls for another.
  void look() {
    if (std::exchange(looking_, true)) {
      look_again_ = true;
      return;
    }
    seen_ = {.datacenter = needs_.datacenter,
             .node = needs_.node,
             .wan = {},
             .lan = {},
             .coordinates = {}};
    ask<m::Members>(needs_.wan, as_this_node<m::MembersQuery>(), [this](m::Members& members) {
      seen_.wan = std::move(members);
      ask<m::Members>(needs_.lan, pool_servers_query{}, [this](m::Members& near) {
        seen_.lan = std::move(near);
        ask<m::PoolCoordinates>(needs_.wan, m::PoolCoordinatesQuery{},
                                [this](m::PoolCoordinates& coordinates) {
                                  seen_.coordinates = std::move(coordinates);
                                  update_links();
                                });
      });
    });
  }

  template <class Answer, class Request, class Then>
  void ask(const gossip_member_actor& pool, Request request, Then then) {
    self_->request(pool, answer_timeout, std::move(request))
        .then(then, [this](const caf::error& why) {
          log::warn("wan: request to a gossip pool failed: {}", text_of(why));
          looked();
        });
  }

  // A router fails a request at once for a datacenter without links, so they must exist before it
  // is published. The response to the query shows that the update has been handled.
  void update_links() {
    auto servers = distant_servers(seen_);
    const auto text = servers.SerializeAsString();
    if (std::exchange(told_links_, text) == text)
      return act();
    caf::anon_send(needs_.links, std::move(servers));
    self_->request(needs_.links, answer_timeout, m::LinkStatusQuery{})
        .then([this](const m::LinkStatuses&) { act(); },
              [this](const caf::error& why) {
                log::warn("wan: requests to a new datacenter may fail until its links exist: {}",
                          text_of(why));
                act();
              });
  }

  void act() {
    auto known = read_federation(seen_);
    remember(known);
    needs_.known->store(std::make_shared<const federation>(std::move(known)));
    if (const auto missing = missing_in_wan(seen_); !missing.empty() && !joining_)
      bring(missing);
    if (needs_.serves_consul)
      announce_to_consul();
    looked();
  }

  // A Consul server whose ping fails on its connection to this server's predecessor takes the
  // datacenter for offline, until a member changes. It pings within three minutes.
  void announce_to_consul() {
    constexpr std::chrono::nanoseconds duration = std::chrono::minutes{5};
    const auto count =
        std::to_string(std::min(self_->clock().now() - started_, duration) / look_interval);
    for (const auto& member : seen_.wan.members()) {
      if (member.name() != needs_.node + "." + needs_.datacenter ||
          member.status() != m::Member::ALIVE || m::tag_of(member, m::serves_consul_tag) == count)
        continue;
      m::SetTags request;
      *request.mutable_tags() = member.tags();
      (*request.mutable_tags())[m::serves_consul_tag] = count;
      caf::anon_send(needs_.wan, std::move(request));
    }
  }

  void remember(federation& known) {
    if (self_->clock().now() - started_ >= needs_.saved_lifetime)
      needs_.saved.clear();
    for (const auto& member : seen_.wan.members())
      std::erase(needs_.saved, m::tag_of(member, "dc"));
    known.unseen = needs_.saved;
    std::set<std::string> names(known.unseen.begin(), known.unseen.end());
    for (const auto& each : known.datacenters)
      names.insert(each.name);
    names.erase(needs_.datacenter);
    save(names);
  }

  // On another thread, since the disk may stall. The next look retries.
  void save(const std::set<std::string>& names) {
    if (saving_.valid() && saving_.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
      return;
    if (saving_.valid() && !saving_.get())
      on_disk_.reset();
    if (names == on_disk_ || !needs_.save)
      return;
    on_disk_ = names;
    saving_ = std::async(std::launch::async, needs_.save, names);
  }

  void bring(const std::vector<std::string>& addresses) {
    joining_ = true;
    auto join = as_this_node<m::JoinPool>();
    join.mutable_addresses()->Add(addresses.begin(), addresses.end());
    join.set_wan(true);
    self_->request(needs_.wan, join_timeout, std::move(join))
        .then([this](const m::PoolJoined&) { joining_ = false; },
              [this](const caf::error& why) {
                joining_ = false;
                log::debug("wan: failed to join the other servers of {}, will retry: {}",
                           needs_.datacenter, text_of(why));
              });
  }

  void looked() {
    looking_ = false;
    seen_ = {};
    if (std::exchange(look_again_, false))
      return look();
    if (!std::exchange(ticking_, true))
      self_->delayed_send(self_, look_interval, m::FederationTick{});
  }

  pointer self_;
  wan_federator_needs needs_;
  seen_pools seen_;
  std::chrono::steady_clock::time_point started_;
  std::optional<std::set<std::string>> on_disk_;  // once saving_ succeeds; unset: unknown
  std::future<bool> saving_;
  std::string told_links_;
  bool looking_ = false;
  bool look_again_ = false;
  bool ticking_ = false;
  bool joining_ = false;
};

}  // namespace

wan_federator_actor spawn_wan_federator(caf::actor_system& system, wan_federator_needs needs) {
  return spawn_metered(system,
                       [needs = std::move(needs)](wan_federator_state::pointer self) mutable {
                         return self->state.start(std::move(needs));
                       });
}

}  // namespace troupe::actors::wan
