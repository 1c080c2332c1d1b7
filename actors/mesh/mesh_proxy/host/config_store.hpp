// The last configuration of each hosted sidecar, for a start without servers. A worker thread
// writes the files, which hold private keys.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "actors/mesh/mesh_proxy/host/host_directory.hpp"
#include "actors/runtime/side_threads.hpp"
#include "messages/mesh/local_proxy.pb.h"
#include "messages/mesh/sidecar_host.pb.h"

namespace troupe::actors::mesh_proxy {

// A stored configuration is used only while this is the same.
std::string registration_digest(const messages::LocalProxy& proxy, const std::string& token);

class config_store {
 public:
  using config_ptr = std::shared_ptr<messages::ProxyConfig>;

  // Reads the files. `post` runs a function on the caller's thread, from any thread.
  config_store(host_directory directory, std::function<void(std::function<void()>)> post);
  ~config_store();  // finishes what is pending
  config_store(const config_store&) = delete;
  config_store& operator=(const config_store&) = delete;

  // What the last run stored for this registration, unless it has expired; or null.
  config_ptr take(const std::string& id, const std::string& registration);
  void remove_untaken();

  // Calls `may_apply` once no file could undo a restriction of `config`, or after three ticks: a
  // stalled disk must not hold back a deny.
  void save(const config_ptr& config, const std::string& registration,
            std::function<void()> may_apply);
  // The saved configuration has changed in place.
  void touch(const std::string& id);
  void remove(const std::string& id);
  void tick();

 private:
  struct entry {
    std::string policy;  // a digest
    std::string registration;
    config_ptr config;
  };
  // Removes files, or writes one.
  struct disk_job {
    std::set<std::string> removed = {};
    std::string written = {};
    std::string content = {};
    messages::result<void> outcome = {};
  };

  void load(const std::filesystem::path& file);
  std::filesystem::path file_of(const std::string& id) const;
  void run_next();
  std::optional<disk_job> take_job();
  messages::result<void> perform(const disk_job& job) const;
  messages::result<void> remove_files(const std::set<std::string>& ids) const;
  void finish();
  void release_waiters(std::int64_t until);

  host_directory directory_;
  std::map<std::string, entry> entries_;
  std::set<std::string> untaken_;
  std::set<std::string> removals_;
  std::map<std::string, std::int64_t> writes_;                  // with the tick when each is due
  std::multimap<std::int64_t, std::function<void()>> waiters_;  // for the removals, by deadline
  std::int64_t ticks_ = 0;
  std::int64_t retry_at_ = 0;
  std::optional<disk_job> job_;  // in progress
  bool has_failed_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  side_threads worker_;
};

}  // namespace troupe::actors::mesh_proxy
