#include "actors/problems/list_actor.hpp"

#include <algorithm>
#include <ctime>
#include <map>
#include <optional>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/problems/announcer.hpp"
#include "actors/problems/check_reader.hpp"
#include "actors/problems/kv_change_reader.hpp"
#include "actors/problems/lost_services.hpp"
#include "actors/problems/problem_list.hpp"
#include "actors/problems/quota_reader.hpp"
#include "actors/problems/sync_reader.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/protobuf_messages.hpp"
#include "storage/lmdb/checked_read.hpp"

namespace troupe::actors::problems {

namespace {

constexpr auto state_age_max = 5s;
constexpr std::size_t cached_lists_max = 32;
// Reading the checks may take 1/500 of a core, and save up for this long.
constexpr int rest_per_cpu_time = 500;
constexpr auto saved_rest_max = 10s;
constexpr auto rest_max = 30s;  // the first read also visits every replaced host

std::chrono::nanoseconds thread_cpu_time() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

bool reads_all(const caller_ptr& who, resource of) {
  return !who || who->may.allow_under(of, {}, access::read);
}

bool reads_everything(const caller_ptr& who) {
  const auto may = read_access_of(who);
  return reads_all(who, resource::node) && reads_all(who, resource::service) &&
         reads_all(who, resource::intention) && may(resource::operator_, {}) &&
         may(resource::peering, {});
}

bool have_same_content(const problem_set& one, const problem_set& other) {
  const auto content = [](const m::Problem& each) { return each.SerializeAsString(); };
  return std::ranges::equal(one, other, {}, content, content);
}

class list_state : public actor_state<problem_list_actor> {
 public:
  static constexpr const char* name = "problem_list";

  using actor_state::actor_state;

  problem_list_actor::behavior_type start(monitor_settings settings) {
    settings_ = std::move(settings);
    // All from the monitor.
    return {
        [this](caf::update_atom) { refresh(); },
        [this](m::Problems& found) {
          if (found.has_replaced())
            return on_marks(found.replaced());
          if (found.SerializeAsString() != monitored_.SerializeAsString())
            is_changed_ = has_new_reports_ = true;
          monitored_ = std::move(found);
        },
        [this](const m::ProblemsQuery& query) { return on_query(query); },
    };
  }

 private:
  void on_marks(const m::ReplacementMarks& received) {
    if (!version_)
      refresh();
    if (!reader_.replaced().merge(received))
      return;
    checks_.valid_until = unix_time::min();
    // A new server must not show replaced hosts for a whole rest.
    if (!std::exchange(has_merged_marks_, true))
      rests_until_ = {};
  }

  caf::result<m::ProblemList> on_query(const m::ProblemsQuery& query) {
    const auto who =
        node_.access ? node_.access->find(query.context()) : m::result<caller_ptr>(nullptr);
    if (!who)
      return to_caf(who.error());
    refresh();
    const bool may_read_prefixes = !quotas_.names_prefixes() || reads_all(*who, resource::key);
    auto list = may_read_prefixes && reads_everything(*who) ? whole_ : restricted_list(*who);
    list.mutable_sources(0)->set_checked_at(checked_at_.count());
    if (settings_.datacenters) {
      for (auto& each : settings_.datacenters())
        list.add_datacenters(std::move(each));
    }
    return list;
  }

  const m::ProblemList& restricted_list(const caller_ptr& who) {
    if (restricted_.size() >= cached_lists_max)
      restricted_.clear();
    const auto [found, is_new] = restricted_.try_emplace({who->rights, is_named(*who)});
    if (is_new || who->rights.empty())
      found->second = make_list(causes_for(who), source_for(who));
    return found->second;
  }

  void refresh() {
    const moment now{self_->now(), unix_time(node_.unix_now_ns())};
    // Not counted toward the rest, or a burst of registrations would delay the list.
    if (const auto txn = storage::read_transaction::open(*node_.state)) {
      reader_.follow(*txn, now.wall);
      is_changed_ |= quotas_.update(*txn, node_.leads->space(), now.steady, now.wall);
      is_changed_ |= kv_changes_.update(*txn, now.steady, now.wall);
    }
    const auto began = thread_cpu_time();
    const bool may_read_state = now.steady >= rests_until_;
    if (may_read_state)
      read_checks(now.wall);
    check_leader(now);
    check_syncs(now);
    if (!std::exchange(is_changed_, false))
      return;
    auto causes = causes_for(nullptr);
    gauges_.set(causes);
    whole_ = make_list(std::move(causes), source_for(nullptr));
    restricted_.clear();
    if (may_read_state)
      rests_until_ = std::max(rests_until_, now.steady - saved_rest_max) +
                     std::min<std::chrono::nanoseconds>(
                         (thread_cpu_time() - began) * rest_per_cpu_time, rest_max);
  }

