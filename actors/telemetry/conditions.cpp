#include "actors/telemetry/conditions.hpp"

#include <list>
#include <map>
#include <mutex>

#include <fmt/core.h>

#include "actors/runtime/elapsed_clock.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t conditions_per_kind_max = 16;  // other nodes choose some subjects

struct condition_table {
  struct row {
    std::vector<condition> what;
    elapsed_clock::time_point until;
  };
  std::mutex mutex;
  std::map<std::string_view, std::map<std::string, row>> raised;  // by kind and subject
  std::list<row> held;
};

// Never destroyed: static objects hold conditions too.
condition_table& process_conditions() {
  static auto* const table = new condition_table;
  return *table;
}

}  // namespace

std::string problem_id(std::string_view kind, std::string_view subject, std::string_view service) {
  return fmt::format("{}/{}/{}", kind, service, subject);
}

std::vector<std::string> server_outages() {
  return {problem_id("no_leader"), problem_id("servers_unreachable")};
}

void raise_condition(condition raised, std::chrono::milliseconds lifetime) {
  auto& table = process_conditions();
  const std::lock_guard lock(table.mutex);
  auto& rows = table.raised[raised.kind.name];
  if (rows.size() >= conditions_per_kind_max && !rows.contains(raised.subject))
    return;
  auto& row = rows[raised.subject];
  row = {{std::move(raised)}, elapsed_clock::now() + lifetime};
}

void clear_condition(condition_kind kind, const std::string& subject) {
  auto& table = process_conditions();
  const std::lock_guard lock(table.mutex);
  table.raised[kind.name].erase(subject);
}

held_conditions hold_conditions(std::vector<condition> held, std::chrono::milliseconds lifetime) {
  if (held.empty())
    return nullptr;
  auto& table = process_conditions();
  std::unique_lock lock(table.mutex);
  const auto row =
      table.held.insert(table.held.end(), {std::move(held), elapsed_clock::now() + lifetime});
  lock.unlock();
  return {&*row, [&table, row](const void*) {
            const std::lock_guard releasing(table.mutex);
            table.held.erase(row);
          }};
}

std::vector<condition> current_conditions() {
  auto& table = process_conditions();
  const std::lock_guard lock(table.mutex);
  const auto now = elapsed_clock::now();
  std::vector<condition> all;
  for (auto& [kind, rows] : table.raised) {
    std::erase_if(rows, [&](const auto& each) { return each.second.until <= now; });
    for (const auto& [subject, row] : rows)
      all.push_back(row.what.front());
  }
  for (const auto& row : table.held) {
    if (now < row.until)
      all.insert(all.end(), row.what.begin(), row.what.end());
  }
  return all;
}

}  // namespace troupe::actors
