// Decides which history of one datacenter a node follows. Pure; README.md has the decision table.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/cluster_view/history/stake.hpp"
#include "messages/cluster/history.hpp"

namespace troupe::actors::history {

using messages::history_id;
using std::chrono::milliseconds;
using instant = milliseconds;  // on a monotonic clock that began as Unix time; 0: never

inline constexpr milliseconds default_election_wait{10'000};
// An earlier sign of life may have been in flight for this long.
inline constexpr milliseconds report_delay_max{1000};
inline constexpr std::size_t histories_max = 8;

// What a node may ask of a history that it does not follow. The values travel between nodes.
enum class access : std::uint8_t { none = 0, operate = 1, register_services = 2 };
enum class role : std::uint8_t { agent, server, only_voter };
enum class event : std::uint8_t { none, replaced, rolled_back };

// What one server says.
struct report {
  history_id of;
  std::uint64_t claim = 0;
  milliseconds claim_age{0};
  bool is_adopted = false;
  stake at_stake = {};
  milliseconds lag{0};
  bool is_complete = true;
  std::uint64_t policy_index = 0;  // of the last write that may have reduced access
  messages::log_mark log = {};
  // From a leader that has not committed what the node saw in that epoch.
  std::optional<std::uint32_t> refuted_epoch = {};
  bool has_rival = false;
  std::vector<history_id> ran_beside = {};  // those that it has seen live since its claim

  bool is_live() const;
};

struct rejected_claim {
  history_id of;
  std::uint64_t claim = 0;

  auto operator<=>(const rejected_claim&) const = default;
};

// What survives a restart.
struct memory {
  history_id followed;
  std::uint64_t claim = 0;
  bool is_adopted = false;
  stake at_stake = {.is_disposable = true};
  std::uint64_t policy_index = 0;
  messages::log_mark log;
  instant live_at{0};
  std::vector<rejected_claim> rejected;  // the oldest first

  auto operator<=>(const memory&) const = default;
};

// A cluster has no ID during its bootstrap, or while it has a server of 0.10.0.
bool is_same(history_id one, history_id other);
bool is_later_recovery(history_id one, history_id of);

bool is_same_term(const messages::log_mark& one, const messages::log_mark& other);
// Whether the two cannot be in one log: their terms overlap, and are not the same.
bool contradict(const messages::log_mark& one, const messages::log_mark& other);
// Whether a server that does not follow the leader has committed something that the leader lacks.
bool has_diverged(const messages::log_mark& leader, const messages::log_mark& server);

enum class raft_admission : std::uint8_t { accept, join, reject };
raft_admission admit_raft(history_id own, bool has_log, history_id sender, bool sender_leads);

struct candidate {
  history_id of;
  bool has_log = false;
  bool has_other_leader = false;
  bool has_diverged = false;
  bool decides = true;  // up to 0.12.0, a server leaves a lost history only when it is added
};
bool may_add(history_id leader, const candidate& server);

// Replicas follow only the cluster that their datacenter has recorded; 0: none yet.
bool is_rebuilt_source(std::uint64_t recorded, std::uint64_t source);

// A move to another history that no operator has asked for.
struct replacement {
  history_id former;
  instant at{0};
};

class history_core {
 public:
  explicit history_core(memory stored = {}, milliseconds election_wait = default_election_wait,
                        settings own = {});

  // For a server's own datacenter.
  void serve(history_id own, role as);
  // The time in the last entry of a server's log at its start, in Unix milliseconds.
  void set_last_write(std::uint64_t unix_ms) { last_write_ms_ = unix_ms; }
  event observe(const report& from, instant now);
  // Every known server has responded or failed since `began`.
  event on_survey(instant began, instant now);
  // The operator's override.
  void forget();

  const memory& known() const { return known_; }
  std::uint32_t epoch() const { return epoch_; }
  bool wants_survey(instant now) const;
  access access_to(history_id other) const;
  // A live history that needs an operator before it replaces the lost one.
  std::optional<history_id> refused(instant now) const;
  // For the result of refused().
  std::string_view refusal_cause(history_id other) const;
  // Of a server: the recovery to which it is about to yield. It must not vote meanwhile.
  std::optional<history_id> superseded_by(instant now) const;
  bool has_adopted(std::uint64_t cluster) const;
  // Of a server, for its reports of that claim.
  std::vector<history_id> ran_beside(std::uint64_t claim) const;
  // 0: there was none since the last claim.
  instant rolled_back_at() const { return rolled_back_at_; }
  // Unset: there was none since the last claim.
  const std::optional<replacement>& replaced() const { return replaced_; }

 private:
  struct other_history {
    report latest;
    instant first_seen{0};
    instant last_seen{0};
    instant live_at{0};
    instant claim_seen_at{0};
    instant claim_at{0};
    bool own_is_lost = false;
  };

  // A live server of the followed history whose log lacks what this node has seen.
  struct branch {
    report latest;
    instant first_seen{0};
    instant live_at{0};
    bool ran_beside = false;
  };

  event observe_own(const report& from, instant now);
  event observe_other(const report& from, instant now);
  event observe_branch(const report& from, instant now);
  event decide_branch(instant began, instant now);
  event roll_back(instant now);
  void note_own_claim(const report& from, instant now);
  event follow_if_due(instant now);
  void start_at(const report& from);
  void reject(history_id of, std::uint64_t claim);
  bool is_rejected(const other_history& other) const;
  bool is_recent(const other_history& other) const;
  bool is_ordered(const other_history& other) const;
  std::string_view agents_objection(const report& to) const;
  bool may_follow(const other_history& other) const;
  bool yields_to(const other_history& other) const;

  memory known_;
  milliseconds election_wait_;
  settings settings_;
  role role_ = role::agent;
  std::map<history_id, other_history> others_;
  std::optional<branch> branch_;
  // By servers that have the log which this node has seen.
  instant log_heard_at_{0};
  instant log_live_at_{0};
  // Of a server.
  std::uint64_t own_claim_ = 0;
  instant own_claim_at_{0};
  std::vector<history_id> ran_beside_;
  std::uint64_t last_write_ms_ = 0;
  bool was_live_ = false;  // since its start
  std::uint32_t epoch_ = 0;
  instant heard_at_{0};
  instant advanced_at_{0};
  instant surveyed_at_{0};
  instant rolled_back_at_{0};
  std::optional<replacement> replaced_;
  bool is_in_doubt_ = false;  // until the next survey
};

}  // namespace troupe::actors::history
