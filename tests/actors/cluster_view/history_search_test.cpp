// Every short sequence of operator actions, with the real cores of an agent and of servers. The
// checks use what has really happened, which the cores cannot see.
#include <algorithm>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "actors/cluster_view/history/history_core.hpp"
#include "tests/support/sizes.hpp"

namespace troupe::actors::history::search_cases {
namespace {

using namespace std::chrono_literals;

// How all clusters of a search are set up, and what a write adds.
enum class setup : std::uint8_t { keys, kept_keys, default_deny, denying_intentions, disposable };

struct cluster {
  history_id id;
  instant acted_at{};  // the last bootstrap, recovery, restore or adoption
  instant written_at{};
  bool is_adopted = false;
  bool has_data = false;
  bool is_up = true;
  std::uint64_t writes = 0;  // one bit for each write that it holds
  messages::log_mark log = {};
  history_core leader = history_core();
  std::set<history_id> ran_beside = {};  // since `acted_at`
};

// A crash may lose when the cluster was last live, but not the rejected claims.
history_core restarted(const cluster& one) {
  memory stored;
  stored.rejected = one.leader.known().rejected;
  return history_core(stored);
}

struct observer {
  history_core core = history_core();
  std::size_t home = 0;  // in world::clusters
  instant saw_live_at{};
  cluster seen = {};                         // its home at that time
  std::map<std::size_t, instant> left = {};  // with the last act that it had seen of each
  std::set<std::size_t> rivals = {};         // known to have run beside its home
};

// How often each outcome was checked.
std::map<std::string_view, int> outcomes;

#define REQUIRE(claim) ((claim) ? void() : void(broken = #claim))

struct world {
  instant now = 1000h;
  std::vector<cluster> clusters;
  std::optional<cluster> copy;
  observer agent;
  observer server;
  setup kind = setup::keys;
  bool is_cut = false;       // the observers, from the first cluster
  bool is_isolated = false;  // the first cluster, from the other clusters too
  bool is_offline = false;
  unsigned next_write = 0;
  const char* broken = nullptr;

  cluster& home() { return clusters[agent.home]; }
  bool is_disposable() const { return kind == setup::disposable; }
  bool reaches(std::size_t one) const { return clusters[one].is_up && !(is_cut && one == 0); }

  void write(cluster& to, std::uint64_t entries) {
    to.writes |= std::uint64_t{1} << next_write++;
    to.log.index += entries;
    to.written_at = now;
  }
  void start(cluster& one) {
    one.is_up = true;
    one.leader = restarted(one);
    one.leader.serve(one.id, role::server);
    write(one, 1);
    one.log = {one.log.index, one.log.index, static_cast<std::uint64_t>(now.count())};
  }
  void found(cluster one, milliseconds ago = 0s) {
    one.acted_at = now - ago;
    one.ran_beside.clear();
    start(clusters.emplace_back(one));
  }
  void adopt(cluster& one) const {
    one.acted_at = now;
    one.is_adopted = true;
    one.ran_beside.clear();
  }
  history_id new_id() const { return {clusters.size() + 1, 0}; }

  stake stake_in(const cluster& of) const {
    const bool denies = kind == setup::denying_intentions && of.has_data;
    settings configured{.acls_enabled = kind == setup::default_deny, .acls_deny = true};
    if (kind == setup::kept_keys || is_disposable())
      configured.disposable_data = is_disposable();
    return stake_of({.has_data = of.has_data,
                     .rules = {.has_intentions = denies, .has_denials = denies},
                     .log = {}},
                    configured);
  }

  report report_to(const observer& node, const cluster& of, milliseconds later = 0s) const {
    const auto& known = node.core.known();
    const bool refutes = known.followed == of.id && known.log.index > of.log.index;
    return {.of = of.id,
            .claim = static_cast<std::uint64_t>(of.acted_at.count()),
            .claim_age = now + later - of.acted_at,
            .is_adopted = of.is_adopted,
            .at_stake = stake_in(of),
            .policy_index = of.log.index,
            .log = of.log,
            .refuted_epoch = refutes ? std::optional(node.core.epoch()) : std::nullopt,
            .has_rival = clusters.size() > 1,
            .ran_beside = of.leader.ran_beside(static_cast<std::uint64_t>(of.acted_at.count()))};
  }

