#include "deploy/agent/node/join_actor.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <random>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/servers/server_presence.hpp"
#include "actors/cluster/servers/server_rejoin.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/cloud_join/discovery.hpp"
#include "deploy/agent/config/address_program.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "messages/limits/gossip.hpp"

namespace troupe::agent {

namespace {

namespace m = messages;

// Longer than the slowest address takes.
constexpr std::chrono::minutes attempt_timeout{5};

bool needs_discovery(const std::string& entry) {
  return entry.starts_with(asks_program) || cloud_join::is_cloud_entry(entry);
}

std::vector<std::string> discover_entry(const std::string& entry, const std::string& pool_name,
                                        const cancel_check& is_canceled,
                                        const cloud_join::discovery_observer& observer) {
  if (cloud_join::is_cloud_entry(entry))
    return cloud_join::discover(entry, pool_name, is_canceled, observer);
  const auto command = entry.substr(asks_program.size());
  auto printed = program_addresses(command, is_canceled);
  if (printed)
    return *std::move(printed);
  // Its arguments may hold a secret.
  actors::log::warn("agent: Cannot discover address: cluster={} program={} error={}", pool_name,
                    command.substr(0, command.find(' ')), printed.error().detail);
  return {};
}

m::JoinPool literal_addresses(const std::vector<std::string>& entries) {
  m::JoinPool request;
  for (const auto& entry : entries) {
    if (!needs_discovery(entry))
      request.add_addresses(entry);
  }
  return request;
}

// The literal addresses, then the discovered ones. Blocks.
m::JoinPool all_addresses(const std::vector<std::string>& entries, const std::string& pool_name,
                          const cancel_check& is_canceled,
                          const cloud_join::discovery_observer& observer) {
  std::vector<std::string> found;
  for (const auto& entry : entries) {
    if (!needs_discovery(entry) || is_canceled())
      continue;
    const auto more = discover_entry(entry, pool_name, is_canceled, observer);
    found.insert(found.end(), more.begin(), more.end());
  }
  auto request = literal_addresses(entries);
  constexpr auto most = m::limits::pool_join_addresses_max;
  const auto room = most - std::min(most, static_cast<std::size_t>(request.addresses_size()));
  if (found.size() > room) {
    actors::log::warn("agent: Joining a random {} of {} discovered addresses: cluster={}", room,
                      found.size(), pool_name);
    std::shuffle(found.begin(), found.end(), std::mt19937_64(actors::random_seed()));
    found.resize(room);
  }
  request.mutable_addresses()->Add(found.begin(), found.end());
  return request;
}

// Joins while a listing goes on. The join that follows discovery reports the outcome.
auto early_joiner(actors::gossip_member_actor pool) {
  return [pool = std::move(pool),
          count = std::size_t{0}](const std::vector<std::string>& addresses) mutable {
    m::JoinPool request;
    for (const auto& address : addresses) {
      if (++count <= m::limits::pool_join_addresses_max)
        request.add_addresses(address);
    }
    if (!request.addresses().empty())
      caf::anon_send(pool, actors::as_this_node(std::move(request)));
  };
}

class joining : public caf::event_based_actor {
 public:
  joining(caf::actor_config& config, join_order order)
      : caf::event_based_actor(config), order_(std::move(order)), servers_(order_.own_name) {
    actors::exceptions_are_fatal(*this);
  }

  caf::behavior make_behavior() override {
    attempt();
    return {
        // From its own timer.
        [this](const m::GossipTick&) { on_tick(); },
        // From the pool, after the first join.
        [this](const m::MemberEvent& event) {
          servers_.on_event(event);
          if (is_idle_)
            rejoin_later();
        },
        // From discovery.
        [this](const m::JoinPool& found) { join(found); },
    };
  }

  void on_exit() override {
    *has_exited_ = true;
    order_.pool = nullptr;  // it holds its subscribers
  }

 private:
  // The part of a listing that a server has joined may hold only itself, or only its datacenter.
  bool needs_another_join() const {
    return servers_.lacks_servers() || (servers_.is_server() && *is_listing_partial_);
  }

