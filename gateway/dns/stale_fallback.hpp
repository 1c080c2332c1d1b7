// A client agent's last_results, shared by its I/O threads, and who may see them. They belong to
// one token, its permissions and the only_passing setting, and are dropped when any of these
// changes. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "actors/authorization/authorize.hpp"
#include "actors/rpc/results/cache_budget.hpp"
#include "gateway/dns/last_results.hpp"
#include "gateway/dns/settings.hpp"

namespace troupe::gateway::dns {

class stale_fallback {
 public:
  using time_point = last_results::time_point;

  struct admission {
    std::uint64_t epoch = 0;  // for record(); 0: the result will not be kept
    // How long queries wait for the servers: RFC 8767's client response timer.
    std::chrono::milliseconds timeout{};
  };

  explicit stale_fallback(actors::access_rules access) : access_(std::move(access)) {}

  bool needs_resolution(const std::string& token) const { return access_->needs_resolution(token); }
  // Before a request with this token. `is_out_of_touch`: the agent knows no current server.
  admission begin(std::string_view key, const std::string& token, const dns_settings& settings,
                  bool is_out_of_touch);
  // These four are as in last_results. Null: there is none, or the token may not see it.
  bool record(std::string_view key, std::uint64_t epoch, lookup_result result);
  void record_absence(std::string_view key, std::uint64_t epoch, last_results::miss absent);
  void record_failure(std::string_view key, const messages::failure& why, time_point now);
  std::shared_ptr<const findings> find(std::string_view key, const dns_settings& settings,
                                       time_point now);
  // Once a second. It also keeps the token in use, so that the agent goes on following it.
  void review(const dns_settings& settings, std::uint64_t cluster_id);

 private:
  bool authorize(const std::string& token, const dns_settings& settings);
  void reset();
  void apply_budget();

  const actors::access_rules access_;
  std::mutex mutex_;
  last_results results_;
  actors::cache_account account_{actors::cache_kind::stale_dns};
  std::uint64_t epoch_ = 1;
  messages::RequestContext caller_;
  std::string rights_;
  bool only_passing_ = false;
  std::uint64_t cluster_id_ = 0;
  bool is_failing_ = false;  // the last lookup of any name
};

}  // namespace troupe::gateway::dns
