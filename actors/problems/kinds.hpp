// The kinds of problems: who may see each, and what to do about it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/problem_kind.hpp"
#include "messages/acl/permissions.hpp"
#include "messages/problems/problems.pb.h"

namespace troupe::actors::problems {

namespace m = troupe::messages;
using namespace std::chrono_literals;

using problem_set = std::vector<m::Problem>;
using steady_time = std::chrono::steady_clock::time_point;
using unix_time = std::chrono::nanoseconds;
using may_read = std::function<bool(m::acl::resource, std::string_view name)>;

inline constexpr std::string_view critical = "critical";
inline constexpr std::string_view warning = "warning";
inline constexpr std::string_view unknown = "unknown";
inline constexpr std::string_view maintenance = "maintenance";

inline constexpr std::size_t text_bytes_max = 400;

using kind = problem_kind;

std::span<const kind> all_kinds();
// Null for an unknown name.
const kind* find_kind(std::string_view name);

struct draft {
  std::string_view kind;
  std::string_view severity;
  std::string title;
  std::string detail = {};
  std::string node = {};
  std::string service = {};
  std::string subject = {};
  std::vector<std::string> caused_by = {};
  std::vector<std::string> arguments = {};
  std::string_view remedy = {};
};

m::Problem make_problem(const draft& from);
m::Problem unchecked(const std::string& what, const std::string& why);
// For `caused_by` and `explains`: the service has no healthy instance.
std::string outage_of(std::string_view service);

std::string next_step_of(const kind& of, const m::Problem& problem);
// The page of the manual that a next step names; empty: none.
std::string manual_page_in(std::string_view next_step);
bool is_visible(const m::Problem& problem, const may_read& may);

// "1 instance", "2 instances"
std::string counted(std::size_t count, std::string_view noun);
std::string utc_text(unix_time time);

}  // namespace troupe::actors::problems
