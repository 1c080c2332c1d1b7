#include "messages/config_entry/chain_redirects.hpp"

#include <set>
#include <vector>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::config_entries {

namespace {

// `steps` lead from `at` back to a service and subset on the way.
resolution redirect_loop(target_name at, const std::vector<target_name>& steps) {
  auto text = "detected circular resolver redirect: [" + at.id();
  for (const auto& step : steps) {
    at = {step.service, step.subset, step.datacenter.empty() ? at.datacenter : step.datacenter, {}};
    text += " -> " + at.id();
  }
  return {at, {}, std::make_shared<const std::string>(text + "]")};
}

}  // namespace

std::string target_name::id() const {
  if (!peer.empty())
    return fmt::format("{}.default.default.external.{}", service, peer);
  return fmt::format("{}{}{}.default.default.{}", subset, subset.empty() ? "" : ".", service,
                     datacenter);
}

std::string target_name::sni(const std::string& trust_domain) const {
  return fmt::format("{}{}{}.default.{}.internal.{}", subset, subset.empty() ? "" : ".", service,
                     datacenter, trust_domain);
}

resolution chain_redirects::resolve(const target_name& start) {
  if (!start.peer.empty())
    return {start, {}, {}};
  std::vector<step_key> path;
  std::vector<target_name> steps;  // where each of `path` leads
  std::set<step_key> seen;
  resolution end;
  for (step_key at{start.service, start.subset};;) {
    if (const auto known = resolved_.find(at); known != resolved_.end()) {
      end = known->second;
      break;
    }
    if (!seen.insert(at).second) {
      end = redirect_loop(start, steps);
      break;
    }
    auto next = next_step(at);
    step_key next_key{next.service, next.subset};
    if (!next.peer.empty() || next_key == at) {
      end = resolved_[at] = end_at(std::move(next));
      break;
    }
    path.push_back(std::exchange(at, std::move(next_key)));
    steps.push_back(std::move(next));
  }
  for (; !path.empty(); path.pop_back(), steps.pop_back()) {
    const auto& next = steps.back();
    if (entries_.protocol(next.service) != entries_.protocol(path.back().first))
      end.other_protocol = next.service;
    if (end.target.peer.empty() && end.target.datacenter.empty())
      end.target.datacenter = next.datacenter;
    resolved_[path.back()] = end;
  }
  if (end.target.peer.empty() && end.target.datacenter.empty())
    end.target.datacenter = start.datacenter;
  return end;
}

target_name chain_redirects::next_step(const step_key& at) {
  const auto& [service, subset] = at;
  const auto& resolver = entries_.resolver(service);
  auto next = target_name{service, subset, {}, {}}.rewritten(resolver.redirect(), {});
  if (next.peer.empty() && next.service == service && next.subset.empty())
    next.subset = resolver.default_subset();
  return next;
}

resolution chain_redirects::end_at(target_name at) {
  resolution end;
  if (at.peer.empty() && !at.subset.empty() &&
      !entries_.resolver(at.service).subsets().contains(at.subset))
    end.error = std::make_shared<const std::string>(fmt::format(
        "service {} does not have a subset named {}", go_quote(at.service), go_quote(at.subset)));
  end.target = std::move(at);
  return end;
}

}  // namespace troupe::messages::config_entries
