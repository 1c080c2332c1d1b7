#include "actors/replication/authority_follower_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/replication/replicator.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/log.hpp"
#include "actors/runtime/own_request.hpp"
#include "messages/certificates/intermediate.hpp"
#include "messages/certificates/leaf.hpp"

namespace troupe::actors::replication {

namespace {

constexpr std::chrono::seconds pause_between{1};
constexpr std::int64_t ns_a_second = 1'000'000'000;

class authority_follower_state
    : public replicator<authority_follower_state, authority_follower_actor> {
 public:
  static constexpr const char* name = "authority_follower";

  explicit authority_follower_state(pointer self) : replicator(self) {}

  authority_follower_actor::behavior_type start(authority_follower_needs needs) {
    needs_ = std::move(needs);
    return work(needs_.raft_peer, needs_.state_machine);
  }

 private:
  friend replicator;

  const router_actor& router() const { return needs_.router; }

  void forget() { seen_ = 0; }

  template <class Request>
  Request to_primary() const {
    Request request;
    request.mutable_context()->set_datacenter(needs_.primary);
    request.mutable_context()->set_token(needs_.token());
    return request;
  }

  // Waits there for another root; what is here is looked at each time that wait is over.
  void next() {
    auto query = to_primary<m::CaRootsQuery>();
    query.mutable_options()->set_min_index(seen_);
    ask(std::move(query), [this](const m::CaRoots& there) {
      if (there.active_root_id().empty())
        return fail("it has no authority yet");
      ask(as_this_node<m::CaRootsQuery>(), [this, id = there.active_root_id(),
                                            index = there.meta().index()](const m::CaRoots& here) {
        if (here.active_root_id().empty())
          return fail("there is no authority here yet");
        is_under(here, id) ? done(index) : ask_for_certificate();
      });
    });
  }

  bool is_under(const m::CaRoots& here, const std::string& id) const {
    return std::ranges::any_of(here.roots(), [&](const m::CaRoot& root) {
      return root.active() && root.id() == id &&
             m::certificates::is_good_for_long(root, needs_.unix_now_ns() / ns_a_second);
    });
  }

  void ask_for_certificate() {
    auto own = m::certificates::make_leaf_request();
    if (!own)
      return fail(own.error().detail);
    auto request = to_primary<m::CaSignAuthority>();
    request.set_request(std::move(own->request));
    ask(std::move(request), [this, key = std::move(own->key)](m::CaSignedAuthority& made) {
      if (made.refused_with() != 0)
        return fail(made.why());
      auto taken = m::certificates::take_authority(std::move(*made.mutable_root()), key);
      if (!taken)
        return fail(taken.error().detail);
      auto configure = as_this_node<m::CaConfigure>();
      *configure.mutable_brought() = *std::move(taken);
      ask(std::move(configure), [this](const m::CaConfigured&) {
        log::info("certificates: the authority is under the root of {}", needs_.primary);
        wait_for(pause_between);
      });
    });
  }

  void done(std::uint64_t index) {
    seen_ = index;
    if (succeed())
      log::info("certificates: {} is heard again", needs_.primary);
    wait_for(pause_between);
  }

  void fail(const std::string& why) {
    seen_ = 0;
    if (failures() >= 3 && is_new_cause(why))
      log::warn(
          "certificates: the authority does not come under the root of {} for now: {}; the "
          "agent's token \"replication\" has to be one with operator = \"write\" there",
          needs_.primary, why);
    wait_for(pause_after_failure());
  }

  authority_follower_needs needs_;
  std::uint64_t seen_ = 0;  // the primary's index, for the next wait
};

}  // namespace

authority_follower_actor spawn_authority_follower(caf::actor_system& system,
                                                  authority_follower_needs needs) {
  return system.spawn([needs = std::move(needs)](authority_follower_state::pointer self) mutable {
    exceptions_are_fatal(*self);
    return self->state.start(std::move(needs));
  });
}

}  // namespace troupe::actors::replication
