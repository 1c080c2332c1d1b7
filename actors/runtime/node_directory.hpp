// A server's view of who holds each node name and ID in its pool. Thread-safe.
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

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
    if (const auto former = by_name_.extract(member.name)) {
      const auto held = by_id_.find(former.mapped().id);
      if (held != by_id_.end() && held->second == member.name)
        by_id_.erase(held);
    }
    if (is_alive) {
      by_name_[member.name] = member;
      by_id_[member.id] = member.name;
    }
  }

  // The address of another live member with this name or ID; empty: there is none.
  std::string holder(const node_claim& claim) const {
    const std::lock_guard lock(mutex_);
    auto found = by_name_.find(claim.name);
    if (const auto named = by_id_.find(claim.id); found == by_name_.end() && named != by_id_.end())
      found = by_name_.find(named->second);
    const bool is_held =
        found != by_name_.end() && !claim.address.empty() && found->second.address != claim.address;
    return is_held ? found->second.address : std::string();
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
  std::unordered_map<std::string, std::string> by_id_;
  std::unordered_map<std::string, std::string> configured_;
  std::set<std::string> foreign_;
};

}  // namespace troupe::actors
