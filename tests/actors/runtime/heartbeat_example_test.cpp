// The example in actors/README.md. tests/tidy/check_tree.py keeps the two alike.
#include <gtest/gtest.h>

#include "actors/authorization/own_request.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/command.pb.h"
#include "tests/support/played_actor.hpp"
#include "tests/support/played_raft_peer.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors::heartbeat {
namespace {

using namespace std::chrono_literals;

struct heartbeat_settings {
  std::string key;
  std::chrono::seconds interval{30};
};

class heartbeat_state : public actor_state<background_actor> {
 public:
  static constexpr const char* name = "heartbeat";
  using actor_state::actor_state;

  background_actor::behavior_type start(heartbeat_settings settings) {
    settings_ = std::move(settings);
    self_->on_leadership([this] { failures_.on_success(); });
    self_->every_while_leading(settings_.interval, [this] { write(); });
    return no_messages();
  }

 private:
  void write() {
    auto proposal = as_this_node<m::Propose>();
    auto& entry = *proposal.mutable_command()->mutable_kv()->mutable_entry();
    entry.set_key(settings_.key);
    entry.set_value(node_.name);
    self_->request(node_.raft_peer, node_.timeout_after_hold(3s), std::move(proposal))
        .then([this](const m::CommandResult&) { failures_.on_success(); },
              self_->in_term([this](const caf::error& why) {
                failures_.on_failure("Writing the heartbeat", from_caf(why), settings_.interval);
              }));
  }

  heartbeat_settings settings_;
  failure_streak failures_{*node_.conditions};
};

background_actor start(const node_context& node, heartbeat_settings settings) {
  return node.own(spawn_state<heartbeat_state>(node, std::move(settings)));
}

TEST(heartbeat_example, writes_while_its_server_leads_and_reports_failures) {
  condition_table conditions;
  tests::virtual_system world;
  std::vector<std::string> written;
  const auto raft = world.system.spawn([&written] {
    return tests::played<raft_peer_actor>(
        [&written](const m::Propose& request) -> caf::result<m::CommandResult> {
          written.push_back(request.command().kv().entry().value());
          return to_caf({m::errc::failed, "refused"});
        });
  });
  const auto actor = start({.system = &world.system,
                            .name = "n1",
                            .conditions = &conditions,
                            .raft_peer = tests::as_raft_peer(raft)},
                           {"heartbeat"});
  const auto pass_two_intervals = [&world] {
    world.run();
    world.advance(30s);
    world.advance(30s);
  };
  pass_two_intervals();
  EXPECT_TRUE(written.empty());
  tests::send_leadership(actor, true);
  pass_two_intervals();
  EXPECT_EQ(written, std::vector<std::string>(2, "n1"));
  EXPECT_EQ(conditions.current().size(), 1U);
  tests::send_leadership(actor, false, 2);
  pass_two_intervals();
  EXPECT_EQ(written.size(), 2U);
  EXPECT_TRUE(conditions.current().empty());
  caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  world.run();
}

}  // namespace
}  // namespace troupe::actors::heartbeat
