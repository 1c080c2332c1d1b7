// The agent's services as JSON, for /v1/agent/services without a filter. The registry publishes the
// list and the I/O threads read it, because a message to the registry's thread and back costs more
// than the rest of the request.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "actors/authorization/authorize.hpp"
#include "actors/runtime/latest.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/agent/service_list.pb.h"

namespace troupe::actors {

class service_list {
 public:
  // Null: everybody may read everything.
  explicit service_list(access_rules rules) : rules_(std::move(rules)) {}

  void add(const messages::AgentService& service);
  std::size_t bytes() const { return bytes_; }
  // The services that the caller may read now.
  messages::result<messages::LocalServicesJson> read(const messages::RequestContext& context) const;

 private:
  struct row {
    std::string name;
    std::string member;  // "ID":{...}
  };

  access_rules rules_;
  std::vector<row> rows_;
  std::size_t bytes_ = 0;
};

// Null from before a change of a service is visible anywhere, until the registry is asked again.
using published_services = latest<service_list>;

}  // namespace troupe::actors
