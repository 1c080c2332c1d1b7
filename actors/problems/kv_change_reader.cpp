#include "actors/problems/kv_change_reader.hpp"

#include <map>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "actors/problems/problem_list.hpp"
#include "messages/text/utf8.hpp"
#include "storage/kv_history/tables.hpp"
#include "storage/meta.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::problems {

namespace {

// For the command to report the end of its watch.
constexpr auto watch_grace = 5s;

std::string scope_argument(const m::KvScope& scope) {
  return scope.name().empty() ? "/" : m::to_valid_utf8(scope.name());
}

void add_abandoned_watches(const storage::transaction& txn, unix_time now, problem_set& found) {
  for (auto rows = txn.scan<storage::kv_watch_table>(); rows.next();) {
    const auto watch = rows.value();
    if (watch.is_undone() || now < unix_time(watch.time() + watch.duration()) + watch_grace)
      continue;
    const auto name = scope_argument(watch.scope());
    found.push_back(make_problem(
        {.kind = "kv_watch",
         .severity = warning,
         .title = fmt::format("The change of {} at index {} was not verified", name, watch.index()),
         .detail = "Its -watch-service was abandoned, or did not find the services healthy",
         .subject = m::to_valid_utf8(watch.scope().name()),
         .arguments = {name}}));
  }
}

problem_set read_shadows(const storage::transaction& txn) {
  // By scope: the first, and their number.
  std::map<std::string, std::pair<m::KvShadow, std::size_t>> groups;
  for (auto rows = txn.scan<storage::kv_shadow_table>(); rows.next();) {
    const auto shadow = rows.value();
    ++groups.try_emplace(shadow.scope().name(), shadow, 0).first->second.second;
  }
  problem_set found;
  for (const auto& [scope, group] : groups) {
    const auto& [first, count] = group;
    const auto name = scope_argument(first.scope());
    found.push_back(
        make_problem({.kind = "kv_shadow",
                      .severity = warning,
                      .title = fmt::format("A change of {} has detached {} from {}", name,
                                           counted(count, "replicated key"), first.origin()),
                      .subject = m::to_valid_utf8(scope),
                      .arguments = {name}}));
  }
  return found;
}

}  // namespace

bool kv_change_reader::update(const storage::read_transaction& txn, steady_time now,
                              unix_time wall) {
  if (now < next_update_)
    return false;
  next_update_ = now + 900ms;  // so that no tick is missed
  const auto index = storage::largest_index(
      txn, {storage::index_names::kv_shadows, storage::index_names::restored});
  auto shadows = index == shadows_index_ ? shadows_ : read_shadows(txn);
  auto found = shadows;
  add_abandoned_watches(txn, wall, found);
  if (txn.failed())
    return false;
  shadows_ = std::move(shadows);
  shadows_index_ = index;
  return replace_problems(found_, std::move(found), wall);
}

}  // namespace troupe::actors::problems
