#include "actors/rpc/transport/raft_front.hpp"

#include "actors/rpc/transport/message_kinds.hpp"
#include "actors/runtime/relay_actor.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::link {

namespace {

class raft_front : public wrapping_actor {
 public:
  using wrapping_actor::wrapping_actor;

  caf::behavior make_behavior() override {
    set_default_handler(caf::drop);
    return {[this](const m::LinkStatusQuery& query) { return delegate(target(), query); }};
  }
  const char* name() const override { return "raft_front"; }

 private:
  caf::message wrap(envelope message) const override {
    if (message.type() == nullptr || find_kind(*message.type()) == nullptr)
      return {};
    return caf::make_message(for_raft_peer{message.take_content()});
  }
};

}  // namespace

caf::actor spawn_raft_front(const node_context& node, const caf::actor& link) {
  return node.system->spawn<raft_front, caf::hidden>(node, link);
}

}  // namespace troupe::actors::link
