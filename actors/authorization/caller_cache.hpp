// Compiled callers on a server. An ACL write only marks the entries as stale: one whose sources
// turn out to be unchanged keeps its object, so that no policy is parsed again. Thread-safe and
// bounded.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <unordered_map>
#include <utility>

#include "actors/authorization/authorize.hpp"
#include "messages/limits/acl.hpp"

namespace troupe::actors {

class caller_cache {
 public:
  // An entry that nobody uses during this many ACL writes may be dropped.
  static constexpr std::uint64_t idle_generations = 1024;

  // Null: absent or stale.
  caller_ptr find(const std::string& key) const {
    const std::shared_lock lock(mutex_);
    const auto found = entries_.find(key);
    return found != entries_.end() && found->second.generation == generation_ ? found->second.who
                                                                              : nullptr;
  }

  // Take it before reading the sources of a caller.
  std::uint64_t generation() const { return generation_; }
  void invalidate() { ++generation_; }

  // A stale entry that is still valid because its sources have this version; else null. It spares
  // reading and hashing the sources.
  caller_ptr revalidate(const std::string& key, std::uint64_t read_in, const std::string& version) {
    const std::unique_lock lock(mutex_);
    const auto found = entries_.find(key);
    if (version.empty() || found == entries_.end() || found->second.version != version)
      return nullptr;
    found->second.generation = read_in;
    return found->second.who;
  }

  // `fingerprint` covers everything that `compile` uses.
  template <class Compile>
  caller_ptr refresh(const std::string& key, std::uint64_t read_in, std::string fingerprint,
                     Compile compile, std::string version = {}) {
    std::unique_lock lock(mutex_);
    if (const auto found = entries_.find(key);
        found != entries_.end() && found->second.fingerprint == fingerprint) {
      found->second.generation = read_in;
      found->second.version = std::move(version);
      return found->second.who;
    }
    lock.unlock();
    caller_ptr who = compile();
    lock.lock();
    drop_idle();
    if (entries_.size() >= messages::limits::acl_cached_callers_max)
      entries_.clear();
    entries_[key] = {who, std::move(fingerprint), std::move(version), read_in};
    return who;
  }

 private:
  struct entry {
    caller_ptr who;
    std::string fingerprint;
    std::string version;  // empty: unknown
    std::uint64_t generation = 0;
  };

  // Nothing else removes the entry of a deleted or expired token.
  void drop_idle() {
    if (generation_ < swept_in_ + idle_generations)
      return;
    std::erase_if(entries_,
                  [this](const auto& each) { return each.second.generation <= swept_in_; });
    swept_in_ = generation_;
  }

  mutable std::shared_mutex mutex_;
  std::unordered_map<std::string, entry> entries_;
  std::atomic<std::uint64_t> generation_{0};
  std::uint64_t swept_in_ = 0;
};

}  // namespace troupe::actors
