#include "actors/cluster/leader/member_reconciler.hpp"

#include "messages/catalog/check_ids.hpp"
#include "messages/cluster/server_tags.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::actors {

namespace {

using messages::Member;

// Every server mirrors every client, so it keeps only the tags that reach the catalog.
Member with_catalog_tags(const Member& member) {
  if (messages::tag_of(member, "role") == "consul")
    return member;
  Member slim;
  slim.set_name(member.name());
  slim.set_addr(member.addr());
  slim.set_status(member.status());
  for (const char* tag : {"role", "id", "build"})
    (*slim.mutable_tags())[tag] = messages::tag_of(member, tag);
  return slim;
}

// Enough to tell whether anything differs, however many instances and checks the node has.
member_rows read_leader_rows(const storage::read_transaction& catalog, const std::string& name) {
  using storage::check_table;
  using storage::service_table;
  member_rows rows;
  auto node = catalog.get<storage::node_table>(storage::node_table::key(name));
  if (!node)
    return rows;
  *rows.services.mutable_node() = std::move(*node);
  if (auto service = catalog.get<service_table>(service_table::key(name, "consul")))
    *rows.services.add_services() = std::move(*service);
  for (const auto id : {messages::serf_health_id, messages::rejection_check_id}) {
    if (auto check = catalog.get<check_table>(check_table::key(name, id)))
      *rows.checks.add_checks() = std::move(*check);
  }
  return rows;
}

std::vector<messages::Command> steps_for(const storage::read_transaction& catalog,
                                         const Member& member, member_rows rows,
                                         const messages::Node& self) {
  if (!reconcile_member(member, rows, self))
    return {};
  // A failure or a recovery also changes the tags of its instances.
  if (rows.services.has_node() && member.status() != Member::LEFT) {
    rows.services.Clear();
    storage::read_node_services(catalog, member.name(), rows.services);
  }
  return reconcile_steps(member, rows, self);
}

}  // namespace

member_reconciler::member_reconciler(reconcile_options options, messages::Node self,
                                     time_point start)
    : options_(std::move(options)),
      self_(std::move(self)),
      heard_(options_.hearing, self_.node(), start) {}

void member_reconciler::take(const messages::MemberEvent& event, time_point now) {
  heard_.take(event, now);
  const bool served_consul = !serving_consul_.empty();
  for (const auto& member : event.members())
    take_member(with_catalog_tags(member), event.kind() == messages::MemberEvent::REAPED);
  if (!work_ || !served_consul || !serving_consul_.empty())
    return;
  for (const auto& [name, member] : members_) {
    if (messages::is_consul_client(member))
      work_->mark_changed(name);
  }
}

void member_reconciler::take_member(const Member& member, bool is_reaped) {
  const auto former = members_.extract(member.name());
  if (!former.empty())
    names_.remove(former.mapped());
  if (work_) {
    work_->mark_changed(member.name());
    if (heard_.is_present(member.name()))
      work_->paused_until.erase(member.name());
    // Which of its names a node has in the catalog depends on all of them.
    for (const auto* version : {former.empty() ? &member : &former.mapped(), &member}) {
      for (const auto& name : names_.other_names(*version))
        work_->mark_changed(name);
    }
  }
  serving_consul_.erase(member.name());
  if (!is_reaped) {
    if (messages::serves_consul(member))
      serving_consul_.insert(member.name());
    names_.add(member);
    members_.emplace(member.name(), member);
  }
}

void member_reconciler::set_self(messages::Node self) {
  self_ = std::move(self);
  if (work_)
    work_->mark_changed(self_.node());
}

void member_reconciler::begin_round(const messages::HealthChecks& serf_health) {
  auto& todo = work_ ? *work_ : work_.emplace();
  todo.round.clear();
  // A node with this check was a member, even if the pool no longer lists it.
  for (const auto& check : serf_health.checks()) {
    if (!members_.contains(check.node()))
      todo.round.push_back(check.node());
  }
  for (const auto& [name, member] : members_) {
    if (name != self_.node())  // it goes first
      todo.round.push_back(name);
  }
  todo.mark_changed(self_.node());
}

member_reconciler::time_point member_reconciler::next_due() const {
  if (!work_)
    return time_point::max();
  if (work_->has_next())
    return time_point::min();
  return work_->pause_ends.empty() ? time_point::max() : work_->pause_ends.front().first;
}

