#include "actors/blocking_query/query_loop.hpp"

#include <algorithm>
#include <utility>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/admission/admission_queue.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/ensure.hpp"
#include "messages/failure_text.hpp"
#include "messages/limits/freshness.hpp"
#include "messages/limits/queries.hpp"

namespace troupe::actors::reads {

using messages::ensure;
using messages::errc;
using messages::failure;
using messages::result;
namespace limits = messages::limits;

namespace {

// What everybody waits for must not keep the thread's connections waiting in turn: some
// milliseconds of work with the largest answers. The gateway takes as many in a turn: more would
// pile up before it and have left the processor's cache by then.
constexpr std::size_t queries_a_turn = 64;
constexpr std::size_t rows_a_turn = 4096;  // of one query
constexpr std::size_t slice_rows = 1024;   // no further query starts in this turn
constexpr std::chrono::milliseconds lag_check_interval{500};

// Reads that have passed the gate stand before the woken queries, of which there may be seconds.
template <class Queue>
auto first_woken(Queue& ready) {
  return std::ranges::partition_point(ready,
                                      [](const auto& one) { return one.at_gate.has_value(); });
}

const failure no_leader{errc::no_leader, "No cluster leader"};

// A lookup across datacenters and a stream tell their clients of one.
bool reports_outages(const pending_query& query) {
  const auto& options = query.options();
  const bool is_stream = options.has_follow() && !options.cache().use();
  return query.consistency != messages::STALE && (options.has_lookup() || is_stream);
}

}  // namespace

query_loop::query_loop(duties& host, actor_services& actor, const loop_options& given)
    : host_(host),
      state_(*given.state),
      leads_(*given.leads),
      watchers_(given.watchers),
      jitter_(static_cast<std::minstd_rand::result_type>(given.jitter_seed)),
      timer_(actor, [this] { on_timer(); }),
      watches_(limits::waiting_queries_max),
      rules_(given.rules),
      gate_(limits::waiting_queries_max) {}

// -- for a handler -------------------------------------------------------------

void query_loop::expect_wait(const messages::ReadOptions& options) {
  if (watchers_ == nullptr || watches_keys_ || options.min_index() == 0)
    return;
  watches_keys_ = true;
  watchers_->add_reader();
}

result<const storage::read_transaction*> query_loop::begin_read() {
  leadership_begun_under_ = leads_.times_won();
  shows_all_ = leads_.shows_all();
  is_complete_ = leads_.is_complete();
  if (txn_) {
    if (auto renewed = txn_->renew(); !renewed)
      return renewed.error();
  } else {
    auto opened = storage::read_transaction::open(state_);
    if (!opened)
      return opened.error();
    txn_.emplace(std::move(*opened));
  }
  limit_query();
  return &*txn_;
}

void query_loop::limit_query() {
  txn_->limit_rows(rows_a_turn);
}

read_decision query_loop::decision_for(const messages::ReadOptions& options) const {
  const bool lease_valid =
      shows_all_ && leads_.lease_is_valid() && leads_.times_won() == leadership_begun_under_;
  return decide(options, {.lease_valid = lease_valid,
                          .leader_known = leads_.leader_known(),
                          .last_contact = leads_.last_contact(),
                          .applied_index = leads_.applied_index(),
                          .is_complete = is_complete_});
}

time_point query_loop::deadline_for(const messages::ReadOptions& options) {
  return host_.now() + with_jitter(query_time(options.wait_ms()), jitter_);
}

messages::QueryMeta query_loop::meta(std::uint64_t found_at,
                                     messages::Consistency in_effect) const {
  messages::QueryMeta meta;
  meta.set_index(std::max<std::uint64_t>(found_at, 1));
  meta.set_known_leader(leads_.leader_known());
  meta.set_cluster_id(leads_.cluster_id());
  meta.set_generation(leads_.generation());
  // What passed the gate is as fresh as the leader, whoever answers.
  if (in_effect == messages::STALE)
    meta.set_last_contact_ms(
        static_cast<std::uint64_t>(std::max<std::int64_t>(leads_.last_contact().count(), 0)));
  meta.set_consistency(in_effect);
  return meta;
}

void query_loop::track_caller(pending_query& waiting, caller_state state) {
  if (state.fingerprint == 0 || waiting.options().min_index() == 0)
    return;
  const auto of_stream = waiting.options().follow().rights();
  waiting.permissions_seen = of_stream != 0 ? of_stream : state.fingerprint;
  waiting.caller_topic = callers_.add(waiting.context(), state);
}

void query_loop::wait_at_gate(std::unique_ptr<pending_query> waiting, read_route route) {
  expect_wait(waiting->options());
  const read_id id{++last_read_};
  if (auto let = gate_.wait(id, route == read_route::always_confirm); !let)
    return waiting->fail(let.error());
  if (const auto ticket = waiting->context().ticket(); ticket != 0)
    tickets_at_gate_[ticket] = id;
  deadlines_at_gate_.emplace(waiting->gate_until, id);
  if (!lag_check_at_)
    lag_check_at_ = host_.now() + lag_check_interval;
  at_gate_.emplace(id.value, std::move(waiting));
  arm_timer();
  start_round();
}

// A batch that was committed after the query ran is announced after this turn of the thread, so
// none is missed.
std::optional<watch_id> query_loop::watch(std::unique_ptr<pending_query> waiting,
                                          watch_interest interest) {
  if (waiting->caller_topic)
    interest.topics.push_back(*waiting->caller_topic);
  const auto id = watches_.add(interest, waiting->deadline, {waiting->context().ticket()});
  if (!id) {
    waiting->fail(id.error());
    return std::nullopt;
  }
  waiting->forget_answer();
  highest_index_ = std::max(highest_index_, waiting->options().min_index());
  if (!lag_check_at_)
    lag_check_at_ = host_.now() + lag_check_interval;
  waiting_.emplace(id->value, std::move(waiting));
  arm_timer();
  return *id;
}

// -- inputs ------------------------------------------------------------------------

void query_loop::changed(const messages::ChangeSet& change) {
  wake(watches_.touched_by(change), change.index());
  if (!continuing_)  // or each call would add a slice to every turn
    run_ready();
  if (waiting_.empty() && at_gate_.empty() && ready_.empty())
    stop_watching_keys();
}

void query_loop::permissions_changed() {
  callers_.permissions_changed();
  arm_timer();
}

void query_loop::check_callers() {
  const auto now = host_.now();
  if (const auto due = callers_.due(now, unix_now_ns()); !due || *due > now)
    return;
  messages::ChangeSet change;
  for (auto& topic : callers_.check(*rules_, now))
    change.add_topics(std::move(topic));
  wake(watches_.touched_by(change), UINT64_MAX);
}

// Found out at the next change, which costs less than to look after each query.
void query_loop::stop_watching_keys() {
  if (std::exchange(watches_keys_, false))
    watchers_->remove_reader();
}

void query_loop::cancel(query_ticket ticket) {
  if (const auto id = watches_.find(ticket)) {
    watches_.remove(*id);
    if (const auto one = waiting_.extract(id->value)) {
      one.mapped()->given_up = true;
      one.mapped()->fail(cancelled());
    }
  }
  if (const auto named = tickets_at_gate_.find(ticket.value); named != tickets_at_gate_.end())
    refuse({named->second}, cancelled());  // the gate's own entry finds nobody later
}

void query_loop::read_index_answered() {
  for (const auto id : gate_.end_round())
    ready_.insert(first_woken(ready_), {.at_gate = id, .watch = {}});
  start_round();
  if (!continuing_)  // or each call would add a slice to every turn
    run_ready();
}

void query_loop::read_index_refused(const failure& why) {
  // A raft_peer that does not even answer is no leader to the client.
  refuse(gate_.end_round(), why.code == errc::unavailable ? no_leader : why);
  start_round();
}

void query_loop::on_timer() {
  refuse_late();
  end_outdated_queries();
  check_callers();
  wake(watches_.due(host_.now()), UINT64_MAX);
  if (!continuing_)  // or each call would add a slice to every turn
    run_ready();
}

// The raft_peer goes on asking for longer than these are waited for.
void query_loop::refuse_late() {
  const auto now = host_.now();
  while (!deadlines_at_gate_.empty() && deadlines_at_gate_.begin()->first <= now) {
    const auto id = deadlines_at_gate_.begin()->second;
    // One that the leader has confirmed was waiting only for this thread.
    const bool is_released =
        std::any_of(ready_.begin(), first_woken(ready_),
                    [id](const ready& one) { return one.at_gate->value == id.value; });
    if (is_released) {
      admission::report_shed(admission::shed_cause::readers);
      refuse({id}, admission::shed_failure(admission::request_class::read));
    } else if (leads_.is_behind()) {
      refuse({id}, messages::catch_up_timed_out());
    } else {
      refuse({id}, no_leader);
    }
  }
}

// A server that has lost its leader would keep changes from these for their whole wait.
void query_loop::end_outdated_queries() {
  const auto now = host_.now();
  if (!lag_check_at_ || *lag_check_at_ > now)
    return;
  lag_check_at_.reset();
  if (waiting_.empty() && at_gate_.empty())
    return;
  const auto until_outdated = limits::outdated_after - leads_.last_contact();
  lag_check_at_ = now + std::max(lag_check_interval, until_outdated);
  if (!is_outdated(leads_))
    return end_future_queries();
  const auto why = outdated_failure();
  std::vector<read_id> at_gate;
  for (const auto& [id, one] : at_gate_) {
    if (one->context().needs_current() ||
        (one->options().min_index() > 0 && one->options().has_lookup()))
      at_gate.push_back({id});
  }
  refuse(at_gate, why);
  std::erase_if(waiting_, [&](const auto& entry) {
    const auto& [id, one] = entry;
    if (!one->context().needs_current() && !reports_outages(*one))
      return false;
    watches_.remove({id});
    one->given_up = true;
    one->fail(why);
    return true;
  });
  if (lags_behind_leader(leads_))
    leave_for_current_server(now);
}

void query_loop::leave_for_current_server(time_point now) {
  for (auto next = at_gate_.begin(); next != at_gate_.end();) {
    if (const auto& [id, one] = *next++; one->reroute(now))
      take_from_gate({id});
  }
  std::vector<watch_id> ended;
  std::erase_if(waiting_, [&](const auto& entry) {
    const auto& [id, one] = entry;
    if (one->reroute(now)) {
      watches_.remove({id});
      return true;
    }
    // It returns as if its wait were over, and the router forwards the next one.
    if (!one->context().this_node() && !one->is_beside) {
      one->deadline = now;
      ended.push_back({id});
    }
    return false;
  });
  wake(ended, UINT64_MAX);
}

// An index beyond a current server's comes from a lost state. The interval of the lag check paces a
// client that keeps sending it.
void query_loop::end_future_queries() {
  const auto reached = leads_.shown_index();
  if (reached == 0 || std::exchange(highest_index_, 0) <= reached)
    return;
  std::vector<watch_id> ahead;
  for (const auto& [id, one] : waiting_) {
    if (one->options().min_index() <= reached)
      continue;
    if (one->is_beside) {
      highest_index_ = std::max(highest_index_, one->options().min_index());
    } else {
      one->deadline = host_.now();
      ahead.push_back({id});
    }
  }
  wake(ahead, UINT64_MAX);
}

void query_loop::close() {
  stop_watching_keys();
  timer_.cancel();
  // To another node that waits here this means: ask somebody else.
  refuse(gate_.all(), no_leader);
  for (const auto& [id, one] : waiting_) {
    watches_.remove({id});
    one->given_up = true;
    one->fail(no_leader);
  }
  waiting_.clear();
  ready_.clear();
  txn_.reset();
}

// -- the gate -----------------------------------------------------------------------

void query_loop::start_round() {
  if (const auto round = gate_.start_round())
    host_.ask_read_index(round->always_confirm);
}

void query_loop::refuse(const std::vector<read_id>& reads, const failure& why) {
  for (const auto id : reads) {
    if (const auto one = take_from_gate(id))
      one->fail(why);
  }
}

std::unique_ptr<pending_query> query_loop::take_from_gate(read_id id) {
  auto found = at_gate_.extract(id.value);
  if (found.empty())
    return nullptr;  // cancelled
  deadlines_at_gate_.erase({found.mapped()->gate_until, id});
  const auto named = tickets_at_gate_.find(found.mapped()->context().ticket());
  if (named != tickets_at_gate_.end() && named->second == id)
    tickets_at_gate_.erase(named);
  return std::move(found.mapped());
}

// -- running --------------------------------------------------------------------------

void query_loop::wake(const std::vector<watch_id>& touched, std::uint64_t from) {
  for (const auto id : touched) {
    const auto found = waiting_.find(id.value);
    ensure(found != waiting_.end());
    auto& one = *found->second;
    one.touched = true;
    if (one.is_beside)
      continue;
    one.touched_from = one.queued ? std::min(one.touched_from, from) : from;
    if (std::exchange(one.queued, true))
      continue;
    ready_.push_back({.at_gate = std::nullopt, .watch = id});
  }
}

void query_loop::run_ready() {
  continuing_ = false;
  if (!ready_.empty()) {
    const auto txn = begin_read();
    if (!txn)
      return fail_ready(txn.error());
    // A slice of each kind, so that neither starves the other.
    for (const bool of_woken : {false, true}) {
      std::size_t rows = 0;
      for (std::size_t ran = 0; ran < queries_a_turn && rows < slice_rows; ++ran) {
        const auto place = of_woken ? first_woken(ready_) : ready_.begin();
        if (place == ready_.end() || place->at_gate.has_value() == of_woken)
          break;
        const ready next = *place;
        ready_.erase(place);
        limit_query();
        run_one(next, **txn);
        rows += rows_a_turn - txn_->rows_left();
      }
    }
    end_read();
  }
  report_backlog();
  if (ready_.empty()) {
    arm_timer();
  } else if (!std::exchange(continuing_, true)) {
    host_.continue_later();
  }
}

// Admission does not count watches as in flight, so it would let them pile up here.
void query_loop::report_backlog() {
  const auto released = static_cast<std::size_t>(first_woken(ready_) - ready_.begin());
  const bool is_backlogged = released > queries_a_turn;
  if (std::exchange(is_backlogged_, is_backlogged) != is_backlogged)
    admission::count_backlogged_reader(is_backlogged);
}

void query_loop::run_one(const ready& next, const storage::read_transaction& txn) {
  if (next.at_gate)
    run_released(*next.at_gate, txn);
  else
    run_woken(next.watch, txn);
}

void query_loop::run_released(read_id id, const storage::read_transaction& txn) {
  auto one = take_from_gate(id);
  if (!one)
    return;
  const auto found = may_join_another(one->options()) && is_asked_beside(shared_question(*one))
                         ? outcome::too_large
                         : try_answer(*one, txn);
  if (found == outcome::answered)
    return;
  limit_query();
  watch_interest interest;
  if (!completes(fault_area::read, one->name(), [&] { interest = one->interest(txn); }))
    return one->fail(internal_error());
  if (found == outcome::too_large)
    answer_beside(std::move(one), interest);
  else
    wait_for_change(std::move(one), interest);
}

void query_loop::run_woken(watch_id id, const storage::read_transaction& txn) {
  const auto found = waiting_.find(id.value);
  if (found == waiting_.end())
    return;  // cancelled
  if (may_join_another(found->second->options()) && follows_another(id))
    return;
  found->second->queued = false;
  const auto ended = try_answer(*found->second, txn);
  if (ended != outcome::answered) {
    found->second->forget_answer();
    if (ended == outcome::too_large)
      run_beside(id);
    return;
  }
  watches_.remove(id);
  waiting_.erase(id.value);
}

query_loop::outcome query_loop::try_answer(pending_query& one,
                                           const storage::read_transaction& txn) {
  std::uint64_t found_at = 0;
  if (!completes(fault_area::read, one.name(), [&] { found_at = one.run(txn); })) {
    one.fail(internal_error());
    return outcome::answered;
  }
  if (const auto& broken = txn.failed()) {
    one.fail(*broken);
    return outcome::answered;
  }
  if (txn.rows_left() == 0)
    return outcome::too_large;
  const auto min_index = one.options().min_index();
  if (min_index != 0 && found_at <= min_index && !one.is_urgent() && host_.now() < one.deadline)
    return outcome::unchanged;
  one.deliver(meta(found_at, one.consistency));
  return outcome::answered;
}

void query_loop::fail_ready(const failure& why) {
  for (const auto& next : std::exchange(ready_, {})) {
    if (next.at_gate) {
      refuse({*next.at_gate}, why);
    } else if (auto found = waiting_.extract(next.watch.value); !found.empty()) {
      watches_.remove(next.watch);
      found.mapped()->fail(why);
    }
  }
  report_backlog();
  arm_timer();
}

// Set anew only for something earlier: woken for nothing it looks again.
void query_loop::arm_timer() {
  auto next = watches_.next_deadline();
  if (!deadlines_at_gate_.empty())
    next = std::min(next.value_or(time_point::max()), deadlines_at_gate_.begin()->first);
  if (const auto due =
          callers_.size() != 0 ? callers_.due(host_.now(), unix_now_ns()) : std::nullopt)
    next = std::min(next.value_or(time_point::max()), *due);
  if (lag_check_at_)
    next = std::min(next.value_or(time_point::max()), *lag_check_at_);
  if (next)
    timer_.fire_by(*next);
}

}  // namespace troupe::actors::reads
