// The leader's part: which agent runs which check, and what the catalog must show. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "actors/external_check/external_definition.hpp"
#include "messages/external_check/external_check.pb.h"
#include "messages/network/allowed_networks.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::actors::external {

namespace m = troupe::messages;
using time_point = std::chrono::steady_clock::time_point;

struct checker_rights {
  std::string digest;  // differs when may_run does; empty: unknown
  std::function<bool(const m::HealthCheck&)> may_run;
};

struct node_checks {
  std::vector<m::HealthCheck> rows;
  bool is_marked =
      true;  // as external. If not, those of the external type turn critical and lose it.
};

// The rest of a batch of pending_writes() that has failed.
m::Txn without_failed(const m::Txn& writes,
                      const google::protobuf::RepeatedPtrField<m::TxnError>& errors);

class coordinator_core {
 public:
  explicit coordinator_core(time_point now);

  // All checks of a node that expect a runner. Its name is folded.
  void set_node(const std::string& node, node_checks found, time_point now);

  m::CheckerOrders on_report(const m::CheckerReport& report, checker_rights rights, time_point now);
  // Returns the checkers that have timed out.
  std::vector<std::string> tick(time_point now);

  // One batch. It fails if a row has changed since set_node().
  m::Txn pending_writes(time_point now) const;
  m::ExternalChecksStatus status() const;
  // By node: runnable checks that nobody runs, because their node is not marked as external.
  const std::map<std::string, int>& unmarked_checks() const { return unmarked_checks_; }
  bool is_assigning() const { return is_assigning_; }

 private:
  struct checker {
    std::uint64_t seed = 0;
    std::uint64_t sequence = 0;
    time_point heard;
    m::allowed_networks networks;
    checker_rights rights;
    int assigned = 0;
  };
  struct check {
    m::HealthCheck row;
    m::result<external_plan> plan;
    time_point unchecked_since;  // while it has no result
    bool is_marked = true;
    checker* owner = nullptr;
    const char* obstacle = "";                     // why it has no owner
    std::optional<m::ExternalResult> result = {};  // from its owner
    std::optional<time_point> critical_since = {};
    std::set<std::uint64_t> unable = {};      // the seeds of checkers that could not run it
    std::string failure = {};                 // the last one's cause, until it has a result
    time_point retry_at = time_point::max();  // then they try again, if no other runs it
  };

  void take_result(const m::ExternalResult& result, check& one, time_point now);
  void assign_all(time_point now);
  void assign(std::uint64_t key, check& one, time_point now);
  m::CheckerOrders orders_for(const checker& sender, const m::CheckerReport& report,
                              time_point now);
  static std::optional<m::ExternalResult> unchecked_result(const check& one, time_point now);
  static bool is_to_be_reaped(const check& one, time_point now);

  time_point assigns_from_;
  bool is_assigning_ = false;
  bool is_full_ = false;  // a check found no checker with room
  std::map<std::string, checker> checkers_;
  std::unordered_map<std::uint64_t, check> checks_;
  std::map<std::string, std::map<std::string, std::uint64_t>> keys_;  // by node and check ID
  std::map<std::string, int> unmarked_checks_;
};

}  // namespace troupe::actors::external
