// One loop for every query, blocking or not, of whatever kind:
//
//   the gate opens -> run -> the index is above min_index, or the wait is over? -> answer
//                      ^                                                        -> else wait
//                      '--------- a change touched what the answer depends on ------'
//
// It owns its thread's read transaction, the gate and the watches. It never writes, and never looks
// at more than some thousand rows in one turn of the thread: a query that needs more is run beside
// it. It knows no CAF: reader_actor.hpp does.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/blocking_query/read_gate.hpp"
#include "actors/blocking_query/waiting_callers.hpp"
#include "actors/blocking_query/watch_registry.hpp"
#include "actors/cluster_view/key_watchers.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/runtime/actor_services.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::reads {

// A query that could not be answered from its handler.
class pending_query {
 public:
  pending_query(messages::Consistency in_effect, time_point until)
      : consistency(in_effect), deadline(until) {}
  virtual ~pending_query() = default;
  pending_query(const pending_query&) = delete;
  pending_query& operator=(const pending_query&) = delete;

  // Makes the answer; the index of its result.
  virtual std::uint64_t run(const storage::read_transaction& txn) = 0;
  // Whether that answer is delivered whatever its index.
  virtual bool is_urgent() const = 0;
  virtual watch_interest interest(const storage::read_transaction& txn) const = 0;
  virtual void forget_answer() = 0;  // for the time it waits
  virtual void deliver(messages::QueryMeta meta) = 0;
  virtual void fail(const messages::failure& why) = 0;
  // Gives it back to the router, which knows a current server. False: it stays.
  virtual bool reroute(time_point /*now*/) { return false; }
  virtual std::string_view name() const = 0;
  virtual const messages::ReadOptions& options() const = 0;
  virtual const messages::RequestContext& context() const = 0;

  // Equal for all who would now get the same answer; 0: it is nobody else's.
  virtual std::uint64_t question() const { return 0; }
  // Around run() on another thread, the first and the last on this one.
  virtual std::uint64_t begin_beside() { return 0; }  // the question that it looks for
  virtual void write_beside(const storage::read_transaction& /*txn*/) {}  // for all who ask it
  virtual bool end_beside() { return false; }                             // whether that was done
  // What another one has found who asked the same.
  virtual void adopt(const pending_query& /*leader*/) {}
  // Whether what all were told who ask the same still stands.
  virtual bool is_known(const storage::read_transaction& /*txn*/) const { return false; }

  messages::Consistency consistency;
  time_point deadline;
  time_point gate_until = time_point::max();  // then whoever asked is told that there is no leader
  bool queued = false;                        // it stands in the queue of those to run
  // While it waited nothing that it depends on was touched before this index; UINT64_MAX: nothing
  // at all.
  std::uint64_t touched_from = 0;
  std::uint64_t permissions_seen = 0;       // a caller_state::fingerprint
  waiting_callers::topic_ptr caller_topic;  // null: no ACL change wakes it

  // While it is run on another thread, which alone may use the answer then.
  bool is_beside = false;
  bool touched = false;  // in the meantime
  std::atomic<bool> given_up{false};
};

// The part that knows no kind of query. Belongs to its actor's io_thread, like everything here.
class query_loop {
 public:
  // What the loop cannot do without the actor around it.
  struct duties {
    virtual ~duties() = default;
    virtual time_point now() const = 0;
    // Asks the raft_peer; read_index_answered() or read_index_refused() follows.
    virtual void ask_read_index(bool always_confirm) = 0;
    // Calls run_ready() in another turn of the thread.
    virtual void continue_later() = 0;
    // Runs `work` on another thread, then `done` on this one.
    virtual void run_beside(std::function<void()> work, std::function<void()> done) = 0;
  };

  struct loop_options {
    const storage::environment* state;
    const leadership* leads;
    std::uint64_t jitter_seed = 0;
    key_watchers* watchers = nullptr;
    access_control* rules = nullptr;
  };

  query_loop(duties& host, actor_services& actor, const loop_options& given);

  // -- for a handler ---------------------------------------------------------

  // Before a query's first look at the state, so that no change after it is missed.
  void expect_wait(const messages::ReadOptions& options);
  // The newest state; end_read() has to follow. Fails with errc::io. It lets one query look at so
  // many rows as a turn allows. If none are left the query has not seen all: answer_beside() takes
  // it.
  messages::result<const storage::read_transaction*> begin_read();
  void end_read() {
    if (txn_)
      txn_->reset();
  }
  // Before each further query.
  void limit_query();
  // To be asked once the transaction has begun.
  read_decision decision_for(const messages::ReadOptions& options) const;
  time_point deadline_for(const messages::ReadOptions& options);
  messages::QueryMeta meta(std::uint64_t found_at, messages::Consistency in_effect) const;

