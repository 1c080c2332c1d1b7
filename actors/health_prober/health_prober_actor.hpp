// Runs one check: owns its core (when, and what a result means) and its probe (how), and tells the
// local registry what the check has become. Decides nothing itself, keeps nothing on disk, blocks
// nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <caf/fwd.hpp>

#include "actors/acl/requests.hpp"
#include "actors/agent/interface.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/health_prober/check_alias.hpp"
#include "actors/health_prober/check_core.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "actors/health_prober/interface.hpp"
#include "actors/health_prober/probes/probe.hpp"
#include "actors/rpc/followed_answer.hpp"
#include "actors/runtime/io_actor.hpp"

namespace troupe::actors {

struct health_prober_needs {
  check_listener registry;              // or the external checker
  request_cache_actor cache;            // for an alias of another node's service
  probe_environment* probes = nullptr;  // of the io_thread that the prober lives on; outlives it
};

struct health_prober_options {
  std::string check_id;
  check_plan plan;
  check_result initial;  // what the registry shows until the first result
  // For an alias of another node. The next one is tried when those before it do not find the
  // target.
  std::vector<messages::RequestContext> alias_readers = {messages::RequestContext()};
  // See make_exposed_probe().
  std::string exposed_address = {};
  std::optional<messages::CheckDefinition> rerouted = std::nullopt;
  std::optional<std::chrono::nanoseconds> early_run = std::nullopt;  // see check_options
};

class health_prober : public io_actor<health_prober_actor> {
 public:
  health_prober(caf::actor_config& config, const node_context& node, health_prober_options options,
                health_prober_needs needs);

  const char* name() const override { return "health_prober"; }
  behavior_type make_behavior() override;
  void on_exit() override;

 private:
  // The aliased node as one of the readers sees it.
  struct remote_view {
    followed_answer<health_prober, messages::NodeChecksQuery> checks;
    followed_answer<health_prober, messages::NodeServicesQuery> services;
  };

  // -- from the registry ---------------------------------------------------

  void on_ttl_report(const messages::TtlReport& report);
  void on_check_states(const messages::CheckStates& states);
  void judge_local_alias();

  // -- an alias of another node --------------------------------------------

  void follow_alias();
  void judge_alias();

  // -- its own -----------------------------------------------------------------

  void on_tick();
  void report(check_result result);
  void carry_out();
  void arm();

  health_prober_options options_;
  health_prober_needs needs_;
  std::mt19937_64 random_;
  std::unique_ptr<check_core> core_;  // from make_behavior() on
  std::unique_ptr<probe> probe_;      // null for ttl and alias
  alias_target alias_;
  bool asks_for_alias_ = false;  // an alias of another node
  // Until the first result after the agent's start, an outage is not reported as a failure: the
  // registry would sync that when the servers return.
  bool awaits_servers_ = options_.early_run.has_value();
  std::list<remote_view> remote_views_;
  // Set while the target is seen without checks: when that counts. max(): it does.
  std::optional<check_core::time_point> unchecked_from_;
  messages::CheckStates local_states_;
  std::optional<followed_answer<health_prober, messages::AclRightsQuery>> local_rights_;
  timer tick_{*this, [this] { on_tick(); }};
};

// On the context's thread, whose io_context needs.probes was made for. Ends on an exit message;
// after it no more updates are sent, but one sent before may still be in the registry's mailbox.
health_prober_actor spawn_health_prober(const node_context& node, health_prober_options options,
                                        health_prober_needs needs);

}  // namespace troupe::actors
