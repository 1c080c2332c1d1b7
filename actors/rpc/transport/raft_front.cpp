#include "actors/rpc/transport/raft_front.hpp"

#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>

#include "actors/rpc/transport/message_kinds.hpp"
#include "actors/runtime/exceptions.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::link {

namespace {

class raft_front : public caf::event_based_actor {
 public:
  raft_front(caf::actor_config& config, const caf::actor& link)
      : caf::event_based_actor(config), link_(caf::actor_cast<caf::strong_actor_ptr>(link)) {
    exceptions_are_fatal(*this);
  }

  using caf::event_based_actor::enqueue;
  // On the sender's thread: one hop less.
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* host) override {
    const auto& content = message->content();
    const auto* type = content.size() == 1 ? content.type(0).second : nullptr;
    if (type == nullptr || find_kind(*type) == nullptr)
      return caf::event_based_actor::enqueue(std::move(message), host);
    auto wrapped = caf::make_mailbox_element(std::move(message->sender), message->mid,
                                             std::move(message->stages),
                                             for_raft_peer{message->move_content_to_message()});
    link_->get()->enqueue(std::move(wrapped), host);
  }
  caf::behavior make_behavior() override {
    set_default_handler(caf::drop);
    return {[this](const m::LinkStatusQuery& query) {
      return delegate(caf::actor_cast<caf::actor>(link_), query);
    }};
  }
  const char* name() const override { return "raft_front"; }

 private:
  const caf::strong_actor_ptr link_;
};

}  // namespace

caf::actor spawn_raft_front(caf::actor_system& system, const caf::actor& link) {
  return system.spawn<raft_front, caf::hidden>(link);
}

}  // namespace troupe::actors::link
