// Follows the central configuration of this node's proxies and gateways: one blocking query each,
// with its retries. A pure object; it sends nothing and merges nothing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "actors/rpc/follower_table.hpp"
#include "messages/config_entry/service_config_query.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

class central_config_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  using callers = std::vector<messages::RequestContext>;

  struct request {
    std::string id;
    messages::ServiceConfigQuery query;
  };
  struct output {
    std::vector<request> requests;         // each ends with on_response or on_failure
    std::vector<std::uint64_t> cancelled;  // tickets
  };
  enum class failed : std::uint8_t { not_yet, first, again };  // since the last response

  // -- inputs --------------------------------------------------------------

  // `asking`: tried in this order while denied. The same query and callers again change nothing.
  void follow(const std::string& id, messages::ServiceConfigQuery query, callers asking);
  void forget(const std::string& id);
  // False: that request no longer counts.
  bool on_response(const std::string& id, std::uint64_t ticket, state_position position);
  failed on_failure(const std::string& id, std::uint64_t ticket, const messages::failure& why,
                    time_point now);
  // Ends the backoff: the cause of a failure may be gone.
  void retry(const std::string& id);
  void retry_all();

  // -- output --------------------------------------------------------------

  // `reaches_catalog`: the registry's other requests get through.
  [[nodiscard]] output take_output(time_point now, bool reaches_catalog);
  time_point next_deadline() const { return watches_.next_deadline(); }

  // Its first query has neither been answered nor failed.
  bool is_pending(const std::string& id) const;
  bool has_pending() const;
  // The record is not sent to the catalog yet, lest it replace a merged one. Unlike is_pending()
  // this lasts while the servers are unreachable.
  bool blocks_sync(const std::string& id) const;
  // It has had no response, or was denied since.
  bool is_unknown(const std::string& id) const;

 private:
  struct watch : follower<> {
    watch()
        : follower({.retry = {std::chrono::milliseconds{500}, std::chrono::seconds{16}},
                    .task = "Reading the central configuration"}) {}

    messages::ServiceConfigQuery query;
    callers asking;
    std::size_t caller = 0;
    messages::failure first_denial;  // of the registration's own token, which is the one to repair
    bool is_pending = true;
    bool blocks_sync = true;
    bool sent_in_touch = false;
    bool is_unknown = true;
  };

  follower_table<std::string, watch> watches_;
  std::vector<std::uint64_t> cancelled_;
  // The router takes seconds to find that all servers are too old, so new proxies do not wait
  // again.
  bool servers_lack_query_ = false;
};

}  // namespace troupe::actors
