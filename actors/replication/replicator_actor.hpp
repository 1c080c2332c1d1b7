// The loop that all replicators share: leadership, the cluster ID check, retries, periodic
// comparisons, logging, status and metrics. A derived class only reads both sides and writes.
//
// A round ends with finish_round() or fail(). Responses to an abandoned round are dropped.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/authorization/own_request.hpp"
#include "actors/replication/interface.hpp"
#include "actors/replication/lag_clock.hpp"
#include "actors/replication/replicators.hpp"
#include "actors/runtime/actor_base.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/command.pb.h"
#include "messages/limits.hpp"

namespace troupe::actors::replication {

// Of one response, so that it neither delays other requests nor nears the frame limit.
inline constexpr std::size_t page_bytes_max = std::size_t{1} << 20U;

struct replicator_traits {
  std::string kind;
  std::string prefix = {};
  std::vector<std::string> gauges;  // the names under leader.replication
  metric_labels labels = {};
  std::string permissions;  // what its token needs
  // Between rounds, so that changes in quick succession share one.
  std::chrono::milliseconds pause{100};
};

class replicator {
 public:
  replicator(replicator_settings settings, replicator_traits traits);
  virtual ~replicator() = default;
  replicator(const replicator&) = delete;
  replicator& operator=(const replicator&) = delete;

  replicator_actor::behavior_type start(actor_of<replicator_actor>* self);

 protected:
  // Forgets all progress: the next round compares everything, and does not block.
  virtual void reset() = 0;
  virtual void run_round() = 0;
  // Completes the status before it is published, about once a second.
  virtual void on_status(m::ReplicatorStatus& /*status*/) {}

  const replicator_settings& settings() const { return settings_; }
  const node_context& own_node() const { return self_->own_node(); }
  bool is_leader() const { return self_->leads(); }
  // Then a round is a dry run, which only counts what it would do.
  bool is_stopped() const { return source_id_ != followed_id_; }
  // A datacenter gets its cluster ID once none of its servers runs 0.10.0.
  bool source_is_upgraded() const { return source_id_ != 0; }
  bool destination_is_upgraded() const { return destination_id_ != 0; }

  template <class Request>
  Request with_token(const std::string& datacenter) const {
    Request request;
    request.mutable_context()->set_datacenter(datacenter);
    request.mutable_context()->set_token(settings_.token());
    request.mutable_context()->set_rate_exempt(true);
    return request;
  }
  // Unrestricted in this datacenter; another one authorizes it as an agent's request.
  template <class Request>
  Request as_server(const std::string& datacenter) const {
    auto request = as_this_node<Request>();
    request.mutable_context()->set_datacenter(datacenter);
    request.mutable_context()->set_agent_token(settings_.token());
    return request;
  }
  // Makes it a blocking query, unless `index` is 0 or a write waits for this round. Until the
  // response, such a round may be abandoned without a reset().
  void block_after(m::ReadOptions& options, std::uint64_t index);

  template <class Request, class Then>
  void ask(Request request, Then then) {
    // check_source() decides what a rebuilt source means. A rebuilt destination is refilled.
    request.mutable_context()->set_any_cluster(true);
    self_->request(self_->own_node().router, caf::infinite, std::move(request))
        .then(
            [this, round = round_, then](answer_to<Request>& response) {
              if (round == round_)
                then(response);
            },
            [this, round = round_](const caf::error& why) {
              if (round == round_)
                fail(from_caf(why));
            });
  }
  // `then` never sees a response of another cluster, or of a state restored since reset().
  template <class Request, class Then>
  void ask_source(Request request, Then then) {
    // A deposed leader's state may be older than the replica, which another server may have
    // written.
    if constexpr (requires { request.options(); })
      request.mutable_options()->set_consistency(m::CONSISTENT);
    // A page takes most of a minute on a long, lossy path. Pings still detect a hung server.
    request.mutable_context()->set_patience_ms(
        std::chrono::milliseconds{std::chrono::minutes{1}}.count());
    ask(std::move(request), [this, then](answer_to<Request>& response) {
      if (is_same_history(response.meta()))
        then(response);
    });
  }
  // Proposes them at the destination, several at a time and in any order.
  void write(std::vector<m::Command> commands, std::function<void()> then);
  void note_pending_removal(std::string_view name);

  // For when the changes cannot be followed: the next round compares everything.
  void restart_round();
  // `index`: the source's, up to which everything is replicated.
  void finish_round(std::uint64_t index);
  void fail(const m::failure& why);

 private:
  using time_point = std::chrono::steady_clock::time_point;
  struct gauge_set {
    gauge_metric* status;
    gauge_metric* index;
    gauge_metric* lag;
    gauge_metric* stopped;
  };

  struct waiting_write {
    caf::typed_response_promise<m::ReplicationStatus> promise;
    time_point deadline;
  };

  // Of a dry run.
  struct pending_items {
    std::size_t count = 0;
    std::vector<std::string> first_names;

    void add(std::string_view name);
  };

  time_point now() const { return self_->now(); }
  void make_gauges();
  void restart();
  void abandon_round();
  void wait_for(std::chrono::nanoseconds pause);
  void next_round();
  void begin_round();
  bool is_same_history(const m::QueryMeta& meta);
  void note_pending(const m::Command& command);
  void write_more();
  void compare_next_round();

  caf::result<m::ReplicationStatus> on_sync();
  void release_writes(std::size_t count);
  void on_wait_expired();

  void check_source();
  void read_followed_id(std::uint64_t source_id);
  void record_followed_id(std::uint64_t id);
  void on_checked(std::uint64_t source_id, std::uint64_t followed_id);
  std::string stop_reason() const;

  bool is_log_due(const std::string& cause);
  std::string label() const;
  void publish();

  replicator_settings settings_;
  replicator_traits traits_;
  status_board::slot published_;
  actor_of<replicator_actor>* self_ = nullptr;
  std::optional<timer> round_timer_;

  std::uint64_t round_ = 0;
  bool has_response_ = false;  // from the source, in this round
  std::optional<time_point> comparing_since_;
  time_point comparison_due_;
  // The source's generation and last restore, since reset().
  std::optional<std::pair<std::uint64_t, std::uint64_t>> source_state_;

  std::deque<waiting_write> waiting_;  // oldest first
  std::size_t covered_ = 0;            // those that arrived before this round began
  std::optional<timer> wait_timer_;
  bool is_idle_ = false;    // in the pause after a round or an outage, or in a blocking query
  bool is_outage_ = false;  // the last failure was one
  bool is_late_ = false;    // a wait has expired, and no round has finished since

  std::deque<m::Command> writes_;
  std::size_t writes_in_flight_ = 0;
  std::function<void()> on_written_;
  pending_items removals_;
  pending_items changes_;

  std::uint64_t source_id_ = 0;
  std::uint64_t followed_id_ = 0;
  std::uint64_t destination_id_ = 0;
  std::uint64_t recorded_id_ = 0;  // in the destination's state, as last read
  time_point check_due_;

  int failures_ = 0;  // since the last success
  bool has_synced_ = false;
  std::string logged_cause_;
  time_point logged_at_;
  time_point stop_logged_at_;
  lag_clock lag_;
  m::ReplicatorStatus status_;
  std::vector<gauge_set> gauges_;
};

// The caller passes it to the node's own() or serve().
replicator_actor spawn_replicator(const node_context& node, std::shared_ptr<replicator> logic);

}  // namespace troupe::actors::replication
