// One server's part in the agreement: feeds raft_core and carries out what it asks for. Owns the
// promises given to proposals and reads; never waits for a disk and never touches the state.
//
// Batches form by themselves: what comes while a log write is under way goes into the next one, and
// what is committed while a batch is applied is applied with the next one.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <caf/actor.hpp>
#include <caf/typed_response_promise.hpp>

#include "actors/cluster_view/leadership.hpp"
#include "actors/raft_peer/apply_lag.hpp"
#include "actors/raft_peer/awaited_results.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/raft_peer/raft_core.hpp"
#include "actors/raft_peer/raft_metrics.hpp"
#include "actors/raft_peer/replication_metrics.hpp"
#include "actors/raft_peer/snapshot_mover_actor.hpp"
#include "actors/raft_peer/state_age.hpp"
#include "actors/raft_peer/state_checks.hpp"
#include "actors/runtime/actor_state.hpp"
#include "messages/limits.hpp"
#include "storage/data_dir/cluster_identity.hpp"
#include "storage/log/raft_log.hpp"

namespace troupe::actors::raft {

struct raft_peer_settings {
  raft_options options;
  storage::raft_log_reader log;
  std::shared_ptr<const storage::state_machine> machine;  // only its state is read
  log_writer_actor log_writer;
  installing_state_machine_actor state_machine;
  std::shared_ptr<awaited_results> awaited;  // the state machine's too
  snapshot_mover_actor snapshot_mover;
  // Brings a message to the server it is for, or drops it. Called on this actor's thread; must not
  // wait.
  std::function<void(m::RaftMessage&&)> send_to_server;
  storage::cluster_identity identity;  // with a new ID if this server bootstraps alone
  // Durably, or it ends the process. Rare, so it may wait for the disk. Null: it is not kept.
  std::function<void(const storage::cluster_identity&)> save_identity;
  std::shared_ptr<state_checks> checks;
  time_point current_at;  // of the state at the start
  std::function<void()> completeness_changed = {};
};

struct raft_peer_state : actor_state<raft_servers_actor> {
  using actor_state::actor_state;

  raft_servers_actor::behavior_type start(raft_peer_settings&& settings);
  void set_busy(bool is_busy) { metrics_->peer_saturation.set_busy(is_busy); }

  static inline const char* name = "raft_peer";

 private:
  using propose_promise = caf::typed_response_promise<m::CommandResult>;
  using read_promise = caf::typed_response_promise<m::ReadIndexReply>;

  struct held_proposal {  // until a leader is known
    std::string command;
    propose_promise promise;
    time_point deadline;
    sample_metric* measure = nullptr;
    time_point since{};
    unsigned feature_level = 0;
    std::uint64_t offset = 0;  // proposed_bytes_ when it arrived
    std::uint64_t only_in_term = 0;
  };
  struct logged_proposal {
    log_position position;
    propose_promise promise;
    sample_metric* measure;  // of the command's kind; may be null
    time_point since;
    time_point appended;
    std::uint64_t offset;
  };
  struct read {
    bool always_confirm;
    read_promise promise;
    time_point deadline;
    bool forwarded = false;   // another server asks, which believes that this one leads
    time_point not_before{};  // the leader is asked again
    bool leadership_only = false;
  };

  struct forwarded_read {
    std::string leader;
    read wanted;
  };

  using change_promise = caf::typed_response_promise<m::RaftServersChanged>;
  using transfer_promise = caf::typed_response_promise<m::RaftLeadershipTransferred>;
  struct server_change {
    m::RaftServer server;  // as it is to be
    bool removes = false;
    change_promise promise;
    time_point deadline;
    // Of a removal that has not begun: the remaining voters must respond first, and store the log
    // as it was then.
    std::optional<time_point> probing_since = {};
    messages::log_index must_store = {};
    unsigned finalizes = 0;  // this feature level, instead of changing a server
  };
  struct installation {
    reception_number reception;
    log_position snapshot;
  };

  void on_raft_message(const m::RaftMessage& message);
  m::RaftStatus on_status_query();
  void on_subscribe();
  void on_timer();
  void on_tick();

  // -- raft_peer_actor_servers.cpp: servers come and go, snapshots -----------
  caf::result<m::BootstrapPromise> on_promise(const m::PromiseBootstrap& request);
  caf::result<m::RaftServersChanged> on_bootstrap(const m::BootstrapRaft& request);
  caf::result<m::RaftServersChanged> on_add_server(const m::AddRaftServer& request);
  caf::result<m::RaftServersChanged> on_remove_server(const m::RemoveRaftServer& request);
  caf::result<m::RaftServersChanged> on_finalize(const m::FinalizeUpgrade& request);
  caf::result<m::RaftLeadershipTransferred> on_transfer(const m::TransferRaftLeadership& request);
  caf::result<m::RaftServersChanged> await_change(server_change wanted);
  std::optional<messages::result<m::RaftServersChanged>> outcome_of(const server_change& wanted);
  messages::result<void> advance_removal(server_change& wanted);
  void settle_changes();
  void settle_transfers();
  void read_piece(wanted_piece wanted);
  void store_piece(received_piece piece);
  void on_piece_stored(reception_number reception, bool is_last, log_position snapshot);
  void install_when_quiet();
  void on_installed(const m::SnapshotInstalled& installed);
  void on_piece_failed(reception_number reception);

