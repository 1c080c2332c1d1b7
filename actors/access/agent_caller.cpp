#include "actors/access/agent_caller.hpp"

#include <memory>
#include <utility>

#include "messages/ascii.hpp"

namespace troupe::actors::tokens {

namespace {

messages::acl::policy_rules certificate_rules(const messages::OtherNode& agent) {
  messages::acl::policy_rules granted{"the node's certificate",
                                      {{resource::node, agent.name(), false, access::write}}};
  if (agent.certificate().any_service())
    granted.rules.push_back({resource::service, {}, true, access::write});
  for (const auto& service : agent.certificate().services()) {
    granted.rules.push_back({resource::service, service, false, access::write});
    granted.rules.push_back({resource::service, service + "-sidecar-proxy", false, access::write});
  }
  return granted;
}

// What releases up to 0.10.0 granted without a token. One node's certificate never writes another
// node.
messages::acl::policy_rules tokenless_rules(const agent_credentials& credentials) {
  const auto& agent = credentials.agent;
  messages::acl::policy_rules granted{
      "tokenless agents",
      {{resource::node, {}, true, access::read}, {resource::service, {}, true, access::read}}};
  if (credentials.is_remote) {
    if (agent.server())
      granted.rules.push_back({resource::key, {}, true, access::write});
  } else if (!agent.certificate().verified() || has_node_identity(agent)) {
    granted.rules.push_back({resource::node, agent.name(), false, access::write});
    granted.rules.push_back({resource::service, {}, true, access::write});
  }
  return granted;
}

}  // namespace

bool has_node_identity(const messages::OtherNode& agent) {
  return agent.certificate().verified() &&
         messages::folded(agent.certificate().node()) == messages::folded(agent.name());
}

caller_ptr agent_caller(const agent_credentials& credentials,
                        std::function<void(messages::AclRefusal)> tolerated) {
  const auto& [agent, is_remote, token] = credentials;
  caller who{{}, messages::acl::permissions(), 0};
  if (token) {
    who.accessor = token->accessor;
    who.expires_at_ns = token->expires_at_ns;
    who.may.unite({token, &token->may});
  }
  if (has_node_identity(agent)) {
    who.may.add(certificate_rules(agent));
    who.reads_node = agent.name();
  }
  if (tolerated) {
    messages::AclRefusal by;
    by.set_agent(is_remote ? agent.name() + "." + agent.datacenter() : agent.name());
    by.set_accessor_id(who.accessor);
    auto bounds = std::make_shared<messages::acl::permissions>();
    bounds->add(tokenless_rules(credentials));
    who.may.tolerate(std::move(bounds), [by, report = std::move(tolerated)](
                                            resource of, std::string_view name, access wanted) {
      auto refusal = by;
      refusal.set_resource(std::string(messages::acl::name_of(of)));
      refusal.set_access(std::string(messages::acl::name_of(wanted)));
      // A line for each row read or key replicated would crowd out the registrations.
      refusal.set_name(wanted == access::write && of != resource::key ? std::string(name) : "*");
      report(std::move(refusal));
    });
  }
  return std::make_shared<const caller>(std::move(who));
}

}  // namespace troupe::actors::tokens
