// Which endpoint of an upstream, or of a gateway's route, gets a connection, and which is tried
// next. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "actors/mesh/mesh_proxy/ejection_policy.hpp"
#include "actors/mesh/mesh_proxy/identity_core.hpp"
#include "actors/mesh/mesh_proxy/socket_address.hpp"
#include "messages/mesh/endpoint_changes.hpp"

namespace troupe::actors::mesh_proxy {

struct endpoint_choice {
  std::string target;
  socket_address address;
  std::string sni;
  std::vector<std::string> spiffe_ids;
  std::optional<std::string> peer_trust_domain;  // unset: it is in this cluster
  std::string peer_name;
  std::chrono::nanoseconds connect_timeout{0};
  bool is_gateway = false;
  // Set if this attempt probes an ejected endpoint. While it exists, no other one does.
  std::shared_ptr<void> probe = {};
};

// Of one connection. It stays valid when the configuration changes.
struct dial_plan {
  std::vector<std::string> targets;                           // the first, then its failovers
  std::vector<std::pair<std::string, socket_address>> tried;  // with their targets
};

class balancer {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  using split_list = google::protobuf::RepeatedPtrField<messages::ProxySplit>;

  static constexpr std::size_t attempts_per_target = 5;
  // Each failed probe doubles an ejection, up to this multiple of the base time.
  static constexpr int backoff_ceiling = 16;

  explicit balancer(std::uint64_t seed) : random_(static_cast<std::uint32_t>(seed)) {}

  // Endpoints that stay keep their turn and their ejection.
  void update(const messages::ProxyUpstream& upstream);
  void update(const google::protobuf::Map<std::string, messages::ProxyTarget>& targets);
  void update(const messages::EndpointChange& change, const messages::endpoint_list& removed);

  // Chooses a split by weight.
  dial_plan plan() { return plan(splits_); }
  dial_plan plan(const split_list& splits);
  // Smooth weighted round robin within the first target that has an endpoint left, with its standby
  // endpoints last. Ejected endpoints come after those of all targets, and last those that timed
  // out. Unset: nothing is left to try.
  std::optional<endpoint_choice> next(dial_plan& plan, time_point now);
  // Whether next() has an endpoint that is not ejected for a timeout.
  bool has_alternative(const dial_plan& plan) const;
  // Without a trust domain. Null: there is no such target.
  std::shared_ptr<const service_identity> service_of(const std::string& id) const;

  void note_failure(const endpoint_choice& failed, time_point now, bool has_timed_out,
                    const ejection_policy& policy = {});
  void restore(const endpoint_choice& reached);

 private:
  using endpoint_key = std::pair<std::string, std::uint16_t>;
  enum class standing : std::uint8_t { available, ejected, silent };
  struct endpoint_health {
    std::int64_t failures = 0;  // consecutive
    int backoff = 0;            // zero: not ejected
    bool has_timed_out = false;
    time_point probe_due;
    std::weak_ptr<void> probe;

    standing at(time_point now) const;
  };
  struct endpoint {
    std::int64_t weight = 0;
    std::int64_t credit = 0;
    bool is_standby = false;
    endpoint_health health;
  };
  struct target {
    std::shared_ptr<const service_identity> service;
    std::string sni;
    std::vector<std::string> spiffe_ids;
    std::optional<std::string> peer_trust_domain;
    std::string peer_name;
    std::chrono::nanoseconds connect_timeout{0};
    bool is_gateway = false;
    std::map<endpoint_key, endpoint> endpoints;  // the healthy ones
  };

  // `sign` is 1 to add them, and -1 to remove them.
  static void add_weights(const messages::endpoint_list& given, std::int64_t sign, target& to);
  static std::vector<endpoint_key> tried_in(const std::string& id, const dial_plan& plan);
  std::optional<endpoint_choice> pick(const std::string& id, const dial_plan& plan, time_point now,
                                      standing wanted, bool standby);
  endpoint_health* health_of(const endpoint_choice& choice);
  bool may_eject(const target& from, const ejection_policy& policy);

  std::minstd_rand random_;
  split_list splits_;
  std::map<std::string, target> targets_;
};

}  // namespace troupe::actors::mesh_proxy
