#include "actors/cluster_view/consul_callers.hpp"

#include <algorithm>

#include "messages/problems/problems.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

namespace {

// The caller chooses it, and operators read it.
bool is_method_name(const std::string& text) {
  constexpr std::size_t bytes_max = 64;
  return !text.empty() && text.size() <= bytes_max &&
         std::ranges::all_of(text, [](char c) { return messages::is_alphanumeric(c) || c == '.'; });
}

}  // namespace

void consul_callers::connect(const std::string& address) {
  const std::lock_guard lock(mutex_);
  auto& one = by_address_[address];
  ++one.connections;
  one.rejection.clear();
}

void consul_callers::rename(const std::string& address, const std::string& before,
                            const std::string& node) {
  const std::lock_guard lock(mutex_);
  auto& nodes = by_address_.at(address).nodes;
  nodes.extract(before);
  if (!node.empty())
    nodes.insert(node);
}

void consul_callers::disconnect(const std::string& address, const std::string& node) {
  const std::lock_guard lock(mutex_);
  auto& one = by_address_.at(address);
  --one.connections;
  one.nodes.extract(node);
}

void consul_callers::reject(const std::string& address, const std::string& why, time_point now) {
  const std::lock_guard lock(mutex_);
  if (auto* one = find_or_add(address)) {
    one->rejection = why;
    one->rejected_at = now;
  }
}

void consul_callers::forget_rejections() {
  const std::lock_guard lock(mutex_);
  for (auto& [address, one] : by_address_)
    one.rejection.clear();
}

void consul_callers::note_unserved(const std::string& address, const std::string& method,
                                   time_point now) {
  const auto name = is_method_name(method) ? method : "an invalid method";
  const std::lock_guard lock(mutex_);
  auto* one = find_or_add(address);
  if (one != nullptr && (one->unserved.size() < methods_max || one->unserved.contains(name)))
    one->unserved[name] = now;
}

void consul_callers::add_to(messages::AgentProblemReport& report, time_point now) {
  const std::lock_guard lock(mutex_);
  expire(now);
  std::size_t bytes = 0;
  const auto has_room = [&](std::size_t more) {
    report.set_has_more_consul_callers(bytes + more >= report_bytes_max);
    return !report.has_more_consul_callers();
  };
  for (const bool has_problem : {true, false}) {  // so that the limit drops those that work
    for (const auto& [address, one] : by_address_) {
      if (one.has_problem() != has_problem)
        continue;
      if (!has_room(0))
        return;
      auto& added = *report.add_consul_callers();
      added.set_address(address);
      added.set_is_connected(one.connections > 0);
      added.set_rejection(one.rejection);
      for (const auto& [method, at] : one.unserved)
        added.add_unserved(method);
      bytes += added.ByteSizeLong();
      for (const auto& node : one.nodes) {
        if (!has_room(node.size()))
          return;
        added.add_nodes(node);
        bytes += node.size() + 2;
      }
    }
  }
}

consul_callers::history* consul_callers::find_or_add(const std::string& address) {
  return by_address_.size() < addresses_max || by_address_.contains(address) ? &by_address_[address]
                                                                             : nullptr;
}

void consul_callers::expire(time_point now) {
  for (auto& [address, one] : by_address_) {
    if (now - one.rejected_at >= rejection_lifetime)
      one.rejection.clear();
    std::erase_if(one.unserved,
                  [now](const auto& each) { return now - each.second >= method_lifetime; });
  }
  std::erase_if(by_address_, [](const auto& each) {
    return each.second.connections == 0 && !each.second.has_problem();
  });
}

}  // namespace troupe::actors
