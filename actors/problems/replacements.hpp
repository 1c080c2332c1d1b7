// Which of a service's instances on dead hosts have been replaced. Pure. README.md has the rule.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "actors/problems/kinds.hpp"

namespace troupe::actors::problems {

// How long a replacement may precede a death, or follow a deregistration.
inline constexpr auto replacement_window = 10min;

// A log index. The instance's key orders the events of one entry.
struct instance_event {
  std::uint64_t index = 0;
  std::string key = {};

  auto operator<=>(const instance_event&) const = default;
};

struct instance_life {
  std::uint64_t born = 0;
  std::uint64_t died = 0;  // 0: its host is alive

  bool operator==(const instance_life&) const = default;
};

// Deaths up to `died` are replaced, and births up to `born` replace no other. Both only grow, so
// servers agree by taking the maximum.
struct replacement_mark {
  instance_event died = {};
  instance_event born = {};

  bool operator==(const replacement_mark&) const = default;
  replacement_mark merged(const replacement_mark& other) const {
    return {std::max(died, other.died), std::max(born, other.born)};
  }
};

struct replacement_facts {
  // The first index at which a birth can replace the instance that was `born` and `died` then.
  std::function<std::uint64_t(const instance_event& born, std::uint64_t died)> window_start;
  std::function<bool(const std::string& key)> is_starting;
};

class replacements {
 public:
  // Unset: it is no longer registered. `index` is that of the state that says so.
  void set(const std::string& key, std::optional<instance_life> life, std::uint64_t index,
           unix_time now);
  void merge(const replacement_mark& other);
  // Its cost follows the new replacements, not the service's size or its dead instances.
  void match(const replacement_facts& facts, unix_time now);

  bool is_replaced(const std::string& key) const;
  // It stays replaced, whatever becomes of its replacement.
  bool is_settled(const std::string& key) const;
  std::size_t replaced() const { return settled_ + unsettled_.size(); }
  bool awaits_replacement() const { return !deaths_.empty(); }
  bool has_dead() const { return settled_ > 0 || awaits_replacement(); }
  bool empty() const { return lives_.empty(); }
  const replacement_mark& mark() const { return mark_; }

 private:
  // Left by a deregistration while deaths await replacement, as in a rolling restart.
  struct vacancy {
    std::uint64_t index = 0;
    unix_time until{0};
  };

  void erase(const std::string& key, instance_life life);

  std::unordered_map<std::string, instance_life> lives_;
  std::set<instance_event> births_;  // neither has the settled instances
  std::set<instance_event> deaths_;
  std::size_t settled_ = 0;
  std::set<std::string> unsettled_;  // replaced, but the mark must not pass a starting instance
  std::deque<vacancy> vacancies_;
  replacement_mark mark_;
};

}  // namespace troupe::actors::problems
