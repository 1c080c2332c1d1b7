#include "actors/peering/sync/raft_client.hpp"

#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_actor.hpp"
#include "messages/command.pb.h"

namespace troupe::actors::peering {

using change_subscriber = caf::typed_actor<caf::reacts_to<m::ChangeSet>>;

class raft_client::actor final : public io_actor<change_subscriber> {
 public:
  actor(caf::actor_config& config, const node_context& node, change_handler on_change)
      : io_actor(config, node), on_change_(std::move(on_change)) {}

  const char* name() const override { return "peering_sync"; }
  behavior_type make_behavior() override {
    return {
        // From the state machine.
        [this](const m::ChangeSet& change) {
          if (is_open_)
            on_change_(change);
        },
    };
  }

  void on_exit() override { close(); }

  void close() { is_open_ = false; }

  // The raft_peer answers every proposal, at the latest when it steps down.
  void propose(m::Propose proposal, commit_handler on_commit) {
    if (!is_open_)
      return;
    const auto finish = [this, on_commit = std::move(on_commit)](const m::result<void>& outcome) {
      if (is_open_)
        on_commit(outcome);
    };
    // Not through a router: imports keep their order, and are taken only while this server leads.
    request(node_.raft_peer, caf::infinite, std::move(proposal))
        .then(
            [finish](const m::CommandResult& applied) {
              if (applied.error().empty())
                finish({});
              else
                finish(m::failure{m::errc::failed, applied.error()});
            },
            [finish](const caf::error& why) { finish(from_caf(why)); });
  }

 private:
  change_handler on_change_;
  bool is_open_ = true;
};

raft_client::raft_client(const node_context& node, change_handler on_change)
    : followers_(node.catalog_followers),
      // Hidden: the system must not wait for it if its thread stops before it has exited.
      handle_(caf::actor_cast<caf::actor>(
          node.system->spawn<actor, caf::hidden>(node, std::move(on_change)))),
      actor_(static_cast<actor*>(caf::actor_cast<caf::abstract_actor*>(handle_))) {
  followers_->add_reader();
  // It is in the state machine's mailbox before any entry that is proposed from here on.
  actor_->send(node.state_machine, m::SubscribeToChanges());
}

raft_client::~raft_client() {
  followers_->remove_reader();
  actor_->close();
  caf::anon_send_exit(handle_, caf::exit_reason::user_shutdown);
}

void raft_client::propose_import(const std::string& peering_id, m::ImportChanges changes,
                                 commit_handler on_commit) {
  auto proposal = as_this_node<m::Propose>();
  auto& write = *proposal.mutable_command()->mutable_peering();
  write.set_verb(m::PeeringWrite::IMPORT);
  write.mutable_peering()->set_id(peering_id);
  *write.mutable_changes() = std::move(changes);
  actor_->propose(std::move(proposal), std::move(on_commit));
}

}  // namespace troupe::actors::peering
