// The records of proxies that only the catalog knows, by one blocking query a node. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/rpc/follower_table.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::gateway::xds {

using stream_id = std::uint64_t;
using record_ptr = std::shared_ptr<const messages::NodeService>;

class catalog_records {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  void subscribe(const std::string& node, const std::string& proxy_id, stream_id stream);
  void unsubscribe(const std::string& node, stream_id stream);
  // Whether the node's services have been read.
  bool knows(const std::string& node) const;
  // With the central configuration merged in. The same object as long as it is unchanged.
  record_ptr find(const std::string& node, const std::string& proxy_id) const;

  // Returns the streams whose record has appeared, changed or gone.
  std::vector<stream_id> on_response(const std::string& node, std::uint64_t ticket,
                                     messages::NodeServices response);
  void on_failure(const std::string& node, std::uint64_t ticket, messages::failure why,
                  time_point now);

  std::vector<messages::NodeServicesQuery> take_queries(time_point now);
  std::vector<std::uint64_t> take_cancelled() { return std::exchange(cancelled_, {}); }

 private:
  using records = std::map<std::string, record_ptr>;
  struct watched_node : actors::follower<records> {
    // The owner's tick paces the retries.
    watched_node()
        : follower({.retry = {std::chrono::milliseconds{250}, std::chrono::milliseconds{500}}}) {}

    std::map<stream_id, std::string> proxy_ids;
  };

  actors::follower_table<std::string, watched_node> nodes_;
  std::vector<std::uint64_t> cancelled_;
};

}  // namespace troupe::gateway::xds
