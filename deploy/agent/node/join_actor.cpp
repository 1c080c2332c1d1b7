#include "deploy/agent/node/join_actor.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <random>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/servers/server_presence.hpp"
#include "actors/cluster/servers/server_rejoin.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_thread.hpp"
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

class joining : public actors::actor_state<caf::actor> {
 public:
  static constexpr const char* name = "joining";
  using actor_state::actor_state;
  ~joining() { *has_exited_ = true; }
  joining(const joining&) = delete;
  joining& operator=(const joining&) = delete;

  caf::behavior start(join_order order) {
    order_ = std::move(order);
    servers_.emplace(order_.own_name);
    self_->send(order_.pool, m::SubscribeToMembers{});
    join_until_done(order_.options.interval);
    return {
        // From the pool.
        [this](const m::MemberEvent& event) {
          servers_->on_event(event);
          if (is_idle_)
            rejoin_later();
        },
    };
  }

 private:
  // The part of a listing that a server has joined may hold only itself, or only its datacenter.
  bool needs_another_join() const {
    return servers_->lacks_servers() || (servers_->is_server() && *is_listing_partial_);
  }

  // Also if others have joined this agent, or it has remembered them.
  bool is_in_pool() const {
    return order_.pool_name == "WAN" ? servers_->knows_other_datacenter()
                                     : servers_->live_members() > 1 && !servers_->lacks_servers();
  }

  void rejoin_later() {
    is_idle_ = !needs_another_join();
    if (is_idle_)
      return;
    const auto pause =
        order_.options.interval + actors::servers::rejoin_delay(servers_->live_members());
    self_->after(pause, [this, pause] { join_until_done(pause); });
  }

  void join_until_done(std::chrono::nanoseconds pause) {
    self_->retry(fmt::format("Joining the {} gossip pool", order_.pool_name), {pause, pause, 0},
                 [this](actors::attempt_done done) {
                   done_ = std::move(done);
                   attempt();
                 },
                 {.remedy = "retry_join", .needs_servers = has_joined_});
  }

  void attempt() {
    is_idle_ = has_joined_ && !needs_another_join();
    if (is_idle_)
      return std::exchange(done_, nullptr)({});
    const auto& addresses = order_.options.addresses;
    actors::log::info("agent: Joining cluster...: cluster={}", order_.pool_name);
    auto literal = literal_addresses(addresses);
    if (std::ranges::none_of(addresses, needs_discovery))
      return join(std::move(literal));
    // A cloud API may take minutes to fail. The join that follows discovery reports the outcome.
    if (!literal.addresses().empty() && std::ranges::any_of(addresses, cloud_join::is_cloud_entry))
      self_->request(order_.pool, attempt_timeout, actors::as_this_node(std::move(literal)))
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
    auto tell = self_->poster([this, found] { join(std::move(*found)); });
    node_.thread->post([home = node_.thread, work = std::move(work), tell = std::move(tell)] {
      home->run_beside(work, tell);
    });
  }

  void join(m::JoinPool request) {
    if (request.addresses().empty())
      return fail("no addresses to join");
    self_->request(order_.pool, attempt_timeout, actors::as_this_node(std::move(request)))
        .then([this](const m::PoolJoined& joined) { on_answer(joined); },
              [this](const caf::error& why) { fail(actors::text_of(why)); });
  }

  void on_answer(const m::PoolJoined& joined) {
    if (joined.joined() == 0)
      return fail(joined.errors_size() > 0 ? joined.errors(0) : "no agent responded");
    std::exchange(done_, nullptr)({});
    actors::log::info(
        "agent: Join cluster completed. Synced with initial agents: cluster={} num_agents={}",
        order_.pool_name, joined.joined());
    if (!std::exchange(has_joined_, true))
      order_.joined();
    rejoin_later();  // those that responded may know no live server either
  }

  void fail(const std::string& why) {
    const auto most = order_.options.attempts_max;
    if (!has_joined_ && most > 0 && ++attempts_ > most) {
      order_.gave_up(fmt::format("agent: max join {} retry exhausted, exiting", order_.pool_name));
      return self_->quit();
    }
    const auto seconds = std::chrono::duration<double>(order_.options.interval).count();
    actors::log::warn(
        "agent: Join cluster failed, will retry: cluster={} retry_interval={}s error={}",
        order_.pool_name, seconds, why);
    if (!is_in_pool())
      return std::exchange(done_, nullptr)(m::failure{m::errc::failed, why});
    // The addresses may be those of replaced hosts. That harms nothing, so it is no condition.
    std::exchange(done_, nullptr)({});
    if (has_joined_)
      return rejoin_later();
    self_->after(order_.options.interval, [this] { join_until_done(order_.options.interval); });
  }

  join_order order_;
  std::optional<actors::servers::server_presence> servers_;
  actors::attempt_done done_;  // of the attempt under way
  bool has_joined_ = false;
  bool is_idle_ = false;  // no attempt is scheduled or running
  std::shared_ptr<std::atomic<bool>> has_exited_ = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<std::atomic<bool>> is_listing_partial_ =
      std::make_shared<std::atomic<bool>>(false);
  int attempts_ = 0;
};

}  // namespace

caf::actor spawn_joining(const actors::node_context& node, join_order order) {
  return actors::spawn_state<joining>(node, std::move(order));
}

}  // namespace troupe::agent
