// A leader's ACL work: it creates the built-in and configured objects, then removes expired tokens.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/acl/acl_review.hpp"
#include "actors/acl/first_access.hpp"
#include "actors/acl/requests.hpp"
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::actors {

// `Leader` is the state of the leader_duties actor, which schedules the steps and sends requests.
template <class Leader>
class acl_duty {
 public:
  explicit acl_duty(Leader* leader) : leader_(leader) {}

  void on_new_term() { last_restore_.reset(); }

  // After an election or a restore.
  void restart() {
    first_access_done_ = 0;
    restore_checked_ = leader_->settings_.initial_management.empty();
    node_trust_checked_ = false;
  }

  void step() {
    if (!restore_checked_)
      return check_for_restore();
    if (!node_trust_checked_)
      return check_node_trust();
    const auto first = first_access(leader_->settings_.initial_management);
    if (first_access_done_ < first.size())
      return propose_access(first[first_access_done_]);
    leader_->template ask<m::AclTokens>(
        leader_->node_.router, m::AclTokensQuery{},
        [this](const m::AclTokens& all) {
          const auto now_ns = leader_->unix_now_s() * 1'000'000'000;
          const bool any_over =
              std::any_of(all.tokens().begin(), all.tokens().end(), [&](const auto& token) {
                return token.expiration_time() != 0 && token.expiration_time() <= now_ns;
              });
          if (!any_over)
            return done(leader_->settings_.expiry_interval);
          m::Command command;
          command.mutable_acl()->set_expire_before_ns(now_ns);
          propose_access(std::move(command));
        },
        [this](const caf::error& why) { failed("failed to list ACL tokens", why); });
  }

 private:
  void done(std::chrono::nanoseconds pause = {}) {
    leader_->done(leader_->access_, leader_->now() + pause);
  }
  void failed(const char* what, const caf::error& why) {
    leader_->failed(leader_->access_, what, why);
  }

  // Only a restore brings the configured token back. If every election did, it could not be
  // revoked. A restore of an earlier term counts until the first ACL write, which may be a
  // deletion.
  void check_for_restore() {
    leader_->template ask<m::AclTokens>(
        leader_->node_.router, m::AclTokensQuery{},
        [this](const m::AclTokens& all) {
          const auto restored = all.meta().restored();
          const bool is_of_this_term = last_restore_.value_or(restored) != restored;
          std::vector<m::Command> commands;
          if (is_of_this_term || (restored != 0 && all.meta().index() == restored))
            commands =
                access_after_restore(leader_->settings_.initial_management, leader_->node_.new_id(),
                                     leader_->unix_now_s() * 1'000'000'000);
          restore_access(std::move(commands), restored);
        },
        [this](const caf::error& why) { failed("failed to list ACL tokens", why); });
  }

  void restore_access(std::vector<m::Command> commands, std::uint64_t restored) {
    if (commands.empty()) {
      last_restore_ = restored;
      restore_checked_ = true;
      return done();
    }
    m::Propose proposal;
    *proposal.mutable_command() = std::move(commands.front());
    commands.erase(commands.begin());
    leader_->template ask<m::CommandResult>(
        leader_->node_.raft_peer, std::move(proposal),
        [this, commands, restored](const m::CommandResult& outcome) {
          if (outcome.error().empty())
            log::warn("acl: added the token of acl.tokens.initial_management after a restore");
          restore_access(commands, restored);
        },
        [this](const caf::error& why) { failed("failed to initialize ACLs", why); });
  }

  // A new datacenter is marked as such before its anonymous token exists: see
  // storage/acl/node_trust.
  void check_node_trust() {
    const auto checked = [this] {
      node_trust_checked_ = true;
      review_stored_acls();
      done();
    };
    const auto retry = [this, checked](const caf::error& why) {
      if (from_caf(why).code == m::errc::unknown_request)
        return checked();  // beside a server of 0.10.0 it is an upgraded datacenter
      failed("failed to set up ACLs", why);
    };
    leader_->template ask<m::AclNodeTrust>(
        leader_->node_.router, m::AclNodeTrustQuery{},
        [this, checked, retry](const m::AclNodeTrust& trust) {
          warn_of(acl_warnings(trust));
          if (trust.has_settings())
            return checked();
          m::Command command;
          command.mutable_node_trust()->set_initialize(true);
          leader_->propose(
              std::move(command), [checked](const m::CommandResult&) { checked(); }, retry);
        },
        retry);
  }

  void review_stored_acls() {
    const auto skipped = [](const caf::error& why) {
      log::warn("acl: failed to check stored definitions: {}", text_of(why));
    };
    leader_->template ask<m::AclPolicies>(
        leader_->node_.router, m::AclPoliciesQuery{},
        [](const m::AclPolicies& all) { warn_of(acl_warnings(all)); }, skipped);
    leader_->template ask<m::AclAuthMethods>(
        leader_->node_.router, m::AclAuthMethodsQuery{},
        [this, skipped](const m::AclAuthMethods& methods) {
          leader_->template ask<m::AclBindingRules>(
              leader_->node_.router, m::AclBindingRulesQuery{},
              [methods](const m::AclBindingRules& rules) { warn_of(acl_warnings(methods, rules)); },
              skipped);
        },
        skipped);
  }

  static void warn_of(const std::vector<std::string>& warnings) {
    for (const auto& warning : warnings)
      log::warn("acl: {}", warning);
  }

  // A refusal says that it was done before.
  void propose_access(m::Command command) {
    m::Propose proposal;
    *proposal.mutable_command() = std::move(command);
    leader_->template ask<m::CommandResult>(
        leader_->node_.router, std::move(proposal),
        [this](const m::CommandResult&) {
          ++first_access_done_;
          done();
        },
        [this](const caf::error& why) { failed("failed to initialize ACLs", why); });
  }

  Leader* leader_;
  std::size_t first_access_done_ = 0;
  bool restore_checked_ = false;
  std::optional<std::uint64_t> last_restore_;  // its index, as last read in this term
  bool node_trust_checked_ = false;
};

}  // namespace troupe::actors
