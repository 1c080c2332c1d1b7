#include "tests/simulation/requests/workload.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "actors/authorization/own_request.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/session/requests.hpp"
#include "messages/command.pb.h"
#include "messages/failure_text.hpp"

namespace troupe::simulation {

using namespace std::chrono_literals;
namespace m = messages;

namespace {

constexpr duration session_ttl = 4s;

m::Propose put(const std::string& key, const std::string& value) {
  m::Propose write;
  write.mutable_command()->mutable_kv()->mutable_entry()->set_key(key);
  write.mutable_command()->mutable_kv()->mutable_entry()->set_value(value);
  return write;
}

m::KvGet get(const std::string& key, m::Consistency mode) {
  m::KvGet read;
  read.set_key(key);
  read.mutable_options()->set_consistency(mode);
  return read;
}

m::Propose create_token(const std::string& policy) {
  auto write = actors::as_this_node<m::Propose>();
  auto& wanted = *write.mutable_command()->mutable_acl()->mutable_token_set();
  wanted.set_create(true);
  wanted.mutable_token()->add_policies()->set_id(policy);
  return write;
}

bool may_have_run(const m::failure& why) {
  using enum m::errc;
  return why.code != no_leader && why.code != not_leader && why.code != not_sent &&
         why.code != overloaded && why.code != forbidden;
}

}  // namespace

// With the application's token, unless it names another caller.
template <class Request, class Then>
void workload::send(host at, const std::string& name, Request request, Then then) {
  auto& through = agents_[at];
  if (through.running.is_dead())
    return;
  if (request.context().caller_case() == m::RequestContext::CALLER_NOT_SET)
    request.mutable_context()->set_token(secret_);
  // A write that is on its way when a link breaks has an unknown outcome, and is not repeated.
  constexpr bool is_repeatable = !std::is_same_v<Request, m::Propose>;
  const bool must_succeed =
      agents_.reaches_quorum(at) &&
      (is_repeatable || world_.now() >= agents_.stable_since() + recovery_time);
  const auto open =
      open_.insert(open_.end(), {name, at, &through, world_.now(), is_repeatable, must_succeed});
  through.request(below(world_.random(), 4), std::move(request), [=, this](const auto& outcome) {
    judge(*open, outcome ? nullptr : &outcome.error());
    open_.erase(open);
    then(outcome);
  });
}

template <class Request>
auto workload::await(Request request) {
  std::optional<m::result<actors::answer_to<Request>>> outcome;
  agents_[0].request(0, actors::as_this_node(std::move(request)),
                     [&](auto ended) { outcome = std::move(ended); });
  for (const auto end = world_.now() + 30s; !outcome && world_.step(end);) {
  }
  if (!outcome || !*outcome)
    world_.fail("a healthy cluster failed a request: " +
                (outcome ? m::text_of(outcome->error()) : "no response"));
  return **std::move(outcome);
}

void workload::judge(const call& ended, const m::failure* why) {
  const auto text = fmt::format("{} at {} from {:.4f}: {}", ended.name, name_of(ended.at),
                                ended.began / 1.0s, why != nullptr ? m::text_of(*why) : "ok");
  world_.trace(text);
  if (!ended.must_succeed || ended.began < agents_.stable_since())
    return;
  ++judged_;
  if (why != nullptr && why->code != m::errc::forbidden)  // each client judges denials itself
    world_.fail("availability: " + text);
}

void workload::repeat(duration period, const std::function<void()>& work) {
  world_.after(between(world_.random(), period / 2, period * 3 / 2), [=, this] {
    if (is_ending_)
      return;
    work();
    repeat(period, work);
  });
}

workload::workload(universe& world, cluster& agents) : world_(world), agents_(agents) {
  set_up();
  for (host at = 0; at < hosts; ++at) {
    repeat(2s, [=, this] { write_register(at); });
    repeat(at == remote ? 300ms : 1s, [=, this] { write_once(at); });
    repeat(5s, [=, this] { write_without_token(at); });
    repeat(500ms, [=, this] {
      read_register(at, static_cast<m::Consistency>(below(world_.random(), 3)));
    });
    repeat(700ms, [=, this] { use_token(at); });
    repeat(1s, [=, this] { renew_session(at); });
    for (const auto mode : {m::LEADER, m::CONSISTENT, m::STALE}) {
      for (const auto* key : {"register", "quiet"})
        watches_.push_back({at, below(world_.random(), 4), mode, key});
    }
  }
  for (host at = 0; at < servers; ++at)
    watches_.push_back({at, 0, m::LEADER, "register", true});
  repeat(3s, [this] { rotate_token(); });
  repeat(100ms, [this] { check_progress(); });
  repeat(500ms, [this] {  // a client hangs up, and comes back
    auto& one =
        *std::next(watches_.begin(), static_cast<int>(below(world_.random(), watches_.size())));
    if (one.query.ticket() != 0)
      one.through->cancel(one.router, one.cancelled = one.query.ticket());
  });
}

void workload::set_up() {
  while (!agents_.leader() && world_.step(30s)) {
  }
  m::Propose write;
  auto& policy = *write.mutable_command()->mutable_acl()->mutable_policy_set();
  policy.set_create(true);
  policy.mutable_policy()->set_name("application");
  policy.mutable_policy()->set_rules(
      R"(key_prefix "" { policy = "write" } session_prefix "" { policy = "write" } )"
      R"(node_prefix "" { policy = "write" } service_prefix "" { policy = "write" })");
  policy_ = await(write).acl().policy().id();
  secret_ = await(create_token(policy_)).acl().token().secret_id();
  write.mutable_command()->mutable_register_()->set_node("node");
  write.mutable_command()->mutable_register_()->set_address("192.0.2.1");
  await(write);
  await(put("quiet", "1"));
  note_version(await(put("register", "first")).index(), "first");
}

// -- what must have happened by now --

void workload::check_progress() {
  const auto now = world_.now();
  const auto since = agents_.stable_since();
  for (auto& each : open_) {
    each.must_succeed = each.must_succeed && each.began >= since && agents_.reaches_quorum(each.at);
    if (each.must_succeed && now > std::max(each.began, agents_.calm_since()) + recovery_time)
      world_.fail(fmt::format("availability: {} at {} from {:.4f} is still waiting", each.name,
                              name_of(each.at), each.began / 1.0s));
  }
  const auto old = std::ranges::find_if(
      versions_.rbegin(), versions_.rend(),
      [&](const auto& version) { return version.second <= now - recovery_time; });
  for (auto& each : watches_) {
    continue_watch(each);
    if (each.key != "register" || old == versions_.rend() ||
        now < agents_.calm_since() + recovery_time || !agents_.reaches_quorum(each.at))
      continue;
    if (each.seen < old->first)
      world_.fail(
          fmt::format("freshness: a {} watch at {} has index {}, but {} was known at {:.3f}",
                      m::Consistency_Name(each.mode), name_of(each.at), each.seen, old->first,
                      old->second / 1.0s));
  }
}

void workload::finish() {
  is_ending_ = true;
  for (const auto end = world_.now() + 15s; world_.step(end);) {
    std::erase_if(open_, [](const call& each) { return each.through->running.is_dead(); });
    if (open_.empty())
      break;
  }
  if (!open_.empty())
    world_.fail(
        fmt::format("{} at {} got no response", open_.front().name, name_of(open_.front().at)));
  m::KvList list;
  list.set_prefix("once/");
  const auto stored = await(list);
  for (const auto& entry : stored.entries()) {
    if (entry.create_index() != entry.modify_index())
      world_.fail("a write was applied twice: " + entry.key());
    note_version(0, entry.value());
  }
  for (const auto& [value, outcome] : writes_) {
    if (outcome == fate::applied && !index_of_.contains(value))
      world_.fail("an acknowledged write is lost: " + value);
    if (outcome == fate::not_applied && index_of_.contains(value))
      world_.fail("a refused write was applied: " + value);
  }
}

// -- keys --

// The log index orders the writes, so linearizability needs no search. Index 0: not the register's.
void workload::note_version(std::uint64_t index, const std::string& value) {
  if (index_of_.try_emplace(value, index).first->second != index)
    world_.fail("a write was applied twice: " + value);
  if (index != 0)
    versions_.try_emplace(index, world_.now());
}

void workload::write_register(host at) {
  const auto value = fmt::format("write {}", writes_.size());
  writes_[value] = fate::unknown;
  send(at, value, put("register", value),
       [=, this, known = versions_.rbegin()->first](const auto& outcome) {
         if (!outcome)
           return void(writes_[value] =
                           may_have_run(outcome.error()) ? fate::unknown : fate::not_applied);
         if (outcome->index() <= known)
           world_.fail("linearizability: " + value + " precedes an earlier write");
         note_version(outcome->index(), value);
       });
}

void workload::write_once(host at) {
  const auto value = fmt::format("write {}", writes_.size());
  writes_[value] = fate::unknown;
  send(at, value, put("once/" + value, value), [=, this](const auto& outcome) {
    if (outcome || !may_have_run(outcome.error()))
      writes_[value] = outcome ? fate::applied : fate::not_applied;
    if (!outcome && outcome.error().code == m::errc::forbidden)
      world_.fail("access: a valid token was denied " + value);
  });
}

// A relay must not lend its own permissions.
void workload::write_without_token(host at) {
  const auto value = fmt::format("anonymous write {}", writes_.size());
  writes_[value] = fate::not_applied;
  auto write = put("once/" + value, value);
  write.mutable_context()->set_token("");
  send(at, value, std::move(write), [](const auto& /*outcome*/) {});
}

void workload::read_register(host at, m::Consistency mode) {
  auto known = versions_.rbegin()->first;
  if (mode == m::STALE) {  // what every server has shown
    for (host server = 0; server < servers; ++server)
      known = std::min(known, agents_[server].leads.shown_index());
    const auto next = versions_.upper_bound(known);
    known = next == versions_.begin() ? 0 : std::prev(next)->first;
  }
  const auto name = m::Consistency_Name(mode) + " read";
  send(at, name, get("register", mode), [=, this](const auto& outcome) {
    if (!outcome)
      return;
    const auto index = outcome->entries().empty() ? 0 : outcome->entries(0).modify_index();
    if (index < known)
      world_.fail(fmt::format("linearizability: a {} at {} has index {} after {}", name,
                              name_of(at), index, known));
    if (index != 0)
      note_version(index, outcome->entries(0).value());
  });
}

void workload::continue_watch(watch& watching) {
  auto& through = agents_[watching.at];
  if (std::exchange(watching.through, &through) != &through)
    watching.query.resend();
  if (watching.query.due() > actors::steady_now() || is_ending_)
    return;
  auto read = get(watching.key, watching.mode);
  read.mutable_context()->set_token(secret_);
  if (watching.is_own)
    read.mutable_context()->set_this_node(true);
  read.mutable_options()->set_wait_ms(60'000);
  watching.query.start(read);
  read.mutable_context()->clear_seen();  // an HTTP client has only the index
  through.request(watching.router, std::move(read), [this, &watching](const auto& outcome) {
    const auto text = fmt::format(
        "{} watch of {} at {}: {}", m::Consistency_Name(watching.mode), watching.key,
        name_of(watching.at),
        outcome ? std::to_string(outcome->meta().index()) : m::text_of(outcome.error()));
    world_.trace(text);
    if (!outcome) {
      if (outcome.error().detail == actors::cancelled().detail &&
          watching.cancelled != watching.query.ticket())
        world_.fail("a query was canceled in another's place: " + text);
      return watching.query.on_failure(outcome.error(), actors::steady_now());
    }
    watching.seen = outcome->meta().index();
    watching.query.on_response(actors::position_of(outcome->meta()));
    continue_watch(watching);
  });
}

// -- tokens --

void workload::rotate_token() {
  const auto at = agents_.leader().value_or(0);
  if (!tokens_.empty() && tokens_.back().deleted == virtual_time::max()) {
    auto& last = tokens_.back();
    last.deletion_began = std::min(last.deletion_began, world_.now());
    auto write = actors::as_this_node<m::Propose>();
    write.mutable_command()->mutable_acl()->set_token_delete(last.accessor);
    send(at, "delete " + last.secret, std::move(write), [this, &last](const auto& outcome) {
      if (outcome)
        last.deleted = std::min(last.deleted, world_.now());
    });
  }
  send(at, "create a token", create_token(policy_), [this](const auto& outcome) {
    if (outcome)
      tokens_.push_back({outcome->acl().token().accessor_id(), outcome->acl().token().secret_id()});
  });
}

void workload::use_token(host at) {
  if (tokens_.empty())
    return;
  auto& used = tokens_[tokens_.size() - 1 -
                       below(world_.random(), std::min<std::size_t>(tokens_.size(), 4))];
  auto read = get("quiet", m::STALE);
  read.mutable_context()->set_token(used.secret);
  const auto began = world_.now();
  const auto* through = &agents_[at];
  const bool must_know = agents_.reaches_quorum(at) &&
                         std::max(used.deleted, agents_.calm_since()) <= began - recovery_time;
  send(at, "read with " + used.secret, std::move(read), [=, this, &used](const auto& outcome) {
    const auto what = fmt::format("{} at {}", used.secret, name_of(at));
    if (outcome && (must_know || (used.refused.contains(through) && used.refused[through] < began)))
      world_.fail("access: a deleted token works: " + what);
    if (outcome || outcome.error().code != m::errc::forbidden)
      return;
    if (world_.now() < used.deletion_began)
      world_.fail("access: a valid token was denied: " + what);
    used.refused.try_emplace(through, world_.now());
  });
}

// -- sessions --

void workload::renew_session(host at) {
  const auto began = world_.now();
  if (sessions_[at].id.empty()) {
    m::Propose write;
    auto& wanted = *write.mutable_command()->mutable_session_create()->mutable_session();
    wanted.set_node("node");
    wanted.set_ttl(fmt::format("{}s", session_ttl / 1s));
    return send(at, "create a session", std::move(write), [=, this](const auto& outcome) {
      if (outcome && !outcome->error().empty())
        world_.fail("a session was refused: " + outcome->error());
      if (outcome)
        sessions_[at] = {outcome->session_id(), began};
    });
  }
  m::SessionRenew renewal;
  renewal.set_id(sessions_[at].id);
  send(at, "renewal", renewal, [=, this](const auto& outcome) {
    auto& own = sessions_[at];
    if (!outcome || own.id != renewal.id())
      return;
    if (!outcome->sessions().empty())
      return void(own.renewed = std::max(own.renewed, began));
    if (world_.now() < own.renewed + 2 * session_ttl)
      world_.fail(fmt::format("the session of {} ended early", name_of(at)));
    own.id.clear();
  });
}

}  // namespace troupe::simulation