  // Wakes the query when its caller no longer has this state.
  void track_caller(pending_query& waiting, caller_state state);
  void wait_at_gate(std::unique_ptr<pending_query> waiting, read_route route);
  void wait_for_change(std::unique_ptr<pending_query> waiting, watch_interest interest) {
    (void)watch(std::move(waiting), std::move(interest));
  }
  void answer_beside(std::unique_ptr<pending_query> large, const watch_interest& interest);
  // Whether it may be worth its while to wait for a list that another one looks for beside.
  bool may_join_another(const messages::ReadOptions& options) const {
    return !followed_.empty() && options.follow().reached() == 0;  // else single changes may do
  }
  // Whether somebody looks for it beside; 0: it is nobody else's question.
  bool is_asked_beside(std::uint64_t question) const { return followed_.contains(question); }

  // -- inputs -------------------------------------------------------------------

  void changed(const messages::ChangeSet& change);
  void permissions_changed();
  void cancel(query_ticket ticket);
  void read_index_answered();
  void read_index_refused(const messages::failure& why);
  void run_ready();
  void close();

 private:
  // A query that is to run: it came through the gate, or it was woken, or its wait is over.
  struct ready {
    std::optional<read_id> at_gate;
    watch_id watch;
  };

  void stop_watching_keys();
  void on_timer();
  void check_callers();
  void refuse_late();
  void end_outdated_queries();
  void leave_for_current_server(time_point now);
  void end_future_queries();
  void arm_timer();
  void start_round();
  void refuse(const std::vector<read_id>& reads, const messages::failure& why);
  void wake(const std::vector<watch_id>& touched, std::uint64_t from);
  void report_backlog();
  void run_one(const ready& next, const storage::read_transaction& txn);
  void run_released(read_id id, const storage::read_transaction& txn);
  void run_woken(watch_id id, const storage::read_transaction& txn);
  void fail_ready(const messages::failure& why);
  std::unique_ptr<pending_query> take_from_gate(read_id id);
  std::optional<watch_id> watch(std::unique_ptr<pending_query> waiting, watch_interest interest);
  enum class outcome : std::uint8_t { answered, unchanged, too_large };
  outcome try_answer(pending_query& one, const storage::read_transaction& txn);
  void run_beside(watch_id id, std::vector<watch_id> with = {});
  void lead_beside(watch_id id, std::vector<watch_id>& with);
  struct beside;
  void on_run_beside(watch_id id, const beside& ran);
  static std::uint64_t shared_question(const pending_query& one);
  bool follows_another(watch_id id);
  void answer_followers(const beside& leader, bool is_for_all);
  bool is_known(const pending_query& one);

  duties& host_;
  const storage::environment& state_;
  const leadership& leads_;
  key_watchers* watchers_;
  bool watches_keys_ = false;  // it counts among them
  std::minstd_rand jitter_;
  timer timer_;
  std::optional<time_point> lag_check_at_;  // while queries wait
  std::uint64_t highest_index_ = 0;         // that a query waits for, since end_future_queries()
  std::optional<storage::read_transaction> txn_;
  // Of the leadership, just before the transaction began.
  bool shows_all_ = false;
  bool is_complete_ = false;
  std::uint64_t leadership_begun_under_ = 0;
  watch_registry watches_;
  access_control* rules_;
  waiting_callers callers_;
  std::unordered_map<std::uint64_t, std::shared_ptr<pending_query>> waiting_;  // by watch
  read_gate gate_;
  std::uint64_t last_read_ = 0;
  std::unordered_map<std::uint64_t, std::unique_ptr<pending_query>> at_gate_;  // by read
  std::unordered_map<std::uint64_t, read_id> tickets_at_gate_;
  std::set<std::pair<time_point, read_id>> deadlines_at_gate_;
  std::deque<ready> ready_;
  bool is_backlogged_ = false;  // as reported to admission
  // Those who ask what is being looked for beside: since before that began, and since later.
  struct followers {
    std::vector<watch_id> in_time;
    std::vector<watch_id> late;
  };
  std::unordered_map<std::uint64_t, followers> followed_;  // by question
  bool continuing_ = false;
};

}  // namespace troupe::actors::reads
