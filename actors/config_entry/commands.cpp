#include "actors/config_entry/commands.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "actors/authorization/authorize_writes.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/config_entry/entry_review.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/mesh/intention/requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/command.pb.h"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_rules.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/kinds/jwt_provider.hpp"
#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/config_entry/kinds/service_splitter.hpp"
#include "messages/error_reason.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/limit_reached.hpp"
#include "messages/version.hpp"

namespace troupe::actors {

namespace {

// A kind that this version does not store has no entries to protect.
std::optional<m::config_entries::entry_permission> permission_for(const std::string& kind,
                                                                  access wanted) {
  const auto* stored = m::config_entries::find_kind(kind);
  if (stored == nullptr)
    return m::config_entries::service_of_that_name;
  return wanted == access::write ? stored->write : stored->read;
}

// A proxy needs the providers that its intentions name, and has only its service's token.
bool is_read_by_proxy(const caller& who, const std::string& kind) {
  return kind == m::config_entries::kind_traits<m::JwtProvider>::name &&
         who.may.allow_any(resource::service, access::write);
}

// Parts of a discovery chain, which is compiled for each write and read of it: 50 ms at these
// sizes.
constexpr int entry_routes_max = 4096;
constexpr std::size_t failover_targets_max = 10'000;

m::result<void> check_failover_size(const m::ServiceResolver& resolver) {
  std::size_t targets = 0;
  for (const auto& [subset, to] : resolver.failover()) {
    const auto uses = subset == "*" ? 1 + resolver.subsets().size() : 1;
    targets += uses * static_cast<std::size_t>(to.datacenters_size() + to.targets_size());
  }
  if (targets <= failover_targets_max)
    return {};
  m::limit_reached<"failover_targets_max">();
  return m::failure{m::errc::too_large, "Failover has " + std::to_string(targets) +
                                            " targets over all subsets, more than the limit of " +
                                            std::to_string(failover_targets_max)};
}

m::result<void> check_chain_size(const m::ConfigEntry& entry) {
  if (entry.service_router().routes_size() + entry.service_splitter().splits_size() <=
      entry_routes_max)
    return check_failover_size(entry.service_resolver());
  m::limit_reached<"entry_routes_max">();
  return m::failure{m::errc::too_large, "a config entry can have at most " +
                                            std::to_string(entry_routes_max) + " routes or splits"};
}

bool is_servers_own_write(const m::RequestContext& context) {
  return !context.token_only() && (context.this_node() || context.other_node().server());
}

// What earlier releases refuse to store.
struct newer_setting {
  std::string what;  // empty: nothing
  const char* release = "0.12.0";
  unsigned feature_level = m::feature_level_of_0_12_0;
};

newer_setting newer_setting_in(const m::ConfigEntry& entry) {
  if (m::config_entries::repeats_destination(entry.service_splitter()))
    return {"two splits with the same destination", "0.14.0", m::feature_level_of_0_14_0};
  for (const auto& written : entry.has_proxy_defaults()
                                 ? entry.proxy_defaults().envoy_extensions()
                                 : entry.service_defaults().envoy_extensions()) {
    if (m::extensions::read_extension(written).is_guard)
      return {"this " + written.name() + " extension"};
  }
  return {entry.service_resolver().request_timeout() < 0 ? "a negative RequestTimeout" : ""};
}

// An older secondary would run the service without the entry. It also fails each round of
// replication there, which holds back other entries.
m::result<void> check_replicable(const m::ConfigEntry& entry, const router::other_servers& others) {
  if (!others.older_server || others.older_server(m::log_vocabulary).empty())
    return {};
  const auto setting = newer_setting_in(entry);
  const auto server = others.older_server(setting.feature_level);
  if (setting.what.empty() || server.empty())
    return {};
  return m::failure{m::errc::conflict,
                    "server " + server + " runs a version before " + setting.release +
                        ", which cannot replicate " + setting.what +
                        ": upgrade the servers of all datacenters first",
                    m::error_reason::servers_not_upgraded};
}

m::ConfigEntrySet& entry_set_in(m::Command& command) {
  return command.has_config_entry_set() ? *command.mutable_config_entry_set()
                                        : *command.mutable_newer_config_entry_set();
}

// The writer asked for no check-and-set, so it would take `false` for a success.
void propose_if_unchanged(m::Propose write, std::int64_t index, caf::response_promise promise,
                          router::router_state& router) {
  auto& command = *write.mutable_command();
  if (command.has_config_entry_delete())
    command.mutable_config_entry_delete()->set_cas(index);
  else
    entry_set_in(command).set_cas(index);
  router.request(router.own_node().raft_peer, caf::infinite, std::move(write))
      .then(
          [promise](m::CommandResult& result) mutable {
            if (!result.done() && result.error().empty())
              result.set_error("the config entry was modified concurrently; try again");
            promise.deliver(std::move(result));
          },
          [promise](const caf::error& why) mutable { promise.deliver(why); });
}

m::CommandResult already_written() {
  m::CommandResult result;
  result.set_done(true);
  return result;
}

// False: it needs no review. Neither does a bootstrap entry: refusing it would drop its denies too.
bool propose_after_review(const m::Propose& request, m::EntryReviewQuery query,
                          router::router_state& router) {
  if (is_servers_own_write(request.context()) ||
      (!query.has_entry() && !reads::needs_entry_review(query.kind(), {})))
    return false;
  const auto& origin = request.origin_datacenter();
  query.set_datacenter(router.own_node().datacenter);
  query.set_origin_datacenter(origin.empty() ? query.datacenter() : origin);
  auto promise = router.make_response_promise();
  router.request(router.needs().state_reader, caf::infinite, as_this_node(std::move(query)))
      .then(
          [promise, write = request, &router](const m::EntryReview& review) mutable {
            if (!review.refusal().empty())
              promise.deliver(to_caf({m::errc::failed, review.refusal()}));
            else if (review.is_unchanged())
              promise.deliver(already_written());
            else if (review.has_cas())
              propose_if_unchanged(std::move(write), review.cas(), promise, router);
            else
              promise.delegate(caf::actor_cast<caf::actor>(router.own_node().raft_peer),
                               std::move(write));
          },
          [promise](const caf::error& why) mutable { promise.deliver(why); });
  return true;
}

// Runs on the leader. Only a secondary server's own write may go unchecked: replication copies a
// valid set of entries one by one, in no particular order.
template <class Command>
void require_checks(Command& command, const m::RequestContext& context,
                    const router::router_state& router) {
  const auto& primary = router.needs().primary_datacenter;
  const bool is_primary = primary.empty() || primary == router.own_node().datacenter;
  if (is_primary || !is_servers_own_write(context))
    command.set_check_chains(true);
}

}  // namespace

m::result<void> authorize_entry(const caller& who, const std::string& kind, const std::string& name,
                                access wanted) {
  const auto needed = permission_for(kind, wanted);
  if (!needed || (wanted == access::read && is_read_by_proxy(who, kind)))
    return {};
  const auto object = needed->is_by_name ? name : std::string();
  return wanted == access::write ? authorize_name_write(who, needed->of, object)
                                 : authorize(who, needed->of, object, wanted);
}

bool may_read_entry(const caller& who, const std::string& kind, const std::string& name) {
  const auto needed = permission_for(kind, access::read);
  return !needed || is_read_by_proxy(who, kind) ||
         who.may.allow(needed->of, needed->is_by_name ? name : std::string(), access::read);
}

m::result<void> command_rule<m::ConfigEntrySet>::validate(m::ConfigEntrySet& command,
                                                          const router::settling& /*here*/) {
  if (const auto* kind = m::config_entries::find_kind(command.entry()))
    kind->normalize(*command.mutable_entry());
  return m::config_entries::check(command.entry());
}

m::result<void> command_rule<m::ConfigEntrySet>::permit(const m::ConfigEntrySet& command,
                                                        const m::RequestContext& context,
                                                        const asking& who) {
  const auto& entry = command.entry();
  if (auto own = authorize_entry(who.by, m::config_entries::kind_of(entry),
                                 m::config_entries::name_of(entry), access::write);
      !own)
    return own;
  if (entry.has_service_intentions())
    return authorize_intentions_entry(entry.service_intentions(), context, who);
  const auto* kind = m::config_entries::find_kind(entry);
  if (kind == nullptr)
    return invalid_write("the config entry has no kind");
  for (const auto& service : kind->referenced_services(entry)) {
    if (auto other = authorize(who.by, resource::service, service, access::read); !other)
      return other;
  }
  return {};
}

bool command_rule<m::ConfigEntrySet>::is_for_the_primary(const m::ConfigEntrySet& /*command*/,
                                                         const router::router_state& /*router*/) {
  return true;
}

bool command_rule<m::ConfigEntrySet>::route(m::Propose& request, router::router_state& router) {
  auto& set = entry_set_in(*request.mutable_command());
  require_checks(set, request.context(), router);
  // Replication must copy whatever an earlier release has stored.
  if (!set.check_chains())
    return false;
  auto valid = check_chain_size(set.entry());
  // Without its bootstrap entry, a service would be unprotected in this datacenter too.
  if (valid && !is_servers_own_write(request.context()))
    valid = check_replicable(set.entry(), router.needs().others);
  if (!valid) {
    router.fail(valid.error());
    return true;
  }
  m::EntryReviewQuery query;
  query.set_kind(m::config_entries::kind_of(set.entry()));
  query.set_name(m::config_entries::name_of(set.entry()));
  *query.mutable_entry() = set.entry();
  query.set_uses_cas(set.has_cas());
  return propose_after_review(request, std::move(query), router);
}

m::result<void> command_rule<m::ConfigEntryDelete>::permit(const m::ConfigEntryDelete& command,
                                                           const m::RequestContext& /*context*/,
                                                           const asking& who) {
  if (command.kind() == m::config_entries::kind_traits<m::ServiceIntentions>::name)
    return authorize_intention_write(command.name(), who);
  return authorize_entry(who.by, command.kind(), command.name(), access::write);
}

bool command_rule<m::ConfigEntryDelete>::is_for_the_primary(
    const m::ConfigEntryDelete& /*command*/, const router::router_state& /*router*/) {
  return true;
}

bool command_rule<m::ConfigEntryDelete>::route(m::Propose& request, router::router_state& router) {
  auto& removal = *request.mutable_command()->mutable_config_entry_delete();
  require_checks(removal, request.context(), router);
  m::EntryReviewQuery query;
  query.set_kind(removal.kind());
  query.set_name(removal.name());
  query.set_uses_cas(removal.has_cas());
  return propose_after_review(request, std::move(query), router);
}

}  // namespace troupe::actors