std::vector<member_update> member_reconciler::next(const storage::read_transaction& catalog,
                                                   time_point now) {
  std::vector<member_update> updates;
  if (!work_)
    return updates;
  auto& todo = *work_;
  todo.end_pauses(now);
  for (std::size_t reads = 0; reads < reads_per_call_max && todo.has_next(); ++reads) {
    auto name = todo.pop();
    if (const auto busy = todo.in_flight.find(name); busy != todo.in_flight.end()) {
      busy->second = true;
      continue;
    }
    auto rows = read_leader_rows(catalog, name);
    const auto member = member_of(name, rows, now);
    std::vector<messages::Command> steps;
    if (member && !names_.has_another(*member, rows)) {
      steps = steps_for(catalog, *member, rows, self_);
      if (const auto rejection = rejection_of(*member, rows))
        reconcile_rejection(*member, rows, *rejection, steps);
    }
    if (catalog.failed()) {
      todo.failing.insert(name);
      break;
    }
    if (!member || steps.empty()) {
      todo.failing.erase(name);
    } else if (member->status() != Member::LEFT ||
               todo.begin_removal(name, now + options_.removal_pause)) {
      todo.in_flight.emplace(name, false);
      updates.push_back({.name = std::move(name), .steps = std::move(steps)});
    }
  }
  return updates;
}

// None if the node is external, or nothing is known of it yet.
std::optional<Member> member_reconciler::member_of(const std::string& name, const member_rows& rows,
                                                   time_point now) const {
  if (const auto listed = members_.find(name); listed != members_.end()) {
    auto member = listed->second;
    if (options_.is_foreign && options_.is_foreign(name))  // or discovery lists it as a server
      member.set_status(Member::LEFT);
    return member;
  }
  if (options_.keeps_saved_health || rows.checks.checks().empty())
    return std::nullopt;
  const auto heard = heard_.of(name, now);
  if (heard == hearsay::gone)
    return left_member(name);
  if (heard == hearsay::failed)
    return silent_member(name);
  return std::nullopt;
}

// Empty: it is not rejected. None: the catalog stays as it is, so that an election or a server's
// restart makes no rejected client healthy.
std::optional<std::string> member_reconciler::rejection_of(const Member& member,
                                                           const member_rows& rows) const {
  if (options_.keeps_saved_health ||
      (member.status() != Member::ALIVE && member.status() != Member::LEAVING))
    return std::nullopt;
  if (!messages::is_consul_client(member))
    return "";
  if (serving_consul_.empty())
    return "No live server has serve_consul set";
  const auto verdicts = options_.consul_verdicts ? options_.consul_verdicts->load() : nullptr;
  if (verdicts && verdicts->contains(member.name()))
    return verdicts->at(member.name());
  // Its checks have their status from before the failure. Its first sync removes this one.
  if (is_shown_as_failed(rows))
    return "It has returned, and no server has its connection yet. If that lasts, see its log";
  return std::nullopt;
}

void member_reconciler::on_outcome(const std::string& name, bool succeeded) {
  if (!work_)
    return;
  if (succeeded)
    work_->failing.erase(name);
  else
    work_->failing.insert(name);
  if (const auto ended = work_->in_flight.extract(name); !ended.empty() && ended.mapped())
    work_->mark_changed(name);
}

void member_reconciler::retry_failures() {
  if (!work_)
    return;
  for (const auto& name : work_->failing)
    work_->mark_changed(name);
}

void member_reconciler::work::mark_changed(const std::string& name) {
  if (queued.insert(name).second)
    changed.push_back(name);
}

bool member_reconciler::work::has_next() const {
  return in_flight.size() < updates_in_flight_max && !(changed.empty() && round.empty());
}

std::string member_reconciler::work::pop() {
  std::string name;
  if (changed.empty()) {
    name = std::move(round.back());
    round.pop_back();
  } else {
    name = std::move(changed.front());
    changed.pop_front();
    queued.erase(name);
  }
  return name;
}

// The member is read again when the pause ends, since its last write may follow the removal.
bool member_reconciler::work::begin_removal(const std::string& name, time_point pause_end) {
  if (!paused_until.emplace(name, pause_end).second)
    return false;
  pause_ends.emplace_back(pause_end, name);
  return true;
}

void member_reconciler::work::end_pauses(time_point now) {
  for (; !pause_ends.empty() && pause_ends.front().first <= now; pause_ends.pop_front()) {
    const auto paused = paused_until.find(pause_ends.front().second);
    if (paused == paused_until.end() || paused->second > now)
      continue;
    mark_changed(paused->first);
    paused_until.erase(paused);
  }
}

}  // namespace troupe::actors
