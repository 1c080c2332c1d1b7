// A request that another server answers: to the leader, or from a client agent to any server. Tried
// again as retry_schedule says, for as long as whoever asked still waits; what may have been
// carried out is only repeated where that changes nothing. Lives on its router's io_thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/make_message.hpp>
#include <caf/message.hpp>
#include <caf/response_promise.hpp>

#include "actors/rpc/interface.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/router/held_lists.hpp"
#include "actors/rpc/router/next_server.hpp"
#include "actors/rpc/router/retry_schedule.hpp"

namespace troupe::actors::router {

class router_state;
class server_search;

// A request of any type, and what its way has to know of it.
class travelling_request {
 public:
  travelling_request(const request_type& type, caf::message content, nanoseconds hold_timeout)
      : type_(&type),
        is_for_the_leader_(type.is_for_the_leader(m::protobuf_in(content))),
        sender_has_choice_(type.context(m::protobuf_in(content)).needs_current()),
        patience_(type.timeout(m::protobuf_in(content), hold_timeout)),
        content_(std::move(content)) {}

  // What was sent is copied before it changes: who got it may be reading it.
  m::RequestContext& context() { return type_->mutable_context(m::mutable_protobuf_in(content_)); }
  // Null: it has none.
  m::ReadOptions* options() { return type_->mutable_options(m::mutable_protobuf_in(content_)); }
  // Null: its responses have none.
  const m::QueryMeta* meta_of(const caf::message& response) const {
    return m::holds(response, *type_->is.response) ? type_->meta(m::protobuf_in(response))
                                                   : nullptr;
  }
  // Of a response that has one.
  m::QueryMeta& mutable_meta_of(caf::message& response) const {
    return const_cast<m::QueryMeta&>(*type_->meta(m::mutable_protobuf_in(response)));
  }
  bool is_for_the_leader() const { return is_for_the_leader_; }
  // Such a request is not relayed again, which rules out loops.
  bool sender_has_choice() const { return sender_has_choice_; }
  bool may_be_repeated() const { return type_->is.again == repeat::allowed; }
  std::chrono::milliseconds patience() const { return patience_; }
  const caf::message& content() const { return content_; }
  const request_type& type() const { return *type_; }
  request_type::message& message() { return m::mutable_protobuf_in(content_); }

 private:
  const request_type* type_;
  bool is_for_the_leader_;
  bool sender_has_choice_;
  std::chrono::milliseconds patience_;  // of whoever asked
  caf::message content_;
};

class forwarded_request : public std::enable_shared_from_this<forwarded_request> {
 public:
  // The router outlives it: `keep`. `ticket`: by which the router knows it; 0: by none.
  forwarded_request(router_state& router, caf::strong_actor_ptr keep, travelling_request request,
                    std::uint64_t ticket, caf::response_promise answer);

  void send();
  // An answer, or the error that came in its place.
  void on_answer(caf::message content);
  // Whoever asked is gone.
  void cancel();
  // For leader_watch. A response that still arrives is dropped.
  void abandon(const messages::failure& why) { end(why); }
  // For server_search: sends a held request; takes a repeatable one from an outdated server.
  void resume();
  void move();

 private:
  void end(caf::message answer);
  void end(const messages::failure& why);
  void take_answer(caf::message content);
  void on_list(caf::message response);
  void require_current_server();
  void cancel_at_server();
  bool follow_epoch();
  void drop_index();
  bool must_resend(const m::QueryMeta& response);
  bool may_be_repeated(messages::errc why) const;
  bool waits_out_stalls() const;
  void on_nobody(const messages::failure& why);
  void on_refused(const std::string& by, messages::failure why);
  void try_later(const messages::failure& why);

  router_state& router_;
  caf::strong_actor_ptr keep_;
  travelling_request request_;
  std::uint64_t ticket_;
  caf::response_promise promise_;
  time_point until_;  // whoever asked waits no longer
  retry_schedule schedule_;
  std::optional<next_stop> asked_;  // none: it pauses
  // Relays or servers of another datacenter that failed since the last pause, and how the last one
  // did.
  std::vector<std::string> tried_;
  messages::failure last_;
  std::optional<messages::failure> refusal_;  // says more than that another server is down
  std::uint32_t epoch_ = 0;                   // see actors/cluster_view/history
  std::string datacenter_;
  // Of a blocking query: the history that its index belongs to; 0: unknown. After a failure it is
  // first sent without waiting, as a probe, since the servers may have been replaced.
  std::uint64_t history_ = 0;
  bool probes_ = false;
  // From the probe on, the server need not read unchanged rows. If the wait ends without a change,
  // one more request fetches them.
  bool was_probed_ = false;
  bool fetches_rows_ = false;
  server_search* search_;  // null: the request has no choice of servers
  list_request list_;
  bool awaits_move_ = false;
  bool is_moving_ = false;
  bool was_taken_ = false;  // some server had it
  bool met_stall_ = false;  // one of `tried_` timed out, and may be back soon
  bool ended_ = false;
};

}  // namespace troupe::actors::router
