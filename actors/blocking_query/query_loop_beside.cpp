// Queries that look at more than a turn of the thread allows: they are run once more, as a whole,
// on another thread. Many may ask for the same large list at once: one of them finds it, and the
// others wait for that.
#include <utility>

#include "actors/blocking_query/query_loop.hpp"
#include "actors/rpc/admission/admission_queue.hpp"
#include "actors/rpc/filter_deadline.hpp"
#include "actors/runtime/isolation.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits.hpp"

namespace troupe::actors::reads {

using messages::failure;

namespace {

// A blocking query has the usual time for a response after its wait.
filter_deadline::clock::time_point filter_deadline_of(const pending_query& one, time_point now) {
  if (one.options().filter().empty() || one.gate_until == time_point::max())
    return filter_deadline::clock::time_point::max();
  const auto until = one.options().min_index() == 0
                         ? one.gate_until
                         : one.deadline + messages::limits::patience_default;
  return filter_deadline::clock::now() + (until - now);
}

}  // namespace

struct query_loop::beside {
  std::shared_ptr<pending_query> one;
  std::uint64_t question;
  bool is_due;  // it is answered, changed or not
  filter_deadline::clock::time_point filter_until;
  std::uint64_t found_at = 0;
  std::optional<failure> broken = {};
  filter_deadline::clock::time_point queued_at = filter_deadline::clock::now();

  bool is_answer() const { return is_due || found_at > one->options().min_index(); }
  void run(const storage::environment& state);
};

// The state may be a newer one than the query was let in with, which is as good. What is no answer
// is freed here: that, too, takes its time.
void query_loop::beside::run(const storage::environment& state) {
  // Its caller would time out while it runs. A blocking query loses nothing by waiting.
  if (one->options().min_index() == 0 &&
      filter_deadline::clock::now() - queued_at > admission::admission_wait_max) {
    messages::limit_reached<"admission_wait_max">();
    admission::report_shed(admission::shed_cause::readers);
    broken = admission::shed_failure(admission::request_class::read);
    return;
  }
  auto txn = storage::read_transaction::open(state);
  if (!txn) {
    broken = txn.error();
    return;
  }
  txn->stop_when(one->given_up);
  const filter_deadline deadline(filter_until, &one->given_up);
  found_at = one->run(*txn);
  is_due = is_due || one->is_urgent();
  broken = txn->failed();
  // One match may run so far past the deadline that the caller has given up as well.
  if (deadline.has_stopped() && filter_deadline::clock::now() >= filter_until)
    broken = filter_timed_out();
  if (!one->given_up && !broken)
    one->write_beside(*txn);
  if (one->given_up || broken || !is_answer())
    one->forget_answer();
}

void query_loop::answer_beside(std::unique_ptr<pending_query> large,
                               const watch_interest& interest) {
  if (const auto id = watch(std::move(large), interest))
    run_beside(*id);
}

// After an exception the query runs alone, and fails there if the cause remains.
std::uint64_t query_loop::shared_question(const pending_query& one) {
  std::uint64_t question = 0;
  return completes(fault_area::read, one.name(), [&] { question = one.question(); }) ? question : 0;
}

// Whether another one looks for the same. No change need wake it meanwhile.
bool query_loop::follows_another(watch_id id) {
  auto& one = *waiting_.at(id.value);
  const auto others = followed_.find(shared_question(one));
  if (others == followed_.end())
    return false;
  one.queued = true;
  others->second.late.push_back(id);
  return true;
}

// Its watch stands meanwhile, so no change is missed; its deadline does not, for it is busy.
void query_loop::run_beside(watch_id id, std::vector<watch_id> with) {
  if (!follows_another(id))
    lead_beside(id, with);
  // What they may see has changed since they asked, so each has to look for itself.
  for (const auto other : with)
    run_beside(other);
}

// Takes those along who ask the same.
void query_loop::lead_beside(watch_id id, std::vector<watch_id>& with) {
  watches_.set_deadline(id, std::nullopt);
  const auto& one = waiting_.at(id.value);
  one->queued = false;
  std::uint64_t question = 0;
  (void)completes(fault_area::read, one->name(), [&] { question = one->begin_beside(); });
  if (is_asked_beside(question))
    question = 0;  // its rights have changed this very moment, to those of another who looks
  if (question != 0)
    followed_[question].in_time = std::exchange(with, {});
  one->is_beside = true;
  one->touched = false;
  const bool is_due = one->options().min_index() == 0 || host_.now() >= one->deadline;
  const auto filter_until = filter_deadline_of(*one, host_.now());
  const auto ran = std::make_shared<beside>(beside{one, question, is_due, filter_until});
  host_.run_beside(
      [ran, &state = state_] {
        if (!completes(fault_area::read, ran->one->name(), [&] { ran->run(state); }))
          ran->broken = internal_error();
      },
      [this, id, ran] { on_run_beside(id, *ran); });
}

void query_loop::on_run_beside(watch_id id, const beside& ran) {
  auto& one = *ran.one;
  answer_followers(ran, one.end_beside());
  if (!waiting_.contains(id.value))
    return;  // cancelled
  one.is_beside = false;
  if (!ran.broken && !ran.is_answer()) {
    one.forget_answer();
    if (one.touched)
      return run_beside(id);
    watches_.set_deadline(id, one.deadline);
    return arm_timer();
  }
  if (ran.broken) {
    one.fail(*ran.broken);
  } else {
    auto how = meta(ran.found_at, one.consistency);
    how.set_is_large(true);
    one.deliver(std::move(how));
  }
  watches_.remove(id);
  waiting_.erase(id.value);
}

// Who asked before the look began takes what it found. Whoever came later might miss a write that
// was acknowledged before they asked: they look once more, again one for all.
void query_loop::answer_followers(const beside& leader, bool is_for_all) {
  auto others = followed_.extract(leader.question);
  if (others.empty())
    return;
  auto& [in_time, late] = others.mapped();
  for (const auto id : in_time) {
    const auto found = waiting_.find(id.value);
    if (found == waiting_.end())
      continue;  // cancelled
    auto& one = *found->second;
    const auto min_index = one.options().min_index();
    if (is_for_all && shared_question(one) == leader.question &&
        (leader.found_at > min_index || host_.now() >= one.deadline)) {
      one.adopt(*leader.one);
      one.deliver(meta(leader.found_at, one.consistency));
      watches_.remove(id);
      waiting_.erase(found);
    } else {
      late.push_back(id);
    }
  }
  std::erase_if(late, [this](watch_id id) { return !waiting_.contains(id.value); });
  if (late.empty())
    return;
  if (is_known(*waiting_.at(late.front().value))) {
    for (const auto id : late)
      ready_.push_back({.at_gate = std::nullopt, .watch = id});
    if (!std::exchange(continuing_, true))
      host_.continue_later();
    return;
  }
  const auto next = late.front();
  late.erase(late.begin());
  run_beside(next, std::move(late));
}

bool query_loop::is_known(const pending_query& one) {
  const auto txn = begin_read();
  bool is_so = false;
  if (txn)
    (void)completes(fault_area::read, one.name(), [&] { is_so = one.is_known(**txn); });
  end_read();
  return is_so;
}

}  // namespace troupe::actors::reads
