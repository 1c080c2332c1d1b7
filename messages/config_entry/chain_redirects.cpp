#include "messages/config_entry/chain_redirects.hpp"

#include <set>
#include <vector>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::config_entries {

namespace {

resolution redirect_loop(const std::vector<target_name>& path, const target_name& repeated) {
  std::string text = "detected circular resolver redirect: [";
  for (const auto& step : path)
    text += step.id() + " -> ";
  return {repeated, {}, std::make_shared<const std::string>(text + repeated.id() + "]")};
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

const resolution& chain_redirects::resolve(const target_name& start) {
  std::vector<target_name> path;
  std::set<target_name> seen;
  resolution end;
  auto at = start;
  for (;;) {
    if (const auto known = resolved_.find(at); known != resolved_.end()) {
      end = known->second;
      break;
    }
    if (!seen.insert(at).second) {
      end = redirect_loop(path, at);
      break;
    }
    auto next = next_step(at);
    if (!next) {
      end = resolved_[at] = end_at(at);
      break;
    }
    path.push_back(std::exchange(at, *std::move(next)));
  }
  for (; !path.empty(); path.pop_back()) {
    const auto& step = path.back();
    if (at.peer.empty() && entries_.protocol(at.service) != entries_.protocol(step.service))
      end.other_protocol = at.service;
    resolved_[step] = end;
    at = step;
  }
  return resolved_.at(start);
}

std::optional<target_name> chain_redirects::next_step(const target_name& at) {
  if (!at.peer.empty())
    return std::nullopt;
  const auto& resolver = entries_.resolver(at.service);
  if (resolver.has_redirect()) {
    if (auto next = at.rewritten(resolver.redirect(), datacenter_); next != at)
      return next;
  }
  if (!at.subset.empty() || resolver.default_subset().empty())
    return std::nullopt;
  auto next = at;
  next.subset = resolver.default_subset();
  return next;
}

resolution chain_redirects::end_at(const target_name& at) {
  resolution end{at, {}, {}};
  if (at.peer.empty() && !at.subset.empty() &&
      !entries_.resolver(at.service).subsets().contains(at.subset))
    end.error = std::make_shared<const std::string>(fmt::format(
        "service {} does not have a subset named {}", go_quote(at.service), go_quote(at.subset)));
  return end;
}

}  // namespace troupe::messages::config_entries
