// The actor behind kv_shard, catalog and state_reader: from a request to the query_loop and back.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include <caf/actor_system.hpp>

#include "actors/blocking_query/query_loop.hpp"
#include "actors/blocking_query/read_metrics.hpp"
#include "actors/blocking_query/reader_needs.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/relay_actor.hpp"
#include "messages/filter/expression.hpp"

namespace troupe::actors::reads {

class reader_actor : public relay_actor<state_reader_actor>, private query_loop::duties {
 public:
  // Takes the requests whose rule names `role`.
  reader_actor(caf::actor_config& config, const node_context& node, reader_needs needs,
               answerer role);

  const char* name() const override;
  behavior_type make_behavior() override;
  void on_exit() override;

  // By its query<Request>. Defined in reader_answer.hpp.
  template <class Request>
  void answer(const Request& request);

 private:
  static m::result<m::filter::expression> compile_filter(const m::ReadOptions& options,
                                                         const google::protobuf::Descriptor* root);
  void fail(const m::failure& why);
  void defer(std::unique_ptr<pending_query> waiting, watch_interest interest, read_route route,
             bool is_large, std::chrono::milliseconds at_gate_max);
  void follow_permissions();

  time_point now() const override;
  void ask_read_index(bool always_confirm) override;
  void continue_later() override;
  void run_beside(std::function<void()> work, std::function<void()> then) override;

  reader_needs needs_;
  answerer role_;
  read_metrics metrics_;
  query_loop loop_;
  std::shared_ptr<void> acl_changes_;
};

template <answerer role>
reader_handle<role> spawn_reader(const node_context& node, reader_needs needs) {
  return node.own(caf::actor_cast<reader_handle<role>>(
      node.system->spawn<reader_actor>(node, std::move(needs), role)));
}

state_reader_actor spawn_state_reader(const node_context& node, reader_settings settings);

}  // namespace troupe::actors::reads