  bool meet(std::size_t one, std::size_t other) const {
    return one != other && clusters[one].is_up && clusters[other].is_up &&
           !(is_isolated && (one == 0 || other == 0));
  }

  void run_leaders() {
    for (std::size_t i = 0; i < clusters.size(); ++i) {
      auto& own = clusters[i];
      own.leader.observe(report_to(server, own), now);
      for (std::size_t other = 0; other < clusters.size(); ++other) {
        if (!meet(i, other))
          continue;
        own.leader.observe(report_to(server, clusters[other]), now + 1s);
        own.ran_beside.insert(clusters[other].id);
      }
      own.leader.observe(report_to(server, own), now + 3s);
    }
  }

  // Other clusters respond first, which is the harder order.
  void run(observer& node, bool is_server) const {
    for (auto at = now; at < now + 16s; at += 2s) {
      const auto followed = node.core.known().followed;
      const bool surveys = is_server || node.core.wants_survey(at);
      if (is_server)
        node.core.observe({.of = followed, .is_complete = false}, at);
      for (const bool own : {false, true}) {
        for (std::size_t i = 0; i < clusters.size(); ++i) {
          if (reaches(i) && (clusters[i].id == followed) == own && (own || surveys || at == now))
            node.core.observe(report_to(node, clusters[i], at - now), at);
        }
      }
      if (surveys)
        node.core.on_survey(at, at);
    }
  }

  static bool is_recovery(const cluster& one, const cluster& of) {
    return one.id.cluster == of.id.cluster &&
           messages::recoveries(one.id.generation) > messages::recoveries(of.id.generation);
  }

  // By an operator's act.
  static bool replaces(const cluster& other, const observer& node, bool is_server) {
    return other.acted_at > node.saw_live_at &&
           (is_recovery(other, node.seen) || (!is_server && other.is_adopted));
  }

  // Whether an agent may go there without an operator.
  bool is_open(std::size_t to, const observer& node) const {
    if (node.left.contains(to) || node.rivals.contains(to) ||
        (node.seen.has_data &&
         (is_recovery(clusters[to], node.seen) || is_recovery(node.seen, clusters[to]))))
      return is_disposable();
    if (kind == setup::default_deny)  // a copy may have revoked tokens
      return clusters[to].id.cluster != node.seen.id.cluster && !clusters[to].is_adopted;
    return kind == setup::keys || is_disposable() || !node.seen.has_data;
  }

  void check_move(observer& node, std::size_t to, bool is_server) {
    ++outcomes[is_server ? "server moves" : "agent moves"];
    REQUIRE(!reaches(node.home) && reaches(to));                       // 1
    REQUIRE(!meet(node.home, to) || (is_disposable() && !is_server));  // 1
    const bool is_ordered = replaces(clusters[to], node, is_server);
    REQUIRE(is_ordered || (!is_server && is_open(to, node)));  // 2 and 5
    outcomes["moves without an operator"] += !is_ordered;
    REQUIRE(is_ordered || is_disposable() || node.core.replaced().has_value());
    if (node.left.contains(to) && !is_disposable()) {
      ++outcomes["returns"];
      REQUIRE(clusters[to].acted_at > node.left[to]);  // 2
    }
    node.left[std::exchange(node.home, to)] = node.seen.acted_at;
  }

  void check_refusal(const observer& node, bool is_server) {
    for (std::size_t i = 0; i < clusters.size(); ++i) {
      if (!reaches(i))
        continue;
      ++outcomes["refusals"];
      const bool is_rival = clusters[i].ran_beside.contains(node.seen.id);
      REQUIRE((is_rival || !replaces(clusters[i], node, is_server)) &&
              (is_server || !is_open(i, node)));          // 5, 6
      REQUIRE(node.core.refused(now + 14s).has_value());  // 6
    }
  }

