// Follows the central configuration of this node's proxies and gateways: one blocking query each,
// with its retries. A pure object; it sends nothing and merges nothing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "messages/config_entry/service_config_query.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

class central_config_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  using callers = std::vector<messages::RequestContext>;

  struct output {
    std::vector<messages::ServiceConfigQuery> queries;  // each ends with on_response or on_failure
    std::vector<std::uint64_t> cancelled;               // tickets
  };
  struct failed_proxy {
    std::string id;
    bool is_first = false;  // since the last response
  };

  explicit central_config_core(std::mt19937_64& random) : random_(&random) {}

  // -- inputs --------------------------------------------------------------

  // `asking`: tried in this order while denied. The same query and callers again change nothing.
  void follow(const std::string& id, messages::ServiceConfigQuery query, callers asking);
  void forget(const std::string& id);
  // Both return the proxy that the ticket belongs to; nothing for a query that no longer counts.
  std::optional<std::string> on_response(std::uint64_t ticket, std::uint64_t index);
  std::optional<failed_proxy> on_failure(std::uint64_t ticket, messages::errc why, time_point now);
  // Ends the backoff: the cause of a failure may be gone.
  void retry(const std::string& id);
  void retry_all();

  // -- output --------------------------------------------------------------

  // `reaches_catalog`: the registry's other requests get through.
  [[nodiscard]] output take_output(time_point now, bool reaches_catalog);
  time_point next_deadline() const;

  // Its first query has neither been answered nor failed.
  bool is_pending(const std::string& id) const;
  bool has_pending() const;
  // The record is not sent to the catalog yet, lest it replace a merged one. Unlike is_pending()
  // this lasts while the servers are unreachable.
  bool blocks_sync(const std::string& id) const;

 private:
  struct watch {
    messages::ServiceConfigQuery query;
    callers asking;
    std::size_t caller = 0;
    std::uint64_t index = 0;
    std::uint64_t ticket = 0;  // 0: no query is under way
    time_point due = time_point::max();
    int failures = 0;  // in a row
    bool is_pending = true;
    bool blocks_sync = true;
    bool sent_in_touch = false;
  };

  void schedule(const std::string& id, watch& what, time_point due);
  std::optional<std::string> take_ticket(std::uint64_t ticket);

  std::mt19937_64* random_;
  std::map<std::string, watch> watches_;
  std::map<std::uint64_t, std::string> tickets_;
  std::set<std::pair<time_point, std::string>> due_;
  std::vector<std::uint64_t> cancelled_;
  std::uint64_t last_ticket_ = 0;
  // The router takes seconds to find that all servers are too old, so new proxies do not wait
  // again.
  bool servers_lack_query_ = false;
};

}  // namespace troupe::actors
