#include "actors/acl/state_access.hpp"

#include <utility>

#include "actors/acl/agent_caller.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/results/digest.hpp"
#include "actors/runtime/elapsed_clock.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/error_reason.hpp"
#include "storage/acl/node_trust.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/acl/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::tokens {

using storage::read_transaction;

namespace {

// Changes whenever the token's permissions may have, but not with other tokens. Empty: the token is
// not stored here.
std::string token_sources_version(const read_transaction& txn, const std::string& secret) {
  namespace names = storage::index_names;
  const auto token = storage::find_acl_token_by_secret(txn, secret);
  if (!token)
    return {};
  const auto shared =
      storage::largest_index(txn, {names::acl_policies, names::acl_roles, names::restored});
  return sha256_digest_of(std::to_string(shared) + " " + token->SerializeAsString());
}

}  // namespace

state_access::state_access(const storage::environment* state, local_rules rules,
                           server_acl_options options)
    : state_(state), rules_(std::move(rules)), options_(std::move(options)) {
  if (options_.from_primary)
    primary_changes_ = options_.from_primary->subscribe([this] { changed(); });
}

void state_access::changed() {
  // In this order: an agent's entry is built from its token's.
  tokens_.invalidate();
  agents_.invalidate();
  notify_changed();
}

messages::result<caller_ptr> state_access::find(const messages::RequestContext& asked) {
  if (auto own = known_without_policies(rules_, asked))
    return own;
  if (!can_decide(asked))
    return messages::failure{messages::errc::no_leader, "No cluster leader",
                             messages::error_reason::state_incomplete};
  return asked.this_node() || asked.has_other_node() ? find_agent(asked)
                                                     : find_token(asked.token());
}

bool state_access::can_decide(const messages::RequestContext& asked) const {
  if (options_.is_state_complete() || rules_.noted)  // without enforcement nobody is refused
    return true;
  return !asked.has_other_node() && presented_token(asked).empty() &&
         options_.awaits_first_cluster();
}

// Only for tokens that work here, which bounds relayed_.
bool state_access::needs_relay(const messages::RequestContext& context) {
  return options_.server != nullptr && !rules_.noted && lags_behind_leader(*options_.server) &&
         !known_without_policies(rules_, context) && find(context);
}

void state_access::on_relayed(const std::string& secret, const messages::AclRights& rights) {
  relayed_.store(secret, options_.server->shown_index(),
                 rights.known() ? known_caller(rules_, rights) : nullptr,
                 options_.server->seen().relayed_index());
}

bool state_access::has_expired(const caller& who) const {
  return who.expires_at_ns != 0 && who.expires_at_ns <= rules_.unix_now_ns();
}

messages::result<caller_ptr> state_access::find_token(const std::string& presented) {
  static const std::string anonymous(messages::acl::anonymous_secret);
  const auto& secret = presented.empty() ? anonymous : presented;
  auto who = tokens_.find(secret);
  if (options_.server != nullptr) {
    if (const auto relayed = relayed_.find(presented, options_.server->shown_index())) {
      if (!*relayed)
        return refused_or_noted(rules_, unknown_token(true));
      who = *relayed;
    }
  }
  (who ? metrics_.known : metrics_.unknown).add();
  if (!who) {
    const auto since = elapsed_clock::now();
    auto found = look_up(secret);
    metrics_.look_ups.add(elapsed_clock::now() - since);
    if (!found)
      return refused_or_noted(rules_, found.error());
    who = *std::move(found);
  }
  if (has_expired(*who))
    return refused_or_noted(rules_, unknown_token(true));
  return who;
}

messages::result<caller_ptr> state_access::find_agent(const messages::RequestContext& context) {
  const auto read_in = agents_.generation();
  agent_credentials credentials{.agent = context.other_node(), .token = nullptr};
  auto& agent = credentials.agent;
  if (context.this_node())
    agent.set_name(rules_.node);
  else
    credentials.is_remote = agent.datacenter() != rules_.datacenter;
  const bool is_limited = agent.certificate().limited();
  if (is_limited && context.token_only())
    return find_token(context.agent_token());
  if (credentials.is_remote || (context.token_only() && has_node_identity(agent)))
    agent.clear_certificate();
  auto token = find_token(context.agent_token());
  if (token)
    credentials.token = *token;
  // The entry keeps the token's object alive, so its address cannot come to mean another one.
  const auto key = std::to_string(reinterpret_cast<std::uintptr_t>(credentials.token.get())) +
                   (credentials.is_remote ? "r" : "l") + agent.SerializeAsString();
  if (auto who = agents_.find(key))
    return who;
  // The server that forwarded the request may not know of the revocation yet.
  if (agent.certificate().verified() && is_revoked(agent))
    return token;
  const bool tokenless = !is_limited && allows_tokenless_agents();
  if (!tokenless && !has_node_identity(agent))
    return token;
  return agents_.refresh(key, read_in, tokenless ? "tokenless" : "", [&] {
    return agent_caller(credentials, tokenless ? note_tolerated_ : nullptr);
  });
}

