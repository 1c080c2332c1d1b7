// A kind of problem: who may see it, and what to do about it.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

namespace troupe::actors {

enum class visibility : std::uint8_t {
  everyone,
  operators,  // operator:read
  peering,    // peering:read
  catalog,    // node:read and service:read for the names that it has
  agent,      // the same, and agents report it of themselves
  agent_log,  // also operator:read, because its cause may quote anything
};

struct problem_kind {
  std::string_view name;
  visibility shown_to;
  std::string_view impact;        // unless the problem has its own
  std::string_view next_step;     // "{}" stands for the problem's arguments
  std::chrono::seconds delay{0};  // shorter ones are part of normal operation
  std::chrono::seconds grace{0};  // until then it is at most a warning: a restart looks alike

  constexpr bool is_of_agent() const { return shown_to >= visibility::agent; }
};

// A feature declares those that its actors raise in its condition_kinds.hpp.
namespace condition_kinds {
using namespace std::chrono_literals;
using condition_kind = problem_kind;
}  // namespace condition_kinds

}  // namespace troupe::actors
