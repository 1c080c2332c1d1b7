// Findings that are young enough to answer from again. Their age counts from when they were asked
// for, so that what the catalog learns afterwards is told at the latest dns_rows_age_max later.
// Those of a service stay longer, to be used again once a server says that nothing has
// changed. Pure: the time comes in.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "actors/rpc/results/cache_budget.hpp"
#include "gateway/dns/findings.hpp"

namespace troupe::gateway::dns {

class kept_findings {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::size_t bytes_per_instance = 512;  // an estimate

  explicit kept_findings(actors::cache_budget& budget = actors::process_cache_budget)
      : account_(actors::cache_kind::responses, budget) {}

  // Null: none, or too old.
  std::shared_ptr<const findings> find(std::string_view key, time_point now) const;
  // Of any age; null: none, or not worth comparing.
  std::shared_ptr<const findings> to_compare(std::string_view key) const;
  void keep(const std::string& key, std::shared_ptr<const findings> found, time_point asked_at);
  void forget(const std::string& key);
  void clear() {
    entries_.clear();
    account_.set(0);
  }
  // Drops what is too old.
  void sweep(time_point now);
  std::size_t size() const { return entries_.size(); }

 private:
  struct entry {
    std::shared_ptr<const findings> found;
    time_point asked_at;
  };
  struct hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const {
      return std::hash<std::string_view>()(text);
    }
  };

  void drop_old(time_point now, std::size_t spared_size_min);

  std::unordered_map<std::string, entry, hash, std::equal_to<>> entries_;
  actors::cache_account account_;
};

}  // namespace troupe::gateway::dns