  void read_checks(unix_time now) {
    const auto read = storage::checked_read(*node_.state, [&](const auto& txn) {
      const auto version = check_reader::version(txn);
      if (version != version_ || now >= checks_.valid_until) {
        checks_ = reader_.read(txn, now);
        settings_.marks->store(
            std::make_shared<const m::ReplacementMarks>(reader_.replaced().marks()));
        is_changed_ = true;
      }
      if (std::exchange(has_new_reports_, false) || is_changed_) {
        lost_.update(monitored_, checks_, reader_.view(txn), now);
        is_changed_ = true;
      }
      return version;
    });
    is_changed_ = is_changed_ || !read;
    version_ = read ? std::optional(*read) : std::nullopt;
    checked_at_ = now;
  }

  void check_leader(moment now) {
    const auto& raft = *node_.leads;
    problem_set found;
    if (!raft.leader_known())
      found = {unchecked(leader_sources, "They are not updated without a leader"),
               no_leader(node_, settings_)};
    else if (!version_ || !raft.is_complete() || raft.last_contact() > state_age_max)
      found = {unchecked("health", "This server's state is outdated")};
    is_current_ = found.empty();
    own_.set("leader", std::move(found), now);
    const auto before = std::exchange(own_lasting_, own_.lasting(now.steady));
    is_changed_ = is_changed_ || !have_same_content(before, own_lasting_);
  }

  void check_syncs(moment now) {
    const auto locks =
        storage::checked_read(*node_.state, [](const auto& txn) { return read_sync_locks(txn); });
    if (!locks)  // read_checks() reports it
      return;
    const auto before = std::exchange(stalled_syncs_, syncs_.update(*locks, is_current_, now));
    is_changed_ = is_changed_ || !have_same_content(before, stalled_syncs_);
  }

  problem_set causes_for(const caller_ptr& who) const {
    const auto may = read_access_of(who);
    auto found = group_checks(checks_, may, reads_all(who, resource::node));
    auto others = lost_.apply(monitored_);
    std::ranges::copy(stalled_syncs_, std::back_inserter(others));
    std::ranges::copy(kv_changes_.problems(), std::back_inserter(others));
    const auto may_read_prefix = [&](std::string_view prefix) {
      return !who || who->may.allow_under(resource::key, prefix, access::read);
    };
    std::ranges::move(quotas_.problems(may_read_prefix), std::back_inserter(others));
    for (auto& each : others) {
      if (is_visible(each, may))
        found.problems.push_back(std::move(each));
      else
        found.has_hidden = true;
    }
    std::ranges::copy(own_lasting_, std::back_inserter(found.problems));
    // As elsewhere, an anonymous caller does not learn whether anything was hidden.
    if (who && !is_named(*who))
      found.problems.push_back(
          make_problem({"hidden", unknown, "Health is unknown without a token"}));
    else if (found.has_hidden && whole_.status() != "ok")
      found.problems.push_back(hidden_problems());
    return root_causes(std::move(found.problems));
  }

  m::ProblemSource source_for(const caller_ptr& who) const {
    m::ProblemSource source;
    source.set_datacenter(node_.datacenter);
    source.set_checked_at(checked_at_.count());
    if (read_access_of(who)(resource::node, node_.name))
      source.set_node(node_.name);
    return source;
  }

  monitor_settings settings_;
  m::Problems monitored_;
  problem_sources own_;
  problem_set own_lasting_;
  bool is_current_ = false;  // this server's state follows a leader
  sync_heartbeats syncs_;
  problem_set stalled_syncs_;
  quota_reader quotas_;
  kv_change_reader kv_changes_;
  lost_services lost_;
  bool has_new_reports_ = false;  // since lost_ was updated
  check_reader reader_;
  bool has_merged_marks_ = false;
  failing_checks checks_;
  std::optional<std::uint64_t> version_;  // of checks_; unset: they could not be read
  unix_time checked_at_{0};
  steady_time rests_until_;
  bool is_changed_ = true;
  m::ProblemList whole_;
  std::map<std::pair<std::string, bool>, m::ProblemList> restricted_;  // by rights and is_named()
  problem_gauges gauges_{listed_problems, "no_leader"};
};

}  // namespace

m::Problem no_leader(const node_context& node, const monitor_settings& settings) {
  const auto wait = settings.bootstrap_wait->load();
  if (!wait)
    return make_problem({"no_leader", critical, "This server sees no leader in " + node.datacenter,
                         "The other servers have failed, are partitioned from it, or cannot vote"});
  const auto title = wait->has_cluster ? "A new server of " + node.datacenter + " is waiting: "
                                       : "The cluster of " + node.datacenter + " has not formed: ";
  // With ACLs, this server has no token yet that could permit reading node names.
  const bool hides_names = node.access && !wait->servers.empty();
  return make_problem({.kind = "no_leader",
                       .severity = critical,
                       .title = title + wait->reason,
                       .detail = hides_names ? "The server's log names the nodes" : wait->servers,
                       .remedy = wait->has_cluster ? "new_server" : "bootstrap"});
}

m::Problem hidden_problems() {
  return make_problem({"hidden", unknown, "ACLs hide problems from your token"});
}

may_read read_access_of(caller_ptr who) {
  return [who = std::move(who)](resource of, std::string_view name) {
    return !who || who->may.allow(of, name, access::read);
  };
}

problem_list_actor spawn_problem_list(const node_context& node, monitor_settings settings) {
  return spawn_state<list_state, caf::detached>(node, std::move(settings));
}

}  // namespace troupe::actors::problems
