// The last result of each lookup, from which a client agent answers while no server does (RFC
// 8767). Pure: the time is passed in. stale_fallback shares one among the I/O threads.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "actors/rpc/freshness.hpp"
#include "gateway/dns/findings.hpp"
#include "messages/limits/dns.hpp"

namespace troupe::gateway::dns {

struct lookup_result {
  std::shared_ptr<const findings> rows;
  std::chrono::steady_clock::time_point as_of;  // the request's time, less the server's lag
  actors::state_position position{};
  // The service or node, with the datacenter or peer that the rows are from. Several names can show
  // one subject: with a tag, with a datacenter, or through a prepared query. Empty: none.
  std::string subject{};
  bool is_whole = false;     // all of the subject's instances that the agent's token may see
  bool is_failover = false;  // not from the place that was asked, which has none
  bool failover_failed = false;
  std::optional<std::uint64_t> tag = {};  // the tag_hash() that selected the rows
  std::string label{};                    // the name's first, in lower case; empty: none
  bool may_lack_rows = false;             // so no rows do not mean that the name is absent
};

class last_results {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  struct miss {
    std::string label;
    std::string subject;  // if all of it was absent
    time_point as_of;
  };

  explicit last_results(std::size_t entries_max = messages::limits::dns_stale_entries_max,
                        std::size_t bytes_max = SIZE_MAX)
      : entries_max_(entries_max), bytes_max_(bytes_max) {}

  // False: it is from a lagging server, and a later state is known.
  bool record(std::string_view key, lookup_result result);
  // A failure that means NXDOMAIN, such as an unknown datacenter.
  void record_absence(std::string_view key, miss absent);
  // A failure other than an outage, such as a denial, removes the result.
  void record_failure(std::string_view key, const messages::failure& why, time_point now);
  // A copy with its stale_age, without the instances that later lookups found removed. Unset if
  // none is left: a name may have been registered since. `max_stale` 0 means any age.
  //
  // It is empty only for a name that was absent, while another with its first label has a result.
  // A resolver's search list makes such names, and musl ends the search at a SERVFAIL.
  std::optional<findings> find(std::string_view key, std::chrono::milliseconds max_stale,
                               time_point now);
  // Whether its last lookup failed.
  bool is_failing(std::string_view key) const;
  void clear();
  // Drops what no longer fits.
  void set_bytes_max(std::size_t bytes);

  std::size_t size() const { return entries_.size(); }
  std::size_t bytes() const { return bytes_; }

 private:
  using id_set = std::vector<std::uint64_t>;  // sorted
  struct entry {
    std::string key;
    std::string label;
    lookup_result result;
    id_set ids;
    id_set removed;                    // a subset of them
    std::set<std::uint64_t> untagged;  // those that have lost a tag by which they were selected
    std::size_t bytes = 0;
    std::size_t instance_bytes = 0;  // a part of them
    bool is_failing = false;
    std::optional<time_point> no_path_since;
  };

  entry* use(std::string_view key);
  std::optional<findings> find_miss(std::string_view key, std::chrono::milliseconds max_stale,
                                    time_point now) const;
  void replace(entry& kept, lookup_result result);
  void correct_others(const std::string& subject, const lookup_result& by, const id_set& before,
                      const id_set& present, std::span<const instance_ptr> changed = {});
  void erase(const entry& kept);

  std::size_t entries_max_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::list<entry> entries_;  // the most recently used first
  std::unordered_map<std::string_view, std::list<entry>::iterator> by_key_;
  std::unordered_map<std::string, std::vector<entry*>> by_subject_;
  std::unordered_map<std::string, std::vector<entry*>> by_label_;
  // By the key's hash. When the first is full, it replaces the second.
  std::array<std::unordered_map<std::size_t, miss>, 2> misses_;
};

}  // namespace troupe::gateway::dns
