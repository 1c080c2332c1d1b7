#include "actors/wan_federator/wan_federator_actor.hpp"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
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

class wan_federator_state : public actor_state<wan_federator_actor> {
 public:
  static constexpr const char* name = "wan_federator";

  using actor_state::actor_state;

  wan_federator_actor::behavior_type start(wan_federator_settings settings) {
    settings_ = std::move(settings);
    started_ = now();
    on_disk_.emplace(settings_.saved.begin(), settings_.saved.end());
    self_->send(settings_.wan, m::SubscribeToMembers{});
    look();
    self_->every(look_interval, [this] { look(); });
    return {
        // From the gossip_member.
        [this](const m::MemberEvent&) { look(); },
    };
  }

 private:
  // One look at a time: what changes meanwhile calls for another.
  void look() {
    if (std::exchange(looking_, true)) {
      look_again_ = true;
      return;
    }
    seen_ = {.datacenter = node_.datacenter,
             .node = node_.name,
             .wan = {},
             .lan = {},
             .coordinates = {}};
    ask<m::Members>(settings_.wan, as_this_node<m::MembersQuery>(), [this](m::Members& members) {
      seen_.wan = std::move(members);
      ask<m::Members>(node_.pool, pool_servers_query{}, [this](m::Members& near) {
        seen_.lan = std::move(near);
        ask<m::PoolCoordinates>(settings_.wan, m::PoolCoordinatesQuery{},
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
    caf::anon_send(settings_.links, std::move(servers));
    self_->request(settings_.links, answer_timeout, m::LinkStatusQuery{})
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
    settings_.known->store(std::make_shared<const federation>(std::move(known)));
    if (const auto missing = missing_in_wan(seen_); !missing.empty() && !joining_)
      bring(missing);
    if (settings_.serves_consul)
      announce_to_consul();
    looked();
  }

  // A Consul server whose ping fails on its connection to this server's predecessor takes the
  // datacenter for offline, until a member changes. It pings within three minutes.
  void announce_to_consul() {
    constexpr std::chrono::nanoseconds duration = std::chrono::minutes{5};
    const auto count = std::to_string(std::min(now() - started_, duration) / look_interval);
    for (const auto& member : seen_.wan.members()) {
      if (member.name() != node_.name + "." + node_.datacenter ||
          member.status() != m::Member::ALIVE || m::tag_of(member, m::serves_consul_tag) == count)
        continue;
      m::SetTags request;
      *request.mutable_tags() = member.tags();
      (*request.mutable_tags())[m::serves_consul_tag] = count;
      caf::anon_send(settings_.wan, std::move(request));
    }
  }

  void remember(federation& known) {
    if (now() - started_ >= settings_.saved_lifetime)
      settings_.saved.clear();
    for (const auto& member : seen_.wan.members())
      std::erase(settings_.saved, m::tag_of(member, "dc"));
    known.unseen = settings_.saved;
    std::set<std::string> names(known.unseen.begin(), known.unseen.end());
    for (const auto& each : known.datacenters)
      names.insert(each.name);
    names.erase(node_.datacenter);
    save(names);
  }

  // On another thread, since the disk may stall. The next look retries.
  void save(const std::set<std::string>& names) {
    if (saving_.valid() && saving_.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
      return;
    if (saving_.valid() && !saving_.get())
      on_disk_.reset();
    if (names == on_disk_ || !settings_.save)
      return;
    on_disk_ = names;
    saving_ = std::async(std::launch::async, settings_.save, names);
  }

  void bring(const std::vector<std::string>& addresses) {
    joining_ = true;
    auto join = as_this_node<m::JoinPool>();
    join.mutable_addresses()->Add(addresses.begin(), addresses.end());
    join.set_wan(true);
    self_->request(settings_.wan, join_timeout, std::move(join))
        .then([this](const m::PoolJoined&) { joining_ = false; },
              [this](const caf::error& why) {
                joining_ = false;
                log::debug("wan: failed to join the other servers of {}, will retry: {}",
                           node_.datacenter, text_of(why));
              });
  }

  void looked() {
    looking_ = false;
    seen_ = {};
    if (std::exchange(look_again_, false))
      look();
  }

  wan_federator_settings settings_;
  seen_pools seen_;
  std::chrono::steady_clock::time_point started_;
  std::optional<std::set<std::string>> on_disk_;  // once saving_ succeeds; unset: unknown
  std::future<bool> saving_;
  std::string told_links_;
  bool looking_ = false;
  bool look_again_ = false;
  bool joining_ = false;
};

}  // namespace

void start(const node_context& node, wan_federator_settings settings) {
  node.own(spawn_state<wan_federator_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::wan
