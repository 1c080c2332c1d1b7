#include "gateway/cli/own_agent.hpp"

#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

messages::result<own_agent> find_own_agent(const api_client& client) {
  const auto self = client.expect<json_object>("GET", "/v1/agent/self");
  if (!self)
    return self.error();
  const auto config = object_at(self->value, "Config");
  return own_agent{text_at(config, "NodeName"), text_at(config, "Datacenter")};
}

}  // namespace troupe::gateway::cli
