// Reports a datacenter's peer names to the primary's registry (storage/peering/name_claims.hpp),
// and stores in each peering whether it has a namesake. Only new names need the primary to respond.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "actors/peering/context.hpp"
#include "actors/peering/link_core.hpp"

namespace troupe::actors::peering {

// The name stays reserved while this exists, so it is kept until the peering is stored.
using name_reservation = std::shared_ptr<const std::string>;

class name_reporter {
 public:
  using reserve_handler = std::function<void(const m::result<name_reservation>&)>;

  explicit name_reporter(peering_context& context) : context_(context) {}

  // Fails if the name is new here, and is another datacenter's or the primary cannot be reached.
  void reserve(const std::string& name, reserve_handler then);
  // The peerings may have changed.
  void report_soon();
  // On the leader, several times a second.
  void advance();
  bool is_idle() const { return is_idle_; }

 private:
  struct waiter {
    name_reservation name;
    reserve_handler then;
  };

  void begin();
  m::PeerNameReport read_report(const storage::read_transaction& txn);
  void ask(const m::PeerNameReport& report);
  void finish(const m::PeerNameReport& report, const m::result<m::PeerNamesakes>& found);
  void store(const m::PeerNamesakes& found);

  peering_context& context_;
  std::list<std::weak_ptr<const std::string>> reserved_;
  std::list<waiter> waiting_;  // for the next report
  std::list<waiter> asking_;   // for the one in flight
  bool is_reporting_ = false;  // one at a time: each replaces the last
  bool is_idle_ = true;
  link_time due_ = {};
};

}  // namespace troupe::actors::peering
