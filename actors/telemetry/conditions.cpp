#include "actors/telemetry/conditions.hpp"

#include <fmt/core.h>

namespace troupe::actors {

namespace {

constexpr std::size_t conditions_per_kind_max = 16;  // other nodes choose some subjects

}  // namespace

// Never destroyed: static objects hold conditions too.
condition_table& process_conditions() {
  static auto* const table = new condition_table;
  return *table;
}

std::string problem_id(std::string_view kind, std::string_view subject, std::string_view service) {
  return fmt::format("{}/{}/{}", kind, service, subject);
}

std::vector<std::string> server_outages() {
  return {problem_id("no_leader"), problem_id("servers_unreachable")};
}

void condition_table::raise(condition raised, std::chrono::milliseconds lifetime) {
  const std::lock_guard lock(mutex_);
  auto& rows = raised_[raised.kind.name];
  if (rows.size() >= conditions_per_kind_max && !rows.contains(raised.subject))
    return;
  auto& entry = rows[raised.subject];
  entry = {{std::move(raised)}, elapsed_clock::now() + lifetime};
}

void condition_table::clear(const problem_kind& kind, const std::string& subject) {
  const std::lock_guard lock(mutex_);
  raised_[kind.name].erase(subject);
}

held_conditions condition_table::hold(std::vector<condition> held,
                                      std::chrono::milliseconds lifetime) {
  if (held.empty())
    return nullptr;
  std::unique_lock lock(mutex_);
  const auto entry = held_.insert(held_.end(), {std::move(held), elapsed_clock::now() + lifetime});
  lock.unlock();
  return {&*entry, [this, entry](const void*) {
            const std::lock_guard releasing(mutex_);
            held_.erase(entry);
          }};
}

std::vector<condition> condition_table::current() {
  const std::lock_guard lock(mutex_);
  const auto now = elapsed_clock::now();
  std::vector<condition> all;
  for (auto& [kind, rows] : raised_) {
    std::erase_if(rows, [&](const auto& each) { return each.second.until <= now; });
    for (const auto& [subject, entry] : rows)
      all.push_back(entry.what.front());
  }
  for (const auto& entry : held_) {
    if (now < entry.until)
      all.insert(all.end(), entry.what.begin(), entry.what.end());
  }
  return all;
}

}  // namespace troupe::actors
