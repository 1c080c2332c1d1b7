#include "actors/acl/agent_caller.hpp"

#include <memory>
#include <utility>

#include "actors/rpc/results/digest.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/text/ascii.hpp"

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

void tolerate(caller& who, std::shared_ptr<const messages::acl::permissions> bounds,
              const std::string& agent, refusal_sink report) {
  messages::AclRefusal by;
  by.set_agent(agent);
  by.set_accessor_id(who.accessor);
  who.may.tolerate(std::move(bounds), [by, report = std::move(report)](
                                          resource of, std::string_view name, access wanted) {
    auto refusal = by;
    refusal.set_resource(std::string(messages::acl::name_of(of)));
    refusal.set_access(std::string(messages::acl::name_of(wanted)));
    refusal.set_name(std::string(name));
    report(std::move(refusal));
  });
}

refusal_sink note_tolerated(std::shared_ptr<noted_refusals> list,
                            std::function<std::int64_t()> unix_now_ns) {
  auto* count = &process_metrics().counter(
      {"acl.tokenless_agents.accepted"},
      "Permission checks that passed only because tokenless agents are allowed.");
  return
      [count, list = std::move(list), now = std::move(unix_now_ns)](messages::AclRefusal refusal) {
        refusal.set_last(now());
        list->note_agent(std::move(refusal));
        count->add();
      };
}

bool has_node_identity(const messages::OtherNode& agent) {
  return agent.certificate().verified() &&
         messages::folded(agent.certificate().node()) == messages::folded(agent.name());
}

caller_ptr agent_caller(const agent_credentials& credentials, refusal_sink tolerated) {
  const auto& [agent, is_remote, token] = credentials;
  caller who{{}, messages::acl::permissions(), 0};
  if (token) {
    who.accessor = token->accessor;
    who.expires_at_ns = token->expires_at_ns;
    who.may.unite({token, &token->may});
  }
  // Blocking queries notice a change of permissions by it.
  if (!token || !token->rights.empty())
    who.rights = sha256_digest_of((token ? token->rights : "") + who.accessor +
                                  (tolerated ? "t" : "-") + agent.SerializeAsString());
  if (has_node_identity(agent)) {
    who.may.add(certificate_rules(agent));
    who.reads_node = agent.name();
  }
  if (tolerated) {
    auto bounds = std::make_shared<messages::acl::permissions>();
    bounds->add(tokenless_rules(credentials));
    tolerate(who, std::move(bounds),
             is_remote ? agent.name() + "." + agent.datacenter() : agent.name(),
             std::move(tolerated));
  }
  return std::make_shared<const caller>(std::move(who));
}

}  // namespace troupe::actors::tokens
