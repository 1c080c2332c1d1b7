#include "actors/replication/entry_replicator_actor.hpp"

#include <deque>
#include <memory>
#include <utility>

#include "actors/replication/entry_copy.hpp"
#include "actors/replication/replicator.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/log.hpp"
#include "actors/runtime/own_request.hpp"

namespace troupe::actors::replication {

namespace {

class entry_replicator_state : public replicator<entry_replicator_state, entry_replicator_actor> {
 public:
  static constexpr const char* name = "entry_replicator";

  explicit entry_replicator_state(pointer self) : replicator(self) {}

  entry_replicator_actor::behavior_type start(entry_replicator_needs needs) {
    needs_ = std::move(needs);
    return work(needs_.raft_peer, needs_.state_machine);
  }

 private:
  friend replicator;

  const router_actor& router() const { return needs_.router; }

  void forget() { seen_ = 0; }

  // Waits there for a change. There are few of them: both ends are compared whole.
  void next() {
    m::ConfigEntriesQuery query;
    query.mutable_context()->set_datacenter(needs_.primary);
    query.mutable_context()->set_token(needs_.token());
    query.mutable_options()->set_min_index(seen_);
    ask(std::move(query), [this](m::ConfigEntries& found) {
      if (found.meta().filtered())
        return fail("the token may not read all of them");
      const auto there = std::make_shared<const m::ConfigEntries>(std::move(found));
      ask(as_this_node<m::ConfigEntriesQuery>(), [this, there](const m::ConfigEntries& here) {
        auto writes = copy_entries(*there, here);
        write({std::make_move_iterator(writes.begin()), std::make_move_iterator(writes.end())},
              there->meta().index());
      });
    });
  }

  void write(std::deque<m::Command> left, std::uint64_t index) {
    if (left.empty())
      return on_copied(index);
    auto proposal = as_this_node<m::Propose>();
    *proposal.mutable_command() = std::move(left.front());
    left.pop_front();
    ask(std::move(proposal), [this, left, index](const m::CommandResult& outcome) {
      if (outcome.error().empty())
        write(left, index);
      else
        fail(outcome.error());
    });
  }

  void on_copied(std::uint64_t index) {
    seen_ = index;
    if (succeed())
      log::info("config entries: they are copied from {} again", needs_.primary);
    wait_for(follow_pause);
  }

  void fail(const std::string& why) {
    seen_ = 0;
    if (failures() >= 3 && is_new_cause(why))
      log::warn(
          "config entries: they are not copied from {} for now: {}; the agent's token "
          "\"replication\" has to be one that may read services and mesh there",
          needs_.primary, why);
    wait_for(pause_after_failure());
  }

  entry_replicator_needs needs_;
  std::uint64_t seen_ = 0;  // the primary's index, for the next wait
};

}  // namespace

entry_replicator_actor spawn_entry_replicator(caf::actor_system& system,
                                              entry_replicator_needs needs) {
  return system.spawn([needs = std::move(needs)](entry_replicator_state::pointer self) mutable {
    exceptions_are_fatal(*self);
    return self->state.start(std::move(needs));
  });
}

}  // namespace troupe::actors::replication
