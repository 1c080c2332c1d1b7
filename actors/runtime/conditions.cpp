#include "actors/runtime/conditions.hpp"

#include <map>
#include <mutex>
#include <utility>

#include "actors/runtime/elapsed_clock.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/timeline.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t conditions_per_kind_max = 16;  // other nodes choose some subjects

struct condition_table {
  struct row {
    condition what;
    elapsed_clock::time_point until;
  };
  std::mutex mutex;
  std::map<std::string_view, std::map<std::string, row>> by_kind;
};

condition_table& process_conditions() {
  static condition_table table;
  return table;
}

}  // namespace

void raise_condition(condition raised, std::chrono::milliseconds lifetime) {
  auto& table = process_conditions();
  const std::lock_guard lock(table.mutex);
  auto& rows = table.by_kind[raised.kind];
  if (rows.size() >= conditions_per_kind_max && !rows.contains(raised.subject))
    return;
  const auto [found, is_new] = rows.try_emplace(raised.subject);
  if (is_new)
    log::warn("agent: {}: {}", raised.kind,
              messages::in_one_line(raised.title + ". " + raised.detail));
  found->second = {std::move(raised), elapsed_clock::now() + lifetime};
}

void clear_condition(std::string_view kind, const std::string& subject) {
  auto& table = process_conditions();
  const std::lock_guard lock(table.mutex);
  table.by_kind[kind].erase(subject);
}

std::vector<condition> current_conditions() {
  auto& table = process_conditions();
  const std::lock_guard lock(table.mutex);
  const auto now = elapsed_clock::now();
  std::vector<condition> all;
  for (auto& [kind, rows] : table.by_kind) {
    std::erase_if(rows, [&](const auto& each) { return each.second.until <= now; });
    for (const auto& [subject, row] : rows)
      all.push_back(row.what);
  }
  return all;
}

}  // namespace troupe::actors
