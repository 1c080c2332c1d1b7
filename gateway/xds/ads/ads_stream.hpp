// One xDS stream: its call, its protocol state, and what is reported of it.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/authorization/authorize.hpp"
#include "gateway/grpc/call.hpp"
#include "gateway/xds/ads/chain_generations.hpp"
#include "gateway/xds/ads/draining_clusters.hpp"
#include "gateway/xds/ads/stream_core.hpp"
#include "gateway/xds/resources/endpoint_updates.hpp"
#include "messages/mesh/xds_status.pb.h"

namespace troupe::gateway::xds {

// So that they are listed before the first stream.
void register_stream_metrics();

class ads_stream {
 public:
  using time_point = stream_core::time_point;
  static constexpr std::size_t proxyless_services_max = 1024;
  // A warning is logged once it has lasted this long. Many end when a lookup completes.
  static constexpr std::chrono::seconds warning_delay{3};

  ads_stream(grpc::call& call, protocol_variant variant);
  ~ads_stream();
  ads_stream(const ads_stream&) = delete;
  ads_stream& operator=(const ads_stream&) = delete;

  // A failure must end the stream.
  messages::result<void> on_message(std::string_view message);
  const client_node& client() const { return client_; }
  // Empty: the client presents none.
  std::string presented_token() const;
  // The services that a proxyless client resolves.
  std::vector<std::string> wanted_services() const;

  // Takes the proxy's identity from its record. Fails for a kind that is not served.
  messages::result<void> identify_as(const std::string& kind, const std::string& service);
  const std::string& kind() const { return kind_; }
  // Whether `who` may have this stream. Once it succeeds, the call is kept open.
  messages::result<void> admit(const actors::caller* who);
  bool is_admitted() const { return is_admitted_; }

  bool is_resumed() const { return core_.is_resumed(); }
  // What is unknown would stay as the proxy has it from an earlier stream.
  bool keeps_unknown() const { return is_resumed() && !client_.is_proxyless && !was_complete_; }
  void apply(const messages::ProxyConfig& config, resource_pool& pool, time_point now);
  bool takes_endpoints() const { return endpoint_plan_.has_value() || has_gateway_targets_; }
  // False: it needs the whole configuration after all.
  bool apply_endpoints(messages::ProxyUpdate& update, resource_pool& pool);
  // The proxy keeps what it has, except its inbound listeners unless the cause is temporary.
  void on_no_config(const messages::failure& why, resource_pool& pool);
  // Sends what is due. True: something waits for an ACK or for its time, so call it again later.
  bool flush(time_point now, resource_pool& pool);
  void finish(const messages::failure& why);

  bool is_visible_to(const actors::caller& who) const;
  messages::XdsStreamStatus status(const std::string& own_node, time_point now) const;

 private:
  void set_problem(std::string problem, bool is_logged);
  // True: some are not due yet.
  bool log_warnings(time_point now);

  grpc::call& call_;
  stream_core core_;
  std::optional<endpoint_plan> endpoint_plan_;
  bool has_gateway_targets_ = false;  // of a mesh gateway, whose endpoints come one by one
  client_node client_;
  std::string service_;  // empty: not known yet, or a proxyless client
  std::string kind_;
  std::string problem_;
  std::map<std::string, std::optional<time_point>> warnings_;  // with the time to log it
  draining_clusters draining_;
  chain_generations generations_;
  std::int64_t connected_at_;
  std::optional<time_point> outdated_since_;
  bool needs_stamp_ = false;
  bool has_unknown_ = false;
  bool was_complete_ = false;
  bool has_client_ = false;
  bool is_gateway_ = false;
  bool is_admitted_ = false;
};

}  // namespace troupe::gateway::xds