  void on_tick() {
    is_idle_ = has_joined_ && !needs_another_join();
    if (!is_idle_)
      attempt();
  }

  void rejoin_later() {
    is_idle_ = !needs_another_join();
    if (!is_idle_)
      delayed_send(this,
                   order_.options.interval + actors::servers::rejoin_delay(servers_.live_members()),
                   m::GossipTick{});
  }

  void attempt() {
    const auto& addresses = order_.options.addresses;
    actors::log::info("agent: Joining cluster...: cluster={}", order_.pool_name);
    auto literal = literal_addresses(addresses);
    if (std::ranges::none_of(addresses, needs_discovery))
      return join(std::move(literal));
    // A cloud API may take minutes to fail. The join that follows discovery reports the outcome.
    if (!literal.addresses().empty() && std::ranges::any_of(addresses, cloud_join::is_cloud_entry))
      request(order_.pool, attempt_timeout, actors::as_this_node(std::move(literal)))
          .then([](const m::PoolJoined&) {}, [](const caf::error&) {});
    discover();
  }

  void discover() {
    const auto found = std::make_shared<m::JoinPool>();
    auto work = [found, has_exited = has_exited_, addresses = order_.options.addresses,
                 pool = order_.pool_name, is_partial = is_listing_partial_,
                 join_early = early_joiner(order_.pool)] {
      bool stays_partial = false;
      const auto on_failure = [&](bool has_found_some) {
        stays_partial |= has_found_some || *is_partial;
      };
      *found = all_addresses(addresses, pool, [&has_exited] { return has_exited->load(); },
                             {join_early, on_failure});
      *is_partial = stays_partial;
    };
    auto tell = [found, self = caf::actor_cast<caf::actor>(this)] {
      caf::anon_send(self, std::move(*found));
    };
    order_.home->post([home = order_.home, work = std::move(work), tell = std::move(tell)] {
      home->run_beside(work, tell);
    });
  }

  void join(m::JoinPool request) {
    if (request.addresses().empty())
      return retry("no addresses to join");
    this->request(order_.pool, attempt_timeout, actors::as_this_node(std::move(request)))
        .then([this](const m::PoolJoined& joined) { on_answer(joined); },
              [this](const caf::error& why) { retry(actors::text_of(why)); });
  }

  void on_answer(const m::PoolJoined& joined) {
    if (joined.joined() == 0)
      return retry(joined.errors_size() > 0 ? joined.errors(0) : "no agent responded");
    actors::log::info(
        "agent: Join cluster completed. Synced with initial agents: cluster={} num_agents={}",
        order_.pool_name, joined.joined());
    if (std::exchange(has_joined_, true))
      return rejoin_later();  // those that responded may know no live server either
    order_.joined();
    is_idle_ = true;
    send(order_.pool, m::SubscribeToMembers{});
  }

  void retry(const std::string& why) {
    const auto most = order_.options.attempts_max;
    if (!has_joined_ && most > 0 && ++attempts_ > most) {
      order_.gave_up(fmt::format("agent: max join {} retry exhausted, exiting", order_.pool_name));
      quit();
      return;
    }
    const auto seconds = std::chrono::duration<double>(order_.options.interval).count();
    actors::log::warn(
        "agent: Join cluster failed, will retry: cluster={} retry_interval={}s error={}",
        order_.pool_name, seconds, why);
    if (has_joined_)
      return rejoin_later();
    delayed_send(this, order_.options.interval, m::GossipTick{});
  }

  join_order order_;
  actors::servers::server_presence servers_;
  bool has_joined_ = false;
  bool is_idle_ = false;  // no attempt is scheduled or running
  std::shared_ptr<std::atomic<bool>> has_exited_ = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<std::atomic<bool>> is_listing_partial_ =
      std::make_shared<std::atomic<bool>>(false);
  int attempts_ = 0;
};

}  // namespace

caf::actor spawn_joining(caf::actor_system& system, join_order order) {
  return system.spawn<joining>(std::move(order));
}

}  // namespace troupe::agent
