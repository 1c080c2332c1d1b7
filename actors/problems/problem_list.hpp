// Collects problems from their sources, and makes a caller's list of them. Pure.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "actors/problems/kinds.hpp"

namespace troupe::actors::problems {

inline constexpr int listed_max = 1000;

struct moment {
  steady_time steady;
  unix_time wall;
};

// The latest result of each source, and since when each problem has lasted.
class problem_sources {
 public:
  // A problem without a start time gets that of its first appearance.
  void set(const std::string& source, problem_set found, moment now);
  // Keeps the source's last result beside `notice`, because a failed lookup ends no problem.
  void fail(const std::string& source, m::Problem notice, moment now);
  void remove(const std::string& source) { sources_.erase(source); }
  // Those that have outlasted their kind's delay. Within its grace, none is critical.
  problem_set lasting(steady_time now) const;

 private:
  struct entry {
    m::Problem problem;
    steady_time listed_from;
    steady_time critical_from;
  };
  using entries = std::map<std::pair<std::string, std::string>, entry>;  // by ID and node

  std::map<std::string, entries> sources_;
};

// Drops the effects of listed causes, and merges what several nodes have.
problem_set root_causes(problem_set all);

// Orders, counts and limits them, and adds each kind's impact and next step.
m::ProblemList make_list(problem_set causes, const m::ProblemSource& source);
// Adds another datacenter's list.
void merge_list(const m::ProblemList& from, m::ProblemList& into);

// Each problem that lasts keeps its start time, and the others start now. True: any has changed.
bool replace_problems(problem_set& known, problem_set found, unix_time now);

}  // namespace troupe::actors::problems
