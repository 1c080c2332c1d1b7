// Decides from the servers' own reports how a move goes on. Pure.
//
// The invariant: an acknowledged write is in the program that ends up running. So the new program
// starts only from a snapshot that was saved while no server could run, and the old one returns
// only if the new one cannot have had a leader.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::agent::migrate {

enum class agent_program : std::uint8_t { consul, troupe };

constexpr const char* name_of(agent_program which) {
  return which == agent_program::consul ? "Consul" : "troupe";
}

constexpr agent_program opposite(agent_program which) {
  return which == agent_program::consul ? agent_program::troupe : agent_program::consul;
}

// From `stopped` until `started`, the unit cannot start, not even by a reboot.
enum class move_phase : std::uint8_t { none, prepared, stopped, installed, started };

struct server_status {
  std::string name;
  std::string address;
  std::string error = {};  // not empty: nothing below is known

  agent_program program = agent_program::consul;  // of the unit
  bool is_running = false;
  bool has_troupe_cluster = false;
  bool has_consul_log = false;

  // Of its unfinished move, if the phase is not `none`.
  move_phase phase = move_phase::none;
  std::string move_id = {};
  agent_program target = agent_program::troupe;
  bool has_snapshot = false;  // it was the leader, and has saved the final one
  bool is_aborting = false;
  bool has_restarted = false;  // by itself, to keep its sessions

  bool is_known() const { return error.empty(); }
  bool is_moving() const { return phase != move_phase::none; }
};

enum class move_action : std::uint8_t {
  none,         // every server runs the target
  begin,        // none does, and no move is under way
  resume,       // the final snapshot is valid
  start_over,   // abort first
  unreachable,  // a server's state is unknown
  opposite,     // an unfinished move leads to the other program
  mixed,        // the servers run different programs, and no move explains it
};

inline move_action next_action(const std::vector<server_status>& all, agent_program target) {
  using std::ranges::all_of;
  using std::ranges::any_of;
  if (!all_of(all, &server_status::is_known))
    return move_action::unreachable;
  const auto moving = std::ranges::find_if(all, &server_status::is_moving);
  if (moving == all.end()) {
    const auto moved = std::ranges::count(all, target, &server_status::program);
    return moved == 0 ? move_action::begin
                      : (moved == std::ssize(all) ? move_action::none : move_action::mixed);
  }
  if (any_of(all, [&](const auto& one) { return one.is_moving() && one.target != target; }))
    return move_action::opposite;
  const bool are_held = all_of(all, [&](const auto& one) {
    if (!one.is_moving())
      return one.program == target;  // it has finished
    return one.move_id == moving->move_id && one.phase >= move_phase::stopped && !one.is_aborting;
  });
  const bool needs_snapshot =
      any_of(all, [](const auto& one) { return one.phase == move_phase::stopped; });
  return are_held && (!needs_snapshot || any_of(all, &server_status::has_snapshot))
             ? move_action::resume
             : move_action::start_over;
}

// Whether `target` cannot have acknowledged a write. A server that is unknown may have done all.
inline bool may_abort(const std::vector<server_status>& all, agent_program target) {
  const auto has_never_started = [&](const server_status& one) {
    return one.is_known() &&
           (one.is_moving() ? one.phase < move_phase::started : one.program != target);
  };
  if (target == agent_program::consul) {  // any quorum elects a leader
    const auto voters = std::ranges::count_if(all, [&](const auto& one) {
      return !one.is_known() || (!has_never_started(one) && one.has_consul_log);
    });
    return 2 * voters <= std::ssize(all);
  }
  // Once all have met, one imports the snapshot and leads alone.
  return std::ranges::none_of(all, &server_status::has_troupe_cluster) &&
         (std::ranges::all_of(all, &server_status::is_known) ||
          std::ranges::any_of(all, has_never_started));
}

}  // namespace troupe::agent::migrate
