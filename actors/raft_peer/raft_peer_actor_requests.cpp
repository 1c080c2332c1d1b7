// The raft_peer's proposals and reads, from their arrival to their response.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/leadership_lost.hpp"
#include "actors/raft_peer/raft_peer_actor.hpp"
#include "actors/raft_peer/write_admission.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/failure_text.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/raft.hpp"
#include "storage/log_command.hpp"

namespace troupe::actors::raft {

using messages::errc;
using messages::failure;

namespace {

failure no_leader() {
  return {errc::no_leader, "No cluster leader"};
}

failure overloaded() {
  return {errc::unavailable, "too many requests are waiting for the Raft log"};
}

m::ReadIndexReply read_index_reply(messages::log_index index) {
  m::ReadIndexReply reply;
  reply.set_index(index.value);
  return reply;
}

failure feature_level_refusal(unsigned needed) {
  if (needed > m::compatible_feature_level)
    return m::needs_finalized_upgrade();
  return {errc::unknown_request,
          "a server in this datacenter runs a version that does not support this operation: "
          "upgrade all servers first",
          m::error_reason::servers_not_upgraded};
}

template <class Promise>
void refuse(Promise& promise, const failure& why) {
  promise.deliver(to_caf(why));
}

}  // namespace

caf::result<m::CommandResult> raft_peer_state::on_propose(const m::Propose& request) {
  if (proposals_.size() + held_proposals_.size() >=
      messages::limits::raft_proposals_in_flight_max) {
    messages::limit_reached<"raft_proposals_in_flight_max">();
    return to_caf(overloaded());
  }
  const auto oldest =
      std::min(proposals_.empty() ? proposed_bytes_ : proposals_.front().offset,
               held_proposals_.empty() ? proposed_bytes_ : held_proposals_.front().offset);
  if (proposed_bytes_ - oldest >= messages::limits::raft_proposal_bytes_max) {
    messages::limit_reached<"raft_proposal_bytes_max">();
    return to_caf(overloaded());
  }
  // A proposal that waits for an election is judged too, since this server may win it.
  if (const auto leader = core_->status().leader; !leader || leader == settings_->options.self) {
    if (const auto admitted = admit_write(request, proposed_bytes_ - oldest, node_.leads->space(),
                                          settings_->machine->state());
        !admitted &&
        !(core_->is_handing_over() && admitted.error().reason == m::error_reason::disk_full))
      return to_caf(admitted.error());
  }
  auto data = storage::to_log(request.command());
  if (!data)
    return to_caf(data.error());
  if (request.has_author() && core_->configuration().feature_level() >= m::kv_history_feature_level)
    storage::add_author(*data, request.author());
  auto promise = self_->make_response_promise<m::CommandResult>();
  const auto hold = std::min<std::chrono::nanoseconds>(
      node_.hold_timeout, patience_passed_on(patience_of(request, node_.hold_timeout)));
  tell_time();
  const auto offset = std::exchange(proposed_bytes_, proposed_bytes_ + data->size());
  propose({*std::move(data), promise, now() + hold, metrics_->time_of(request.command()), now(),
           storage::needed_vocabulary(request.command()), offset, request.only_in_term()});
  flush_soon();
  return promise;
}

caf::result<m::ReadIndexReply> raft_peer_state::on_read_index(const m::ReadIndexQuery& query) {
  if (reads_.size() + held_reads_.size() + ready_reads_.size() >=
      messages::limits::raft_reads_waiting_max) {
    messages::limit_reached<"raft_reads_waiting_max">();
    return to_caf(overloaded());
  }
  auto promise = self_->make_response_promise<m::ReadIndexReply>();
  read wanted{query.always_confirm(), promise, now() + node_.hold_timeout, query.forwarded()};
  wanted.leadership_only = query.leadership_only();
  if (query.local())
    answer_locally(std::move(wanted));
  else
    ask_read(std::move(wanted));
  flush_soon();
  return promise;
}

void raft_peer_state::propose(held_proposal wanted) {
  const auto status = core_->status();
  if (core_->is_handing_over() && wanted.deadline > now()) {
    held_proposals_.push_back(std::move(wanted));
    return;
  }
  if (status.role != role_name::leader) {
    if (status.leader)
      refuse(wanted.promise, {errc::not_leader, status.leader->value});
    else
      held_proposals_.push_back(std::move(wanted));
    return;
  }
  if (wanted.only_in_term != 0 && wanted.only_in_term != status.term.value)
    return refuse(wanted.promise, {errc::not_leader, ""});
  if (wanted.feature_level > core_->common_vocabulary())
    return refuse(wanted.promise, feature_level_refusal(wanted.feature_level));
  propose_cluster_id();
  auto index = core_->propose(std::move(wanted.command));
  if (!index)
    return refuse(wanted.promise, index.error());
  metrics_->applies.add();
  proposals_.push_back({{*index, status.term},
                        std::move(wanted.promise),
                        wanted.measure,
                        wanted.since,
                        now(),
                        wanted.offset});
}

void raft_peer_state::ask_read(read wanted) {
  const auto status = core_->status();
  if (status.role != role_name::leader) {
    if (wanted.forwarded || wanted.leadership_only)
      refuse(wanted.promise, {errc::not_leader, status.leader ? status.leader->value : ""});
    else if (status.leader && now() >= wanted.not_before)
      ask_leader(status.leader->value, std::move(wanted));
    else
      held_reads_.push_back(std::move(wanted));
    return;
  }
  const read_ticket ticket{++last_ticket_};
  if (auto asked = core_->read_index(ticket, wanted.always_confirm, now()); !asked)
    refuse(wanted.promise, asked.error());
  else
    reads_.emplace(ticket.value, std::move(wanted));
}

// A read may be asked again as often as its time allows.
void raft_peer_state::ask_leader(const std::string& leader, read wanted) {
  constexpr auto pause = std::chrono::milliseconds(25);
  const auto again = [this, pause](read refused) {
    refused.not_before = now() + pause;
    held_reads_.push_back(std::move(refused));
    arm_timer();
  };
  const auto peer = node_.find_server ? node_.find_server(leader) : std::nullopt;
  if (!peer)
    return again(std::move(wanted));
  m::ReadIndexQuery query;
  query.set_always_confirm(wanted.always_confirm);
  query.set_forwarded(true);
  const auto ticket = ++last_ticket_;
  forwarded_reads_.emplace(ticket, forwarded_read{leader, std::move(wanted)});
  // The link times out if the leader falls silent.
  self_->request(*peer, caf::infinite, std::move(query))
      .then(
          [this, ticket](const m::ReadIndexReply& reply) {
            const auto sent = forwarded_reads_.extract(ticket);
            if (sent.empty())
              return;
            ready_reads_.emplace(messages::log_index{reply.index()},
                                 std::move(sent.mapped().wanted));
            answer_applied_reads();
            arm_timer();
          },
          [this, again, ticket](const caf::error& why) {
            if (const auto sent = forwarded_reads_.extract(ticket)) {
              is_leader_unreachable_ = from_caf(why).code == errc::not_sent;
              again(std::move(sent.mapped().wanted));
            }
          });
}

// A follower that hears its leader but cannot reach it can confirm no read. Until a probe succeeds
// it lets its state count as outdated, so that requests move.
void raft_peer_state::probe_leader(const std::string& leader) {
  const auto peer = node_.find_server(leader);
  if (!peer || std::exchange(is_probing_leader_, true))
    return;
  self_->request(*peer, caf::infinite, as_this_node<m::RaftStatusQuery>())
      .then([this](const m::RaftStatus&) { is_probing_leader_ = is_leader_unreachable_ = false; },
            [this](const caf::error&) { is_probing_leader_ = false; });
}

// A slow link to the previous leader times out long after the election, and each reader's later
// reads would queue behind the one in flight.
void raft_peer_state::retry_forwarded_reads(const std::string& new_leader) {
  for (auto each = forwarded_reads_.begin(); each != forwarded_reads_.end();) {
    const auto sent = each++;
    if (sent->second.leader == new_leader)
      continue;
    held_reads_.push_back(std::move(sent->second.wanted));
    forwarded_reads_.erase(sent);
  }
}

// A leader was won or heard of: what waited for one goes on, or is told whom to ask.
void raft_peer_state::serve_held() {
  if (!core_->status().leader || core_->is_handing_over() ||
      (held_proposals_.empty() && held_reads_.empty()))
    return;
  bool asked = !held_proposals_.empty();
  for (auto& wanted : std::exchange(held_proposals_, {}))
    propose(std::move(wanted));
  for (auto& wanted : std::exchange(held_reads_, {})) {
    asked = asked || now() >= wanted.not_before;
    ask_read(std::move(wanted));
  }
  if (asked)
    flush_soon();
}

void raft_peer_state::expire_held() {
  const auto at = now();
  for (; !held_proposals_.empty() && held_proposals_.front().deadline <= at;
       held_proposals_.pop_front()) {
    messages::limit_reached<"rpc_hold_timeout">();
    refuse(held_proposals_.front().promise, no_leader());
  }
  std::erase_if(held_reads_, [&](read& wanted) {
    if (wanted.deadline > at)
      return false;
    messages::limit_reached<"rpc_hold_timeout">();
    refuse(wanted.promise, no_leader());
    return true;
  });
  for (auto each = ready_reads_.begin(); each != ready_reads_.end();) {
    const auto ready = each++;
    if (ready->second.deadline > at)
      continue;
    refuse(ready->second.promise, m::catch_up_timed_out());
    ready_reads_.erase(ready);
  }
}

// Another leader may still commit them: nobody knows what becomes of them.
void raft_peer_state::fail_proposals_after(messages::log_index index) {
  for (; !proposals_.empty() && proposals_.back().position.index > index; proposals_.pop_back())
    refuse(proposals_.back().promise, leadership_lost());
}

void raft_peer_state::leave_writers(const m::ApplyEntries& batch) {
  for (int place = 0; place < batch.entries_size() && !proposals_.empty(); ++place) {
    const auto& entry = batch.entries(place);
    if (proposals_.front().position.index.value != entry.index())
      continue;
    auto proposal = std::move(proposals_.front());
    proposals_.pop_front();
    if (proposal.position.term.value == entry.term())
      settings_->awaited->push_back({static_cast<std::size_t>(place), std::move(proposal.promise),
                                     proposal.measure, proposal.since});
    else  // another leader's entry took its place
      refuse(proposal.promise, leadership_lost());
  }
}

void raft_peer_state::answer_reads(raft_output& output) {
  for (const auto& ready : output.reads_ready) {
    auto found = reads_.extract(ready.ticket.value);
    if (found.empty())
      continue;
    auto& wanted = found.mapped();
    // Neither kind reads this server's newest state, so neither waits for its disk.
    const auto own_term = core_->own_term_index();
    if (wanted.forwarded || (wanted.leadership_only && own_term.value > 0 && applied_ >= own_term))
      wanted.promise.deliver(read_index_reply(ready.index));
    else
      ready_reads_.emplace(ready.index, std::move(wanted));
  }
  for (const auto& ticket : output.reads_failed) {  // a read may be asked again, unlike a proposal
    auto found = reads_.extract(ticket.value);
    if (!found.empty())
      held_reads_.push_back(std::move(found.mapped()));
  }
  answer_applied_reads();
}

void raft_peer_state::answer_applied_reads() {
  while (!ready_reads_.empty() && ready_reads_.begin()->first <= applied_) {
    if (!node_.leads->is_complete()) {  // the reader is about to look its token up
      core_->on_read_confirmed(ready_reads_.begin()->first);
      update_identity();
      publish_freshness();
    }
    ready_reads_.begin()->second.promise.deliver(read_index_reply(ready_reads_.begin()->first));
    ready_reads_.erase(ready_reads_.begin());
  }
}

}  // namespace troupe::actors::raft
