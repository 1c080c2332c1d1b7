#include "actors/replication/kv_replicator_actor.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "actors/replication/replicator.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/log.hpp"
#include "actors/runtime/metrics.hpp"
#include "actors/runtime/own_request.hpp"

namespace troupe::actors::replication {

namespace {

// Enough to hide the way to another datacenter.
constexpr std::size_t writes_under_way_max = 32;
// Deletions are remembered for about a quarter of an hour; whoever was away for longer compares
// all.
constexpr std::chrono::minutes follow_max{10};

class kv_replicator_state : public replicator<kv_replicator_state, kv_replicator_actor> {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr const char* name = "kv_replicator";

  explicit kv_replicator_state(pointer self) : replicator(self) {}

  kv_replicator_actor::behavior_type start(kv_replicator_needs needs) {
    needs_ = std::move(needs);
    lag_ = &process_metrics().gauge({.path = "kv.replication.lag",
                                     .labels = {{"from", needs_.way.from},
                                                {"to", needs_.way.to},
                                                {"prefix", needs_.way.prefix}}},
                                    "Seconds since the copied keys were all there.");
    return work(needs_.raft_peer, needs_.state_machine);
  }

 private:
  friend replicator;

  const router_actor& router() const { return needs_.router; }

  void forget() {
    lag_->set(0);
    writes_.clear();
    under_way_ = 0;
    whole_since_ = now();
    must_compare_ = true;
  }

  void next() {
    if (must_compare_ || now() - whole_since_ > follow_max)
      compare();
    else
      follow();
  }

  // -- asking -----------------------------------------------------------------------

  template <class Request>
  Request request_to(const std::string& datacenter) const {
    auto request = as_this_node<Request>();
    request.mutable_context()->set_datacenter(datacenter);
    request.mutable_context()->set_agent_token(needs_.token());
    return request;
  }

  m::KvList list_of(const std::string& datacenter) const {
    auto list = request_to<m::KvList>(datacenter);
    list.set_prefix(needs_.way.prefix);
    return list;
  }

  // -- a comparison of both ends ------------------------------------------------------

  void compare() {
    ask(list_of(needs_.way.from), [this](m::KvEntries& there) {
      const auto kept = std::make_shared<m::KvEntries>(std::move(there));
      ask(list_of(needs_.way.to), [this, kept](m::KvEntries& here) {
        seen_ = kept->meta().index();
        restored_ = kept->meta().restored();
        must_compare_ = false;
        auto writes = copy_all(needs_.way, kept->entries(), here.entries());
        writes_.assign(std::make_move_iterator(writes.begin()),
                       std::make_move_iterator(writes.end()));
        write_on();
      });
    });
  }

  // -- following -----------------------------------------------------------------------

  void follow() {
    auto query = request_to<m::KvChangesQuery>(needs_.way.from);
    query.set_prefix(needs_.way.prefix);
    query.set_after(seen_);
    query.mutable_options()->set_min_index(seen_);
    ask(std::move(query), [this](m::KvChanges& changes) {
      // Another state may have older rows.
      must_compare_ = changes.meta().index() < seen_ || changes.meta().restored() != restored_;
      seen_ = changes.meta().index();
      looked_up_ = 0;
      to_look_up_ = static_cast<std::size_t>(changes.entries_size() + changes.deleted_size());
      if (to_look_up_ == 0)
        return write_on();
      for (auto& there : *changes.mutable_entries())
        look_up(there.key(), std::make_shared<m::KvEntry>(std::move(there)));
      for (const auto& key : changes.deleted())
        look_up(key, nullptr);
    });
  }

  // What it is like at the receiving end.
  void look_up(const std::string& key, const std::shared_ptr<const m::KvEntry>& there) {
    auto get = request_to<m::KvGet>(needs_.way.to);
    get.set_key(key);
    ask(std::move(get), [this, key, there](const m::KvEntries& found) {
      const auto* here = found.entries().empty() ? nullptr : &found.entries(0);
      must_compare_ = must_compare_ || (!there && is_tree(key, here));
      if (auto write = copy_key(needs_.way, there.get(), here))
        writes_.push_back(std::move(*write));
      if (++looked_up_ == to_look_up_)
        write_on();
    });
  }

  // -- writing ---------------------------------------------------------------------------

  void write_on() {
    while (!writes_.empty() && under_way_ < writes_under_way_max) {
      ++under_way_;
      auto proposal = request_to<m::Propose>(needs_.way.to);
      *proposal.mutable_command()->mutable_kv() = std::move(writes_.front());
      writes_.pop_front();
      ask(std::move(proposal), [this](const m::CommandResult& done) {
        --under_way_;
        // Somebody else wrote it: another look decides.
        must_compare_ = must_compare_ || !done.done();
        write_on();
      });
    }
    if (under_way_ > 0)
      return;
    succeed();
    whole_since_ = now();
    lag_->set(0);
    wait_for(follow_pause);
  }

  // -- failures ----------------------------------------------------------------------------

  void fail(const std::string& why) {
    forget_what_was_asked();  // one failure is enough
    under_way_ = 0;
    writes_.clear();
    must_compare_ = true;
    lag_->set(std::chrono::duration<double>(now() - whole_since_).count());
    if (is_new_cause(why))
      log::warn("replicate: keys under \"{}\" are not copied from {} to {} for now: {}",
                needs_.way.prefix, needs_.way.from, needs_.way.to, why);
    wait_for(pause_after_failure());
  }

  time_point now() const { return self_->clock().now(); }

  kv_replicator_needs needs_;
  gauge_metric* lag_ = nullptr;
  bool must_compare_ = false;
  std::uint64_t seen_ = 0;      // the source's index up to which all is here
  std::uint64_t restored_ = 0;  // as that state says of itself
  std::size_t looked_up_ = 0;
  std::size_t to_look_up_ = 0;
  std::deque<m::KvWrite> writes_;
  std::size_t under_way_ = 0;
  time_point whole_since_{};  // when all was here
};

}  // namespace

kv_replicator_actor spawn_kv_replicator(caf::actor_system& system, kv_replicator_needs needs) {
  return system.spawn([needs = std::move(needs)](kv_replicator_state::pointer self) mutable {
    exceptions_are_fatal(*self);
    return self->state.start(std::move(needs));
  });
}

}  // namespace troupe::actors::replication
