// Follows the redirects and default subsets of resolvers to where a service's instances are.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "messages/config_entry/chain_entries.hpp"

namespace troupe::messages::config_entries {

struct target_name {
  std::string service;
  std::string subset;
  std::string datacenter;  // empty with a peer
  std::string peer;

  std::string id() const;
  std::string sni(const std::string& trust_domain) const;

  // Where a redirect or failover leads from here. Another service has subsets of its own.
  template <class Destination>
  target_name rewritten(const Destination& to, const std::string& own_datacenter) const {
    auto next = *this;
    if (!to.service().empty() && to.service() != service) {
      next.service = to.service();
      next.subset.clear();
    }
    if (!to.service_subset().empty())
      next.subset = to.service_subset();
    if constexpr (requires { to.datacenter(); }) {
      if (!to.datacenter().empty())
        next.datacenter = to.datacenter();
      next.peer = to.peer();
    }
    if (!next.peer.empty())
      next.datacenter.clear();
    else if (next.datacenter.empty())
      next.datacenter = own_datacenter;
    return next;
  }
};

struct resolution {
  target_name target;
  // The first service on the way whose protocol is not that of the start.
  std::optional<std::string> other_protocol;
  std::shared_ptr<const std::string> error;  // a loop, or a missing subset; null: none
};

// Remembers every step, so that many targets that share a long path cost that path once.
class chain_redirects {
 public:
  chain_redirects(chain_entries& entries, std::string datacenter)
      : entries_(entries), datacenter_(std::move(datacenter)) {}

  resolution resolve(const target_name& start);

  chain_entries& entries() { return entries_; }
  const std::string& datacenter() const { return datacenter_; }

 private:
  // The path depends on service and subset alone, so all datacenters share it.
  using step_key = std::pair<std::string, std::string>;

  // In what these two return, an empty datacenter means that it stays as it was.
  target_name next_step(const step_key& at);
  resolution end_at(target_name at);

  chain_entries& entries_;
  std::string datacenter_;
  std::map<step_key, resolution> resolved_;  // an empty datacenter: that of the start
};

}  // namespace troupe::messages::config_entries
