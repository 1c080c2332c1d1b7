#include "actors/blocking_query/reader_actor.hpp"

#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/rpc/request_type.hpp"
#include "actors/runtime/isolated_request.hpp"

namespace troupe::actors::reads {

reader_actor::reader_actor(caf::actor_config& config, const node_context& node, reader_needs needs,
                           answerer role)
    : relay_actor(config, node),
      needs_(std::move(needs)),
      role_(role),
      metrics_(*node.metrics),
      loop_(*this, *this,
            {node.state, node.leads, node.random_seed(),
             role == answerer::kv_shard ? node.watchers : nullptr, node.access.get()}) {
  needs_.access = node.access;
  needs_.home = node.thread;
}

reader_actor::behavior_type reader_actor::make_behavior() {
  send(node_.state_machine, m::SubscribeToChanges());
  follow_permissions();
  // From the router.
  on_unmatched([this](envelope message) {
    const auto* type = find_request_type(message.type());
    if (type == nullptr || type->is.by != role_)
      return false;
    const auto read = [&] {
      type->read(*static_cast<const request_type::message*>(message.value()), *this);
    };
    if (!isolate_request(*this, fault_area::read, type->name(), read))
      loop_.end_read();
    return true;
  });
  return {
      [](const any_request<answerer::state_reader>&) {},
      [this](const m::CancelQuery& cancel) { loop_.cancel({cancel.ticket()}); },
      // From the state machine.
      [this](const m::ChangeSet& change) {
        if (needs_.recent)
          needs_.recent->add(change);
        loop_.changed(change);
      },
  };
}

const char* reader_actor::name() const {
  if (role_ == answerer::state_reader)
    return "state_reader";
  return role_ == answerer::catalog ? "catalog" : "kv_shard";
}

void reader_actor::on_exit() {
  acl_changes_ = {};
  loop_.close();
}

void reader_actor::follow_permissions() {
  if (!needs_.access)
    return;
  acl_changes_ = needs_.access->subscribe(
      [this, &home = this->home(), weak = caf::weak_actor_ptr(this->ctrl())] {
        home.post([this, weak] {
          if (const auto alive = weak.lock())
            loop_.permissions_changed();
        });
      });
}

m::result<m::filter::expression> reader_actor::compile_filter(
    const m::ReadOptions& options, const google::protobuf::Descriptor* root) {
  if (root == nullptr)
    return m::filter::expression();
  return m::filter::expression::compile(options.filter(), *root);
}

void reader_actor::fail(const m::failure& why) {
  make_response_promise().deliver(to_caf(why));
}

void reader_actor::defer(std::unique_ptr<pending_query> waiting, watch_interest interest,
                         read_route route, bool is_large, std::chrono::milliseconds at_gate_max) {
  waiting->gate_until = now() + at_gate_max;  // also the deadline of its filter
  if (is_large)
    return loop_.answer_beside(std::move(waiting), interest);
  if (route == read_route::serve)
    return loop_.wait_for_change(std::move(waiting), std::move(interest));
  loop_.wait_at_gate(std::move(waiting), route);
}

time_point reader_actor::now() const {
  return actor_services::now();
}

void reader_actor::ask_read_index(bool always_confirm) {
  m::ReadIndexQuery round;
  round.set_always_confirm(always_confirm);
  // The raft_peer answers within the hold; a limit here would cost the clock an entry a round.
  request(node_.raft_peer, caf::infinite, std::move(round))
      .then(
          [this, since = now()](const m::ReadIndexReply&) {
            metrics_.confirmations.add(now() - since);
            loop_.read_index_answered();
          },
          [this](const caf::error& why) { loop_.read_index_refused(from_caf(why)); });
}

void reader_actor::continue_later() {
  home().post([self = caf::strong_actor_ptr(ctrl()), this] { loop_.run_ready(); });
}

void reader_actor::run_beside(std::function<void()> work, std::function<void()> then) {
  home().run_beside(std::move(work),
                    [self = caf::strong_actor_ptr(ctrl()), then = std::move(then)] { then(); });
}

state_reader_actor spawn_state_reader(const node_context& node, reader_settings settings) {
  return spawn_reader<answerer::state_reader>(node, {std::move(settings)});
}

}  // namespace troupe::actors::reads