  void check_rollback(bool is_noticed) {
    const bool has_lost = (agent.seen.writes & ~home().writes) != 0;
    outcomes["rollbacks"] += has_lost;
    // It leaves no trace once a whole term begins beyond all that the agent has seen.
    REQUIRE(is_noticed == (has_lost && home().log.term_start <= agent.seen.log.index));  // 3
    // The operator may have acknowledged it while the agent was away.
    const bool is_acknowledged = home().is_adopted && home().acted_at > agent.seen.acted_at;
    REQUIRE(!is_noticed || (agent.core.rolled_back_at() >= now) != is_acknowledged);
  }

  void settle(observer& node, bool is_server) {
    const auto epoch = node.core.epoch();
    for (std::size_t i = 0; i < clusters.size(); ++i) {
      if (i != node.home && reaches(i) &&
          (reaches(node.home) || clusters[i].ran_beside.contains(node.seen.id)))
        node.rivals.insert(i);
    }
    run(node, is_server);
    const auto followed = static_cast<std::size_t>(
        std::ranges::find(clusters, node.core.known().followed, &cluster::id) - clusters.begin());
    if (followed != node.home) {
      REQUIRE(node.core.epoch() > epoch);
      check_move(node, followed, is_server);
    } else if (!reaches(node.home)) {
      return check_refusal(node, is_server);
    } else if (!is_server) {
      check_rollback(node.core.epoch() != epoch);
    }
    node.saw_live_at = now + 14s;
    node.seen = clusters[node.home];
    REQUIRE(is_server || node.core.known().policy_index == node.seen.log.index);  // 6
    for (const auto& other : clusters) {
      const bool is_own = other.id == node.seen.id;
      REQUIRE(node.core.access_to(other.id) == access::none);
      REQUIRE(may_add(other.id, {.of = node.seen.id, .has_log = true}) == is_own);  // 2
      REQUIRE((admit_raft(node.seen.id, true, other.id, true) != raft_admission::reject) == is_own);
    }
  }

  void settle() {
    run_leaders();
    if (!is_offline) {
      settle(agent, false);
      settle(server, true);
    }
    now += 16s;
  }

  // The servers of a stopped cluster start, with their logs and the claims that they have rejected.
  void check_return(std::size_t stopped) {
    const auto& own = clusters[stopped];
    auto core = restarted(own);
    core.serve(own.id, role::server);
    core.set_last_write(static_cast<std::uint64_t>(own.written_at.count()));
    bool must_yield = false;
    for (const auto at : {now, now + 2s}) {
      core.observe({.of = own.id, .lag = at - own.written_at}, at);
      for (const auto& other : clusters) {
        if (!other.is_up)
          continue;
        core.observe(report_to(server, other, at - now), at);
        must_yield = must_yield || (is_recovery(other, own) && other.acted_at > own.written_at &&
                                    !other.ran_beside.contains(own.id));
      }
      REQUIRE(core.superseded_by(at).has_value() == must_yield);
      core.on_survey(at, at);
    }
    ++outcomes[must_yield ? "servers yield" : "servers stay"];
    REQUIRE((core.known().followed != own.id) == must_yield);
  }

