// Which endpoint of an upstream, or of a gateway's route, gets a connection, and which is tried
// next. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "actors/mesh_proxy/socket_address.hpp"
#include "messages/mesh/endpoint_changes.hpp"

namespace troupe::actors::mesh_proxy {

struct endpoint_choice {
  std::string target;
  socket_address address;
  std::string sni;
  std::vector<std::string> spiffe_ids;
  std::optional<std::string> peer_trust_domain;  // unset: it is in this cluster
  std::chrono::nanoseconds connect_timeout{0};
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
  static constexpr std::chrono::seconds ejection_time{5};

  explicit balancer(std::uint64_t seed) : random_(static_cast<std::uint32_t>(seed)) {}

  // Endpoints that stay keep their turn and their ejection.
  void update(const messages::ProxyUpstream& upstream);
  void update(const google::protobuf::Map<std::string, messages::ProxyTarget>& targets);
  void update(const messages::EndpointChange& change, const messages::endpoint_list& removed);

  // Chooses a split by weight.
  dial_plan plan() { return plan(splits_); }
  dial_plan plan(const split_list& splits);
  // Smooth weighted round robin within the first target that has an endpoint left. Ejected
  // endpoints come after those of all targets. Unset: nothing is left to try.
  std::optional<endpoint_choice> next(dial_plan& plan, time_point now);

  void eject(const endpoint_choice& failed, time_point now);
  void restore(const endpoint_choice& reached);

 private:
  using endpoint_key = std::pair<std::string, std::uint16_t>;
  struct endpoint {
    std::int64_t weight = 0;
    std::int64_t credit = 0;
    time_point ejected_until = time_point::min();
  };
  struct target {
    std::string sni;
    std::vector<std::string> spiffe_ids;
    std::optional<std::string> peer_trust_domain;
    std::chrono::nanoseconds connect_timeout{0};
    std::map<endpoint_key, endpoint> endpoints;  // the healthy ones
  };

  // `sign` is 1 to add them, and -1 to remove them.
  static void add_weights(const messages::endpoint_list& given, std::int64_t sign, target& to);
  std::optional<endpoint_choice> pick(const std::string& id, const dial_plan& plan, time_point now);
  void set_ejection(const endpoint_choice& choice, time_point until);

  std::minstd_rand random_;
  split_list splits_;
  std::map<std::string, target> targets_;
};

}  // namespace troupe::actors::mesh_proxy