  // -- raft_peer_actor_cluster.cpp: the cluster's identity, and what this server lacks --
  bool is_admitted(const m::RaftMessage& message);
  void reject(const m::RaftMessage& message, const std::string& why);
  void send(m::RaftMessage&& message);
  void note_sender_address(const m::RaftMessage& message);
  void propose_cluster_id();
  void update_identity();
  void save_identity();
  void describe_cluster(m::RaftStatus& status) const;
  void publish_freshness();
  void answer_locally(read wanted);

  // -- raft_peer_actor_requests.cpp: proposals and reads ----------------------
  caf::result<m::CommandResult> on_propose(const m::Propose& request);
  caf::result<m::ReadIndexReply> on_read_index(const m::ReadIndexQuery& query);
  void propose(held_proposal wanted);
  void ask_read(read wanted);
  void ask_leader(const std::string& leader, read wanted);
  void probe_leader(const std::string& leader);
  void retry_forwarded_reads(const std::string& new_leader);
  void serve_held();
  void expire_held();
  void fail_proposals_after(messages::log_index index);
  void leave_writers(const m::ApplyEntries& batch);
  void answer_reads(raft_output& output);
  void answer_applied_reads();

  // -- raft_peer_actor.cpp ----------------------------------------------------
  void tell_time();
  void flush_soon();
  void carry_out();
  void write(raft_output&& output);
  void append_once_it_fits(const std::shared_ptr<raft_output>& output, std::int64_t space);
  void append(raft_output&& output);
  void on_written(write_number number, const std::vector<m::RaftMessage>& messages);
  void apply_next();
  void on_applied(const m::Applied& applied);
  void publish_lease();
  void publish();
  void measure_commits(messages::log_index from, messages::log_index upto);
  void measure_write(int entries, nanoseconds time);
  void measure_role(const raft_status& status);
  void measure_contact(time_point at);
  void measure_storage();
  void raise_slow_disk(nanoseconds wait);
  void measure_timeout(role_name before_tick);
  void update_gauges();
  void tell_subscribers(const raft_status& status);
  void arm_timer();
  time_point now() const;

  std::optional<raft_peer_settings> settings_;
  std::optional<prng> random_;
  std::optional<raft_core> core_;
  std::optional<raft_metrics> metrics_;
  std::optional<replication_metrics> replication_;
  messages::log_index oldest_index_;
  std::int64_t oldest_written_at_ms_ = 0;  // 0: unknown
  time_point reception_began_;             // of a snapshot

  bool writing_ = false;
  time_point writing_since_;
  std::optional<raft_output> next_write_;
  bool applying_ = false;
  time_point applying_since_;
  bool was_write_slow_ = false;
  bool is_storage_stalled_ = false;
  messages::log_index applied_;
  messages::log_index committed_;  // to be applied

  std::uint64_t proposed_bytes_ = 0;  // since the start
  std::deque<held_proposal> held_proposals_;
  std::deque<logged_proposal> proposals_;  // not being applied yet; indexes ascend
  std::deque<read> held_reads_;
  std::map<std::uint64_t, read> reads_;                      // by ticket
  std::multimap<messages::log_index, read> ready_reads_;     // once this is applied here
  std::map<std::uint64_t, forwarded_read> forwarded_reads_;  // by ticket
  bool is_leader_unreachable_ = false;
  bool is_probing_leader_ = false;
  std::uint64_t last_ticket_ = 0;

  std::string promised_to_;  // the server that may begin the datacenter until then
  time_point promised_until_{};

  std::vector<server_change> changes_;
  std::vector<transfer_promise> transfers_;
  std::optional<installation> to_install_;  // once nothing is written or applied any more

  std::optional<storage::cluster_identity> saved_identity_;
  messages::term cluster_id_proposed_in_;
  std::map<std::string, time_point> rejections_logged_;  // by sender and cause
  counter_metric* rejected_messages_ = nullptr;

  std::vector<caf::actor> subscribers_;
  m::RaftServer announced_;  // as in RaftStatus
  apply_lag lag_;            // behind the current leader
  state_age age_;
  bool is_sole_and_current_ = false;  // the only voter, with nothing to apply
  raft_status published_;
  bool flush_queued_ = false;
  std::function<void()> tick_;  // on_tick(), and the logs that follow it
  time_point timer_due_ = time_point::max();
  timer timer_{*self_, [this] { on_timer(); }};
  time_point contact_due_{};  // when it is measured next
};

}  // namespace troupe::actors::raft
