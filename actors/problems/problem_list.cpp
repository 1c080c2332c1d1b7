#include "actors/problems/problem_list.hpp"

#include <algorithm>
#include <array>
#include <tuple>
#include <unordered_map>

namespace troupe::actors::problems {

namespace {

// Lower is worse. It also orders the values of Status.
std::ptrdiff_t rank_of(std::string_view severity) {
  constexpr std::array order{critical, warning, unknown, maintenance};
  return std::ranges::find(order, severity) - order.begin();
}

// The loss of the servers first, then outages of services, then by severity; the newest first.
auto order_of(const m::Problem& problem) {
  const bool is_total = problem.kind() == "no_leader" || problem.kind() == "servers_unreachable";
  const bool is_planned = problem.severity() == maintenance;
  return std::tuple(!is_total, is_planned, -problem.services_down(), rank_of(problem.severity()),
                    -problem.failing_share(), -problem.since(), std::string_view(problem.id()));
}

void order_and_limit(m::ProblemList& list) {
  auto& rows = *list.mutable_problems();
  std::stable_sort(rows.pointer_begin(), rows.pointer_end(),
                   [](const auto* a, const auto* b) { return order_of(*a) < order_of(*b); });
  if (const auto excess = rows.size() - listed_max; excess > 0) {
    rows.DeleteSubrange(listed_max, excess);
    list.set_omitted(list.omitted() + excess);
  }
}

void raise_status(std::string_view to, m::ProblemList& list) {
  if (list.status().empty() || rank_of(to) < rank_of(list.status()))
    list.set_status(std::string(to));
}

}  // namespace

void problem_sources::set(const std::string& source, problem_set found, moment now) {
  auto& current = sources_[source];
  const auto before = std::exchange(current, {});
  for (auto& problem : found) {
    std::pair key{problem.id(), problem.node()};
    auto listed_from = now.steady;
    const auto* of = find_kind(problem.kind());
    auto critical_from = now.steady + (of == nullptr ? 0s : of->grace);
    if (const auto known = before.find(key); known != before.end()) {
      problem.set_since(known->second.problem.since());
      listed_from = known->second.listed_from;
      critical_from = known->second.critical_from;
    } else if (problem.since() == 0) {
      problem.set_since(now.wall.count());
      if (of != nullptr)
        listed_from += of->delay;
    }
    const auto twin = current.find(key);
    if (twin == current.end() ||
        rank_of(problem.severity()) < rank_of(twin->second.problem.severity()))
      current.insert_or_assign(std::move(key),
                               entry{std::move(problem), listed_from, critical_from});
  }
}

void problem_sources::fail(const std::string& source, m::Problem notice, moment now) {
  problem_set kept{std::move(notice)};
  for (const auto& [key, each] : sources_[source]) {
    if (each.listed_from <= now.steady)
      kept.push_back(each.problem);
  }
  set(source, std::move(kept), now);
}

problem_set problem_sources::lasting(steady_time now) const {
  problem_set all;
  for (const auto& [name, found] : sources_) {
    for (const auto& [key, each] : found) {
      if (now < each.listed_from)
        continue;
      all.push_back(each.problem);
      if (now < each.critical_from && each.problem.severity() == critical)
        all.back().set_severity(std::string(warning));
    }
  }
  return all;
}

problem_set root_causes(problem_set all) {
  // A cause hides nothing that is worse than itself, unless it is planned.
  std::unordered_map<std::string, std::ptrdiff_t> hides_from;
  for (const auto& problem : all) {
    const auto rank = problem.severity() == maintenance ? 0 : rank_of(problem.severity());
    const auto add = [&](const std::string& cause) {
      auto& known = hides_from.try_emplace(cause, rank).first->second;
      known = std::min(known, rank);
    };
    add(problem.id());
    std::ranges::for_each(problem.explains(), add);
  }
  problem_set causes;
  std::unordered_map<std::string, std::size_t> positions;
  for (auto& problem : all) {
    if (std::ranges::any_of(problem.caused_by(), [&](const auto& cause) {
          const auto found = hides_from.find(cause);
          return found != hides_from.end() && found->second <= rank_of(problem.severity());
        }))
      continue;
    const auto [at, is_new] = positions.try_emplace(problem.id(), causes.size());
    if (is_new) {
      causes.push_back(std::move(problem));
      continue;
    }
    auto& shown = causes[at->second];
    const auto others = shown.other_nodes() + static_cast<int>(shown.node() != problem.node());
    if (std::pair(rank_of(problem.severity()), problem.since()) <
        std::pair(rank_of(shown.severity()), shown.since()))
      shown = std::move(problem);
    shown.set_other_nodes(others);
  }
  return causes;
}

m::ProblemList make_list(problem_set causes, const m::ProblemSource& source) {
  m::ProblemList list;
  list.set_status("ok");
  *list.add_sources() = source;
  for (auto& problem : causes) {
    ++(*list.mutable_counts())[problem.severity()];
    if (problem.severity() != maintenance)
      raise_status(problem.severity(), list);
    else if (problem.services_down() > 0)
      raise_status(warning, list);
    *list.add_problems() = std::move(problem);
  }
  order_and_limit(list);
  for (auto& problem : *list.mutable_problems()) {
    problem.set_datacenter(source.datacenter());
    problem.clear_explains();
    problem.clear_caused_by();
    if (problem.since() == 0)
      problem.set_since(source.checked_at());
    if (const auto others = static_cast<std::size_t>(problem.other_nodes()); others > 0)
      *problem.mutable_title() += " (and on " + counted(others, "other node") + ")";
    if (const auto* of = find_kind(problem.kind())) {
      if (problem.next_step().empty())
        problem.set_next_step(next_step_of(*of, problem));
      problem.set_manual(manual_page_in(problem.next_step()));
      if (problem.impact().empty())
        problem.set_impact(std::string(of->impact));
    }
  }
  return list;
}

void merge_list(const m::ProblemList& from, m::ProblemList& into) {
  raise_status(from.status(), into);
  for (const auto& [severity, count] : from.counts())
    (*into.mutable_counts())[severity] += count;
  into.set_omitted(into.omitted() + from.omitted());
  into.mutable_sources()->MergeFrom(from.sources());
  into.mutable_problems()->MergeFrom(from.problems());
  order_and_limit(into);
}

bool replace_problems(problem_set& known, problem_set found, unix_time now) {
  bool has_changed = found.size() != known.size();
  std::ranges::sort(found, {}, &m::Problem::id);
  for (auto& each : found) {
    const auto old = std::ranges::lower_bound(known, each.id(), {}, &m::Problem::id);
    const bool lasts = old != known.end() && old->id() == each.id();
    each.set_since(lasts ? old->since() : now.count());
    has_changed = has_changed || !lasts || old->SerializeAsString() != each.SerializeAsString();
  }
  known = std::move(found);
  return has_changed;
}

}  // namespace troupe::actors::problems
