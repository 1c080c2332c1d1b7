// The lookups of the CNAME and SRV targets in one response. build_answer() names the targets that
// it lacks; once they are here, the response is built again. Only the instances that were drawn
// cost a lookup. Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "gateway/dns/findings.hpp"
#include "messages/limits/dns.hpp"

namespace troupe::gateway::dns {

// Hosts are views of instance::host, in findings that are kept here or that outlive this.
class target_lookups {
 public:
  // Null: not looked up yet.
  const findings* find(std::string_view host) const {
    const auto known = found_.find(host);
    return known == found_.end() ? nullptr : known->second.get();
  }

  void add(std::span<const std::string_view> hosts) {
    for (const auto host : hosts)
      if (found_.try_emplace(host).second)
        queued_.push_back(host);
  }

  // A host to look up now; finish() must follow.
  std::optional<std::string_view> start_next() {
    if (queued_.empty() || in_flight_ == messages::limits::dns_targets_at_once)
      return std::nullopt;
    ++in_flight_;
    const auto host = queued_.back();
    queued_.pop_back();
    return host;
  }

  void finish(std::string_view host, std::shared_ptr<const findings> found) {
    --in_flight_;
    found_[host] = std::move(found);
  }

  bool is_complete() const { return queued_.empty() && in_flight_ == 0; }

 private:
  std::unordered_map<std::string_view, std::shared_ptr<const findings>> found_;
  std::vector<std::string_view> queued_;
  std::size_t in_flight_ = 0;
};

}  // namespace troupe::gateway::dns
