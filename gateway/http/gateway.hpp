// The gateway of one io_thread: turns requests of its connections into messages, and answers into
// responses. It owns who is waiting for what, and until when. It never touches storage or sockets.
//
//   connection -> begin() -> handle() -> serve<Endpoint> -> request(target) -> take() -> respond()
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>

#include "actors/agent/interface.hpp"
#include "actors/cluster/interface.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/mesh/ca/interface.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/rpc/results/service_list.hpp"
#include "actors/rpc/results/shared_answers.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/relay_actor.hpp"
#include "gateway/http/endpoint.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/gateway_needs.hpp"
#include "gateway/http/gateway_options.hpp"
#include "gateway/http/request_times.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/shared_response.hpp"

namespace troupe::actors::admission {
class admission_queue;
}

namespace troupe::gateway {

class gateway : public actors::relay_actor<actors::gateway_actor>, public http_gateway {
 public:
  // `lane` tells the io_threads of a process apart, at most 255 of them.
  gateway(caf::actor_config& config, const actors::node_context& node, gateway_options options,
          gateway_needs needs, std::uint8_t lane);

  const char* name() const override { return "gateway"; }
  behavior_type make_behavior() override;
  // Responses to send_request(), which may be of any type.
  bool intercept(actors::envelope message) override;

  // -- for connections of the same io_thread -----------------------------------

  beginning begin(exchange& what) override;
  api_response too_large(const exchange& what, std::size_t bytes) const override;
  void handle(exchange& what) override;
  void abandon(exchange& what) override;
  void finish(api_response& response, const api_request& request) const override;

  // -- for serve.hpp ---------------------------------------------------------------

  const gateway_options& options() const { return options_; }
  const gateway_needs& needs() const { return needs_; }
  const caf::actor& actor_for(target whom) const;

  // A client agent takes it from its servers.
  bool default_allow() const;
  bool knows(const messages::RequestContext& asked) const;
  // Calls `then` once this agent knows what whoever asks may do, so nearly always at once on a
  // server.
  void when_known(const messages::RequestContext& asked, const std::function<void()>& then);
  // The same for an exchange that no actor is asked for; it fails with what may not be.
  void when_allowed(exchange& what, actors::resource of, const std::string& name,
                    actors::access wanted, std::function<void(exchange&)> then);

  // Notes that the exchange waits, and gives it its ticket.
  std::uint64_t wait(exchange& what, std::chrono::nanoseconds limit);
  // Moves the request. `how` outlives the response.
  void send_request(target whom, google::protobuf::Message& message, std::uint64_t ticket,
                    const renderer& how);
  // Whose answer this is; none if the client is gone or was answered already.
  exchange* take(std::uint64_t ticket);
  // For what the agent asks of its own API.
  std::shared_ptr<http_gateway> entry();
  // Takes the reply where rendering it would hold up the thread.
  void on_answer(std::uint64_t ticket, google::protobuf::Message& reply, bool is_large,
                 const renderer& how);
  // Lets whoever answers know that others may ask the same.
  void ask_with_others(const exchange& what, target whom, messages::RequestContext& asked,
                       const renderer& how);
  // Replies that have no more than their meta: from a reader of this thread, and from anybody else.
  void on_shared_answer(std::uint64_t ticket, const messages::QueryMeta& meta);
  void on_encoded_answer(std::uint64_t ticket, const google::protobuf::Message& reply,
                         messages::QueryMeta& meta, const renderer& how,
                         const caf::message& content);
  void on_failure(std::uint64_t ticket, const messages::failure& why, const renderer& how);
  void respond(exchange& what, api_response response);
  void respond_with(exchange& what, api_response head, std::unique_ptr<body_stream> body);
  // Runs `work` on a worker, and then `done` if the client still waits. After an exception in
  // either, the client gets a 500.
  void run_on_worker(std::uint64_t ticket, std::function<void()> work,
                     std::function<void(exchange&)> done);
  // Where everything of this gateway happens.
  actors::io_thread& thread() const { return home(); }

 private:
  struct waiter {
    exchange* what = nullptr;  // none: the place is free
    std::uint32_t generation = 0;
    bool is_sent = false;  // intercept() will see its response
    std::uint64_t due_tick = 0;
    shared_response_ptr known;   // whose digest was told
    std::uint64_t streamed = 0;  // the shared response that a stream compares the next one with
  };
  using question_ptr = actors::shared_answers::question_ptr;
  struct decoding;
  struct sent_request {
    std::uint64_t ticket;
    const renderer* how;
  };

  // Null: nobody has asked it lately, and it is not to be added.
  question_ptr question_of(const api_request& request, const renderer& how, bool add) const;
  // After an exception the exchange gets a 500, unless it has ended and may be gone.
  template <class Step>
  void isolate(exchange& what, Step step) {
    serving_.push_back(&what);
    const bool is_done = actors::completes(actors::fault_area::http, activity_of(what), step);
    const bool is_open = serving_.back() != nullptr;
    serving_.pop_back();
    if (!is_done && is_open)
      fail(what, actors::internal_error());
  }
  static std::string_view activity_of(const exchange& what);
  void fail(exchange& what, const messages::failure& why);
  void on_response(std::uint64_t ticket, actors::envelope message, const renderer& how);
  void on_decoded(const decoding& work);

  void run_admitted(exchange& what);
  waiter* find(std::uint64_t ticket);
  void render_beside(std::uint64_t ticket, google::protobuf::Message& reply, const renderer& how);
  void forget(exchange& what);
  void note_finished(const exchange& what);
  std::size_t body_bytes_max(const api_request& request) const;
  void resolve_open_requests();
  void measure_callers();
  void on_tick();

  gateway_options options_;
  gateway_needs needs_;
  std::array<caf::actor, 12> targets_;    // by target
  std::array<std::string, 2> api_lines_;  // headers of every /v1 answer, by default_allow()
  std::string common_lines_;              // headers of every answer
  std::uint64_t lane_;
  std::shared_ptr<actors::admission::admission_queue> admission_;
  request_times times_;
  std::vector<const exchange*> serving_;  // of nested isolate() calls; null: it has ended
  std::vector<waiter> waiters_;
  std::vector<std::uint32_t> free_;
  std::unordered_map<std::uint64_t, sent_request> unanswered_;
  // Under way, by question and digest.
  std::map<std::pair<std::uint64_t, std::string>, std::shared_ptr<decoding>> decodings_;
  std::set<std::string> resolving_;  // tokens of open requests and heavy callers
  std::uint64_t tick_ = 0;           // seconds since the start
};

struct spawned_gateway {
  actors::gateway_actor handle;
  // What connections of that io_thread call; keeps the actor alive.
  std::shared_ptr<http_gateway> entry;
};

spawned_gateway spawn_gateway(const actors::node_context& node, gateway_options options,
                              gateway_needs needs, std::uint8_t lane);

}  // namespace troupe::gateway
