#include "actors/cluster/servers/server_rejoin.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <utility>

#include <caf/event_based_actor.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/server_tags.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::servers {

namespace {

// With every server, because each must refute what this agent remembers of its predecessor.
void rejoin_if_listed(const gossip_member_actor& pool, const m::Members& members,
                      const std::string& id, caf::event_based_actor* self) {
  auto join = as_this_node<m::JoinPool>();
  bool is_listed = false;
  for (const auto& member : members.members()) {
    const auto tags = m::read_server_tags(member);
    if (!tags || member.status() == m::Member::LEFT)
      continue;
    is_listed = is_listed || tags->id == id;
    join.add_addresses(m::host_port(member.addr(), static_cast<std::uint16_t>(member.port())));
  }
  if (!is_listed)
    return self->quit();
  log::info("agent: server {} has a new node ID; joining the servers again", id);
  self->request(pool, caf::infinite, std::move(join)).then([self](const m::PoolJoined&) {
    self->quit();
  });
}

}  // namespace

std::chrono::milliseconds rejoin_delay(std::size_t members) {
  constexpr std::size_t ms_per_member = 100;
  return std::chrono::seconds(1) +
         std::chrono::milliseconds(random_seed() % (1 + members * ms_per_member));
}

std::function<void(const std::string& id)> make_rejoiner(
    caf::actor_system& system, const gossip_member_actor& pool,
    std::function<std::size_t()> pool_members) {
  return [&system, pool, pool_members = std::move(pool_members),
          is_running = std::make_shared<std::atomic<bool>>(false)](const std::string& id) {
    if (is_running->exchange(true))
      return;
    const auto delay = rejoin_delay(pool_members());
    system.spawn([pool, id, delay, is_running](caf::event_based_actor* self) -> caf::behavior {
      exceptions_are_fatal(*self);
      self->attach_functor([is_running] { is_running->store(false); });
      self->monitor(pool);
      self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
      self->delayed_send(self, delay, pool_servers_query{});
      const auto rejoin = [self, pool, id](const m::Members& members) {
        rejoin_if_listed(pool, members, id, self);
      };
      return {[self, pool, rejoin](const pool_servers_query& query) {
        self->request(pool, caf::infinite, query).then(rejoin);
      }};
    });
  };
}

}  // namespace troupe::actors::servers
