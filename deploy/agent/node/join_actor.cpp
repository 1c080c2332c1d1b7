#include "deploy/agent/node/join_actor.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

#include "actors/runtime/errors.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/own_request.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/address_program.hpp"
#include "deploy/agent/config/agent_addresses.hpp"

namespace troupe::agent {

namespace {

namespace m = messages;

// Longer than the slowest address takes.
constexpr std::chrono::minutes attempt_timeout{5};

bool is_program(const std::string& address) {
  return address.starts_with(asks_program);
}

// Each program's answer in its place. Waits for them.
m::JoinPool ask_programs(const std::vector<std::string>& addresses, const std::string& pool_name,
                         const address_program& programs) {
  m::JoinPool request;
  for (const auto& address : addresses) {
    if (!is_program(address)) {
      request.add_addresses(address);
      continue;
    }
    const auto command = address.substr(asks_program.size());
    const auto printed = programs.ask(command);
    if (!printed) {
      // Its arguments may hold a secret.
      actors::log::warn("agent: Cannot discover address: cluster={} program={} error={}", pool_name,
                        command.substr(0, command.find(' ')), printed.error().detail);
      continue;
    }
    for (const auto& each : *printed)
      request.add_addresses(each);
  }
  return request;
}

class joining : public caf::event_based_actor {
 public:
  joining(caf::actor_config& config, join_order order)
      : caf::event_based_actor(config), order_(std::move(order)) {
    actors::exceptions_are_fatal(*this);
  }

  caf::behavior make_behavior() override {
    attempt();
    return {
        // From its own timer.
        [this](const m::GossipTick&) { attempt(); },
        // From the programs that were asked.
        [this](const m::JoinPool& found) { join(found); },
    };
  }

  void on_exit() override { programs_->stop(); }

 private:
  void attempt() {
    const auto& addresses = order_.options.addresses;
    actors::log::info("agent: Joining cluster...: cluster={}", order_.pool_name);
    if (std::any_of(addresses.begin(), addresses.end(), is_program))
      return discover();
    m::JoinPool request;
    request.mutable_addresses()->Add(addresses.begin(), addresses.end());
    join(std::move(request));
  }

  void discover() {
    const auto found = std::make_shared<m::JoinPool>();
    auto work = [found, programs = programs_, addresses = order_.options.addresses,
                 pool = order_.pool_name] { *found = ask_programs(addresses, pool, *programs); };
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
    order_.joined();
    quit();
  }

  void retry(const std::string& why) {
    ++attempts_;
    const auto most = order_.options.attempts_max;
    if (most > 0 && attempts_ > most) {
      order_.gave_up(fmt::format("agent: max join {} retry exhausted, exiting", order_.pool_name));
      quit();
      return;
    }
    const auto seconds = std::chrono::duration<double>(order_.options.interval).count();
    actors::log::warn(
        "agent: Join cluster failed, will retry: cluster={} retry_interval={}s error={}",
        order_.pool_name, seconds, why);
    delayed_send(this, order_.options.interval, m::GossipTick{});
  }

  join_order order_;
  std::shared_ptr<address_program> programs_ = std::make_shared<address_program>();
  int attempts_ = 0;
};

}  // namespace

caf::actor spawn_joining(caf::actor_system& system, join_order order) {
  return system.spawn<joining>(std::move(order));
}

}  // namespace troupe::agent
