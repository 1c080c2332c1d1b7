#include "deploy/agent/enrollment/server_recorder_actor.hpp"

#include <map>
#include <system_error>
#include <utility>

#include <caf/event_based_actor.hpp>

#include "actors/runtime/exceptions.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/server_tags.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

namespace {

class server_recorder : public caf::event_based_actor {
 public:
  server_recorder(caf::actor_config& config, server_recorder_needs needs)
      : caf::event_based_actor(config), needs_(std::move(needs)) {
    actors::exceptions_are_fatal(*this);
  }

  caf::behavior make_behavior() override {
    set_down_handler([this](caf::down_msg&) { quit(); });
    monitor(needs_.pool);
    // The pool holds its subscribers. Holding it in turn would keep this actor's thread, and so
    // the agent, from ending.
    send(std::exchange(needs_.pool, nullptr), messages::SubscribeToMembers{});
    return {
        // From the gossip_member.
        [this](const messages::MemberEvent& event) { on_members(event); },
    };
  }

 private:
  // A failed or reaped server stays: it may be this agent that is cut off.
  void on_members(const messages::MemberEvent& event) {
    for (const auto& member : event.members()) {
      const auto tags = messages::read_server_tags(member);
      if (!tags || tags->datacenter != needs_.datacenter || tags->id == needs_.own_id)
        continue;
      if (event.kind() == messages::MemberEvent::LEFT)
        addresses_.erase(member.name());
      else if (event.kind() != messages::MemberEvent::REAPED)
        addresses_[member.name()] =
            messages::host_port(member.addr(), std::to_string(member.port()));
    }
    std::string text;
    for (const auto& [name, address] : addresses_)
      text += address + "\n";
    if (!text.empty() && text != written_)
      write(std::move(text));
  }

  void write(std::string text) {
    std::error_code ignored;
    std::filesystem::create_directories(needs_.file.parent_path(), ignored);
    if (auto saved = actors::persist_file(needs_.file, text); !saved)
      actors::log::warn("agent: failed to save the server addresses: {}", saved.error().detail);
    else
      written_ = std::move(text);
  }

  server_recorder_needs needs_;
  std::map<std::string, std::string> addresses_;  // by member name
  std::string written_;
};

}  // namespace

void spawn_server_recorder(caf::actor_system& system, server_recorder_needs needs) {
  system.spawn<server_recorder, caf::detached>(std::move(needs));
}

}  // namespace troupe::agent