  // 6: whichever cluster the operator keeps, the command in the refusal brings the agent there.
  void check_ways_back() {
    for (std::size_t kept = 0; kept < clusters.size(); ++kept) {
      auto next = *this;
      next.is_cut = false;
      for (auto& each : next.clusters)
        each.is_up = each.id == clusters[kept].id;
      auto forgetful = next.agent;
      forgetful.core.forget();
      forgetful.core.observe(next.report_to(forgetful, clusters[kept]), now);
      next.adopt(next.clusters[kept]);
      next.run(next.agent, false);
      REQUIRE(next.agent.core.has_adopted(clusters[kept].id.cluster));
      REQUIRE(next.agent.core.known().followed == clusters[kept].id);
      REQUIRE(forgetful.core.known().followed == clusters[kept].id);
    }
  }
};

#undef REQUIRE

void toggle_power(world& at) {
  at.is_offline = !at.is_offline;
  at.agent.core = history_core(at.agent.core.known());
  at.server.core = history_core(at.server.core.known());
  at.server.core.serve(at.server.seen.id, role::server);
}

template <class Try>
void try_actions_on_copy(const world& from, const cluster& copy, const Try& attempt) {
  attempt("recover", [&](world& at) {
    auto recovered = copy;
    recovered.id.generation =
        messages::make_generation(messages::recoveries(copy.id.generation) + 1, at.clusters.size());
    at.found(recovered);
  });
  attempt("restore", [&](world& at) {
    at.found({.id = at.new_id(), .is_adopted = true, .has_data = copy.has_data});
  });
  if (copy.id == from.clusters[from.agent.home].id)
    attempt("roll back", [&](world& at) { at.start(at.home() = copy); });
}

template <class Try>
void try_actions(const world& from, const Try& attempt) {
  attempt("copy", [](world& at) { at.copy = at.home(); });
  attempt("cut or heal", [](world& at) {
    at.is_cut = !at.is_cut;
    at.is_isolated = false;
  });
  if (!from.is_isolated)
    attempt("isolate", [](world& at) { at.is_cut = at.is_isolated = true; });
  attempt("stop or start the observers", toggle_power);
  attempt("join staging", [](world& at) {
    at.found({.id = at.new_id(), .is_adopted = true, .has_data = true}, 24h);
  });
  attempt("wipe", [](world& at) {
    at.home().is_up = false;
    at.found({.id = at.new_id()});
  });
  if (from.copy)
    try_actions_on_copy(from, *from.copy, attempt);
  if (from.clusters[from.agent.home].is_up)
    attempt("write", [](world& at) {
      at.write(at.home(), 10);
      at.home().has_data = true;
    });
  for (std::size_t i = 0; i < from.clusters.size(); ++i) {
    if (from.clusters[i].is_up) {
      attempt("stop " + std::to_string(i), [i](world& at) { at.clusters[i].is_up = false; });
      attempt("adopt " + std::to_string(i), [i](world& at) { at.adopt(at.clusters[i]); });
    } else {
      attempt("start " + std::to_string(i), [i](world& at) { at.start(at.clusters[i]); });
    }
  }
}

void search(const world& from, const std::string& path, int depth) {
  try_actions(from, [&](const std::string& name, const auto& action) {
    if (testing::Test::HasFailure())
      return;
    auto next = from;
    action(next);
    next.settle();
    next.check_ways_back();
    for (std::size_t i = 0; i < next.clusters.size(); ++i) {
      if (!next.clusters[i].is_up)
        next.check_return(i);
    }
    ++outcomes["states"];
    ASSERT_STREQ(next.broken, nullptr) << path << name;
    if (depth > 1)
      search(next, path + name + ", ", depth - 1);
  });
}

TEST(history_search, no_sequence_of_operator_actions_breaks_an_invariant) {
  using enum setup;
  for (const auto& [kind, has_data] : {std::pair{keys, true},
                                       {kept_keys, true},
                                       {kept_keys, false},
                                       {default_deny, true},
                                       {denying_intentions, true},
                                       {disposable, true}}) {
    world start;
    start.kind = kind;
    start.found({.id = start.new_id(), .has_data = has_data});
    start.server.core.serve(start.home().id, role::server);
    start.settle();
    start.copy = start.home();
    search(start, "setup " + std::to_string(static_cast<int>(kind)) + ": ",
           troupe::tests::size(4, 5));
  }
  for (const auto* each :
       {"states", "agent moves", "server moves", "returns", "refusals", "rollbacks",
        "moves without an operator", "servers yield", "servers stay"}) {
    EXPECT_GT(outcomes[each], 0) << each;
    std::cout << each << ": " << outcomes[each] << '\n';
  }
}

}  // namespace
}  // namespace troupe::actors::history::search_cases
