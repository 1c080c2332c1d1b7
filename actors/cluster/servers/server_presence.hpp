// Whether an agent has lost its servers, by the events of one gossip pool. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "messages/cluster/server_tags.hpp"
#include "messages/gossip/gossip.pb.h"

namespace troupe::actors::servers {

class server_presence {
 public:
  // `own_name`: this agent's name in the pool.
  explicit server_presence(std::string own_name) : own_name_(std::move(own_name)) {}

  void on_event(const messages::MemberEvent& event) {
    using messages::MemberEvent;
    for (const auto& member : event.members()) {
      if (event.kind() == MemberEvent::JOINED)
        ++members_;
      else if (event.kind() == MemberEvent::FAILED || event.kind() == MemberEvent::LEFT)
        members_ -= std::min<std::size_t>(members_, 1);
      const auto tags = messages::read_server_tags(member);
      if (member.name() == own_name_)
        own_datacenter_ = tags ? std::optional(tags->datacenter) : std::nullopt;
      else if (!tags || event.kind() == MemberEvent::LEFT || event.kind() == MemberEvent::REAPED)
        others_.erase(member.name());
      else
        others_[member.name()] = {tags->datacenter, event.kind() != MemberEvent::FAILED};
    }
  }

  // A server may be the only one, so it misses only those that have failed.
  bool lacks_servers() const {
    std::map<std::string, bool> has_live_server;  // by datacenter
    for (const auto& [name, other] : others_)
      has_live_server[other.datacenter] |= other.is_alive;
    return (!is_server() && others_.empty()) ||
           std::ranges::any_of(has_live_server, [](const auto& each) { return !each.second; });
  }

  bool is_server() const { return own_datacenter_.has_value(); }
  bool knows_other_datacenter() const {
    return std::ranges::any_of(others_, [this](const auto& each) {
      return each.second.is_alive && each.second.datacenter != own_datacenter_;
    });
  }

  // An estimate.
  std::size_t live_members() const { return members_; }

 private:
  struct other_server {
    std::string datacenter;
    bool is_alive = false;
  };

  std::string own_name_;
  std::optional<std::string> own_datacenter_;   // of a server
  std::map<std::string, other_server> others_;  // by name
  std::size_t members_ = 0;
};

}  // namespace troupe::actors::servers
