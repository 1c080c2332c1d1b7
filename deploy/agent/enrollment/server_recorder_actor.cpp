#include "deploy/agent/enrollment/server_recorder_actor.hpp"

#include <map>
#include <system_error>
#include <utility>

#include "actors/runtime/actor_state.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/server_tags.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

namespace {

class server_recorder : public actors::actor_state<caf::actor> {
 public:
  static constexpr const char* name = "server_recorder";
  using actor_state::actor_state;

  caf::behavior start(server_recorder_settings settings) {
    settings_ = std::move(settings);
    self_->set_down_handler([this](caf::down_msg&) { self_->quit(); });
    self_->monitor(settings_.pool);
    self_->send(settings_.pool, messages::SubscribeToMembers{});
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
      if (!tags || tags->datacenter != settings_.datacenter || tags->id == node_.id)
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
    std::filesystem::create_directories(settings_.file.parent_path(), ignored);
    if (auto saved = actors::persist_file(settings_.file, text); !saved)
      actors::log::warn("agent: failed to save the server addresses: {}", saved.error().detail);
    else
      written_ = std::move(text);
  }

  server_recorder_settings settings_;
  std::map<std::string, std::string> addresses_;  // by member name
  std::string written_;
};

}  // namespace

void spawn_server_recorder(const actors::node_context& node, server_recorder_settings settings) {
  actors::spawn_state<server_recorder, caf::detached>(node, std::move(settings));
}

}  // namespace troupe::agent
