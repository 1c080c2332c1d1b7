#include "actors/cluster/servers/server_rejoin.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/server_tags.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::servers {

namespace {

// With every server, because each must refute what this agent remembers of its predecessor.
void rejoin_if_listed(const m::Members& members, const std::string& id,
                      actor_of<caf::actor>* self) {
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
  self->request(self->own_node().pool, caf::infinite, std::move(join))
      .then([self](const m::PoolJoined&) { self->quit(); },
            [self](const caf::error&) { self->quit(); });
}

void look_for(const std::string& id, actor_of<caf::actor>* self) {
  self->request(self->own_node().pool, caf::infinite, pool_servers_query{})
      .then([self, id](const m::Members& members) { rejoin_if_listed(members, id, self); },
            [self](const caf::error&) { self->quit(); });
}

}  // namespace

std::chrono::milliseconds rejoin_delay(std::size_t members) {
  constexpr std::size_t ms_per_member = 100;
  return std::chrono::seconds(1) +
         std::chrono::milliseconds(random_seed() % (1 + members * ms_per_member));
}

std::function<void(const std::string& id)> make_rejoiner(const node_context& node) {
  return [node, is_running = std::make_shared<std::atomic<bool>>(false)](const std::string& id) {
    if (is_running->exchange(true))
      return;
    spawn_task(node, [id, is_running](actor_of<caf::actor>* self) -> caf::behavior {
      const auto& own = self->own_node();
      self->attach_functor([is_running] { is_running->store(false); });
      self->monitor(own.pool);
      self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
      self->after(rejoin_delay(own.pool_members()), [self, id] { look_for(id, self); });
      return no_messages().unbox();
    });
  };
}

}  // namespace troupe::actors::servers
