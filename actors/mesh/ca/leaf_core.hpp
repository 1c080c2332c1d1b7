// Which services' certificates this node has, when each is to be made, and who is told. Pure: time
// is what it is told, and what is to be done is taken out of it.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/telemetry/failure_streak.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::leaves {

using time_point = std::chrono::steady_clock::time_point;
using nanoseconds = std::chrono::nanoseconds;

struct question {
  std::uint64_t id = 0;  // of the asker
  std::string service;
  std::string token;            // that allowed it, and will do so for what is asked of the servers
  std::uint64_t min_index = 0;  // waits while the certificate's index is this one; 0: does not wait
  std::uint64_t ticket = 0;     // 0: cannot be cancelled
  time_point deadline = time_point::max();
  std::vector<std::string> names = {};  // DNS, of an ingress gateway
};

struct answer {
  std::uint64_t id = 0;
  messages::result<messages::LeafCertificate> leaf;
};

// Identifies a certificate. Tokens never share one, so a private key goes only to the token that
// the servers signed it for.
struct order {
  std::string service;
  std::string token;
  std::vector<std::string> names = {};

  auto operator<=>(const order&) const = default;
};

messages::result<void> check_service_name(std::string_view service);

class leaf_core {
 public:
  static constexpr std::size_t services_max = 10'000;

  explicit leaf_core(std::uint64_t random_seed);

  void ask(question asked, time_point now);
  // The asker's id, if they waited.
  std::optional<std::uint64_t> cancel(std::uint64_t ticket);

  // What became of an order. `valid`: from now on; a certificate's own times begin in the past.
  void on_signed(const order& which, messages::LeafCertificate leaf, std::string root_id,
                 nanoseconds valid, time_point now);
  void on_refused(const order& which, const messages::failure& why, time_point now);
  void on_roots(const messages::CaRoots& all);
  // Drops each certificate that `check` refuses, and fails the requests that wait for it.
  void reauthorize(const std::function<messages::result<void>(const order&)>& check);

  // Renews what is not valid at this time of day. It is served meanwhile, and the attempts back
  // off, because the wrong clock may be this agent's. Returns how many it renews.
  std::size_t check_dates(std::int64_t unix_ns, time_point now);
  void on_time(time_point now);
  time_point next_deadline() const;

  // As many as may be in flight; the others wait, renewals last. Each needs an on_signed() or an
  // on_refused().
  std::vector<order> take_orders();
  std::vector<answer> take_answers();
  bool is_empty() const { return kept_.empty(); }

 private:
  struct kept {
    messages::LeafCertificate leaf;  // its modify_index is 0 as long as there is none
    std::string root_id;
    time_point renewed_at = time_point::max();
    time_point ends = time_point::min();
    time_point asked_at;
    nanoseconds pause{0};       // after the last failure
    nanoseconds date_pause{0};  // after the last renewal by check_dates()
    failure_streak failures;
    time_point date_check_at = time_point::min();
    bool is_ordered = false;
    bool is_asked_for = false;  // since it was made
  };

  messages::result<void> make_room(const order& which);
  static std::size_t bytes_of(const order& which);
  void order_now(const order& which, kept& one, bool is_urgent);
  void answer_all(const order& which, const messages::result<messages::LeafCertificate>& outcome);
  bool somebody_waits(const order& which) const;

  std::map<order, kept> kept_;
  std::map<std::uint64_t, question> waiting_;  // by id
  std::set<std::string> former_roots_;         // ids
  std::deque<order> urgent_;                   // there is no valid certificate
  std::deque<order> renewals_;
  std::set<order> in_flight_;
  std::vector<answer> answers_;
  std::minstd_rand random_;
};

}  // namespace troupe::actors::leaves
