// A server's view of who holds each node name and ID in its pool. Thread-safe.
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "messages/network/host_port.hpp"

namespace troupe::actors {

struct node_claim {
  std::string name;
  std::string id;
  std::string address;  // host:port in the pool; empty: unknown
};

class node_directory {
 public:
  void set(const node_claim& member, bool is_alive) {
    const std::lock_guard lock(mutex_);
    const auto former = by_name_.extract(member.name);
    const bool stays = is_alive && former && former.mapped().id == member.id;
    if (former && !stays) {
      const auto names = by_id_.find(former.mapped().id);
      std::erase(names->second, member.name);
      if (names->second.empty())
        by_id_.erase(names);
    }
    if (is_alive)
      by_name_[member.name] = member;
    if (is_alive && !stays)
      by_id_[member.id].push_back(member.name);
  }

  // The address of another live member with this name or ID; empty: there is none.
  // Of two members with one ID the earlier holds it, except that copy_core decides between servers.
  std::string holder(const node_claim& claim) const {
    if (claim.address.empty())
      return {};
    const std::lock_guard lock(mutex_);
    const auto named = by_name_.find(claim.name);
    const bool is_member = named != by_name_.end();
    if (is_member && named->second.address != claim.address)
      return named->second.address;
    const auto names = by_id_.find(claim.id);
    if (names == by_id_.end() || names->second.front() == claim.name ||
        (is_member && configured_.contains(claim.id)))
      return {};
    const auto& address = by_name_.at(names->second.front()).address;
    return address == claim.address ? std::string() : address;
  }

  // The addresses in the Raft configuration, by ID.
  void set_configured(std::unordered_map<std::string, std::string> addresses) {
    const std::lock_guard lock(mutex_);
    configured_ = std::move(addresses);
  }
  bool has_moved(const node_claim& claim) const {
    const std::lock_guard lock(mutex_);
    const auto found = configured_.find(claim.id);
    return found != configured_.end() && !claim.address.empty() &&
           messages::cut_port(found->second).host != messages::cut_port(claim.address).host;
  }

  // The names of servers that have another history. True: they have changed.
  bool set_foreign(const std::set<std::string>& names) {
    const std::lock_guard lock(mutex_);
    return std::exchange(foreign_, names) != names;
  }
  bool is_foreign(const std::string& name) const {
    const std::lock_guard lock(mutex_);
    return foreign_.contains(name);
  }

 private:
  mutable std::mutex mutex_;
  std::unordered_map<std::string, node_claim> by_name_;
  std::unordered_map<std::string, std::vector<std::string>> by_id_;  // names, earliest first
  std::unordered_map<std::string, std::string> configured_;
  std::set<std::string> foreign_;
};

}  // namespace troupe::actors