messages::result<caller_ptr> state_access::look_up(const std::string& secret) {
  const auto read_in = tokens_.generation();
  auto txn = read_transaction::open(*state_);
  if (!txn)
    return txn.error();
  auto version = token_sources_version(*txn, secret);
  if (auto who = txn->failed() ? nullptr : tokens_.revalidate(secret, read_in, version))
    return who;
  messages::AclRights rights;
  storage::read_acl_rights(*txn, secret, rules_.datacenter, rights);
  if (const auto& failed = txn->failed())
    return *failed;
  add_primary_token(secret, rights);
  // The anonymous token applies even before the first leader has stored it.
  if (!rights.known() && secret != messages::acl::anonymous_secret) {
    if (options_.allows_when_cut_off && options_.allows_when_cut_off())
      return std::make_shared<const caller>(caller{{}, messages::acl::permissions(true), 0});
    if (options_.from_primary && !options_.from_primary->is_primary_reachable())
      return messages::failure{messages::errc::forbidden,
                               "Permission denied: the ACL token is not cached here, and the "
                               "primary datacenter is unreachable (see acl.down_policy)",
                               messages::error_reason::acl_unavailable};
    return unknown_token(rights.bootstrapped());
  }
  return tokens_.refresh(
      secret, read_in, sha256_digest_of(rights.SerializeAsString()),
      [&] { return known_caller(rules_, rights); }, std::move(version));
}

void state_access::add_primary_token(const std::string& secret, messages::AclRights& rights) const {
  if (!options_.from_primary)
    return;
  rights.set_bootstrapped(true);  // only the primary can tell otherwise
  if (const auto token = rights.known() ? nullptr : options_.from_primary->find(secret))
    storage::add_acl_rights(*token, rules_.datacenter, rights);
}

bool state_access::needs_resolution(const std::string& secret) {
  if (!options_.from_primary || secret.empty() || secret == messages::acl::anonymous_secret ||
      tokens_.find(secret) || options_.from_primary->find(secret))
    return false;
  messages::RequestContext context;
  context.set_token(secret);
  if (known_without_policies(rules_, context))
    return false;  // the recovery token never leaves this agent
  const auto txn = read_transaction::open(*state_);
  return txn && !storage::find_acl_token_by_secret(*txn, secret) && !txn->failed();
}

void state_access::complete(const messages::RequestContext& context, messages::AclRights& rights) {
  add_primary_token(context.token(), rights);
  auto& settings = *rights.mutable_settings();
  settings.set_enabled(true);
  settings.set_default_allow(rules_.allows_otherwise);
  settings.set_enforce(!rules_.noted);
  settings.set_tokenless_agents(allows_tokenless_agents());
}

bool state_access::allows_tokenless_agents() const {
  const auto txn = read_transaction::open(*state_);
  return txn && storage::allows_tokenless_agents(*txn, options_.allow_tokenless_agents) &&
         !txn->failed();
}

bool state_access::is_revoked(const messages::OtherNode& peer) const {
  if (peer.server())
    return false;
  const auto txn = read_transaction::open(*state_);
  if (!txn)
    return true;
  const auto& node = peer.has_certificate() ? peer.certificate().node() : peer.name();
  const auto revoked_at = storage::revoke_time_of(*txn, node);
  return txn->failed() || (revoked_at && peer.certificate().enrolled_at_ns() <= *revoked_at);
}

messages::AclRefusals state_access::refusals() const {
  auto all = tolerated_->all();
  if (rules_.noted)
    all.MergeFrom(rules_.noted->all());
  return all;
}

bool state_access::is_local_token(const std::string& accessor) {
  if (!options_.is_state_complete())
    return true;  // keeps the request in this datacenter, whose leader decides again
  const auto txn = read_transaction::open(*state_);
  const auto found = txn ? storage::find_acl_token(*txn, accessor) : std::nullopt;
  return !txn || txn->failed() || (found && found->local());
}

}  // namespace troupe::actors::tokens
