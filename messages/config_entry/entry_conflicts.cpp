#include "messages/config_entry/entry_conflicts.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "messages/config_entry/discovery_chain.hpp"
#include "messages/config_entry/jwt_references.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/kinds/ingress_gateway.hpp"
#include "messages/config_entry/kinds/mesh.hpp"
#include "messages/config_entry/kinds/proxy_defaults.hpp"
#include "messages/config_entry/kinds/service_defaults.hpp"
#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/config_entry/kinds/service_resolver.hpp"
#include "messages/config_entry/kinds/service_router.hpp"
#include "messages/config_entry/kinds/service_splitter.hpp"
#include "messages/config_entry/kinds/terminating_gateway.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

constexpr std::string_view resolver_kind = kind_traits<ServiceResolver>::name;
constexpr std::string_view ingress_kind = kind_traits<IngressGateway>::name;
constexpr std::string_view terminating_kind = kind_traits<TerminatingGateway>::name;
constexpr std::string_view intentions_kind = kind_traits<ServiceIntentions>::name;
constexpr std::string_view chain_kinds[] = {kind_traits<ServiceRouter>::name,
                                            kind_traits<ServiceSplitter>::name, resolver_kind};

// Functions that return text return the cause of a conflict; empty: there is none.

// The entries before or after a change, and their chains.
class entry_graph {
 public:
  // The state machine does not know its datacenter. The name shows only in the text of a loop.
  explicit entry_graph(find_entry find) : entries_(std::move(find)), redirects_(entries_, "dc1") {}

  chain_entries& entries() { return entries_; }

  std::string chain_conflict(const std::string& service) { return chain_of(service).error; }

  std::string intentions_conflict(const std::string& service) {
    const auto& sources = entries_.find(intentions_kind, service).service_intentions().sources();
    if (service == "*" ||
        std::ranges::all_of(sources, [](const auto& one) { return one.permissions().empty(); }))
      return {};
    const auto& chain = chain_of(service);
    if (!chain.error.empty() || is_http_like(chain.protocol))
      return chain.error;
    return fmt::format(
        "service {} has protocol {}, which is incompatible with L7 intentions permissions",
        go_quote(service), go_quote(chain.protocol));
  }

  // A service behind an existing tcp listener may change to HTTP while it has no router or
  // splitter: otherwise neither of the two entries could be changed first.
  std::string listener_conflict(const IngressListener& listener, const std::string& service,
                                bool is_existing) {
    if (service == "*")
      return {};
    const auto& chain = chain_of(service);
    if (!chain.error.empty() || chain.protocol == listener.protocol() ||
        (is_existing && listener.protocol() == "tcp" && chain.starts_at_resolver))
      return chain.error;
    return fmt::format(
        "service {} has protocol {}, which does not match defined listener protocol {}",
        go_quote(service), go_quote(chain.protocol), go_quote(listener.protocol()));
  }

 private:
  struct chain_summary {
    std::string error;
    std::string protocol;
    bool starts_at_resolver = false;
  };

  const chain_summary& chain_of(const std::string& service) {
    const auto [slot, is_new] = chains_.try_emplace(service);
    if (!is_new)
      return slot->second;
    DiscoveryChainQuery query;
    query.set_service(service);
    if (const auto chain = compile_chain(query, {}, redirects_))
      slot->second = {{}, chain->protocol(), chain->nodes().at(chain->start_node()).has_resolver()};
    else
      slot->second.error = chain.error().detail;
    return slot->second;
  }

  chain_entries entries_;
  chain_redirects redirects_;
  std::map<std::string, chain_summary> chains_;
};

class change_review {
 public:
  change_review(const stored_entries& stored, const entry_change& change)
      : stored_(stored),
        change_(change),
        before_(stored.find),
        after_([&stored, &change](std::string_view kind, const std::string& name) {
          const bool is_changed = kind == change.kind && folded(name) == folded(change.name);
          return is_changed ? change.entry : stored.find(kind, name);
        }) {}

  std::string conflict() {
    const auto& kind = change_.kind;
    if (kind == kind_traits<ProxyDefaults>::name)
      return of_proxy_defaults();
    if (kind == kind_traits<ServiceDefaults>::name)
      return of_service_defaults();
    if (std::ranges::find(chain_kinds, kind) != std::end(chain_kinds))
      return of_chain_entry();
    if (!change_.entry)
      return {};
    if (kind == intentions_kind)
      return after_.intentions_conflict(change_.name);
    if (kind == ingress_kind)
      return of_ingress_gateway();
    return kind == terminating_kind ? name_clash(ingress_kind) : std::string();
  }

 private:
  std::string of_proxy_defaults() {
    const auto& was = before_.entries().proxy_defaults();
    const auto& is = after_.entries().proxy_defaults();
    if (auto why = permissive_conflict(was, is); !why.empty())
      return why;
    if (protocol_of(was) == protocol_of(is))
      return {};
    std::set<std::string> services;
    for (const auto kind : {chain_kinds[0], chain_kinds[1], chain_kinds[2], intentions_kind}) {
      for (auto& name : stored_.names(kind))
        services.insert(std::move(name));
    }
    for (const auto& service : services) {
      if (auto why = new_service_conflict(service); !why.empty())
        return why;
    }
    for (const auto& gateway : stored_.names(ingress_kind)) {
      if (auto why = new_listener_conflict(gateway, nullptr); !why.empty())
        return why;
    }
    return {};
  }

  std::string of_service_defaults() {
    const auto& name = change_.name;
    const auto& was = before_.entries().service_defaults(name);
    const auto& is = after_.entries().service_defaults(name);
    if (auto why = permissive_conflict(was, is); !why.empty())
      return why;
    if (before_.entries().protocol(name) == after_.entries().protocol(name) &&
        was.external_sni() == is.external_sni())
      return {};
    return of_dependents();
  }

  // An entry that is written must leave its own chain valid. Only a resolver, which older versions
  // stored unchecked, may keep the fault that its chain has: two may need each other's repair.
  std::string of_chain_entry() {
    if (change_.entry) {
      auto why = after_.chain_conflict(change_.name);
      if (!why.empty() &&
          (change_.kind != resolver_kind || why != before_.chain_conflict(change_.name)))
        return why;
    }
    return of_dependents();
  }

  // Visits the changed service, then all that lead to it, nearest first.
  std::string of_dependents() {
    std::vector<std::string> queue{change_.name};
    std::set<std::string> affected{folded(change_.name)};
    std::set<std::string> gateways;
    for (std::size_t next = 0; next < queue.size(); ++next) {
      const auto service = queue[next];
      if (auto why = new_service_conflict(service); !why.empty())
        return why;
      for (const auto kind : chain_kinds) {
        for (auto& name : stored_.linking_to(kind, service)) {
          if (affected.insert(name).second)
            queue.push_back(std::move(name));
        }
      }
      for (auto& name : stored_.linking_to(ingress_kind, service))
        gateways.insert(std::move(name));
    }
    for (const auto& gateway : gateways) {
      if (auto why = new_listener_conflict(gateway, &affected); !why.empty())
        return why;
    }
    return {};
  }

  std::string new_service_conflict(const std::string& service) {
    for (const auto conflict : {&entry_graph::chain_conflict, &entry_graph::intentions_conflict}) {
      auto why = (after_.*conflict)(service);
      if (!why.empty() && (before_.*conflict)(service).empty())
        return why;
    }
    return {};
  }

  // `affected` is null for all services.
  std::string new_listener_conflict(const std::string& gateway,
                                    const std::set<std::string>* affected) {
    const auto& entry = after_.entries().find(ingress_kind, gateway).ingress_gateway();
    for (const auto& listener : entry.listeners()) {
      for (const auto& service : listener.services()) {
        if (affected != nullptr && !affected->contains(folded(service.name())))
          continue;
        auto why = after_.listener_conflict(listener, service.name(), true);
        if (!why.empty() && before_.listener_conflict(listener, service.name(), true).empty())
          return why;
      }
    }
    return {};
  }

  std::string of_ingress_gateway() {
    if (auto why = name_clash(terminating_kind); !why.empty())
      return why;
    for (const auto& listener : change_.entry->ingress_gateway().listeners()) {
      for (const auto& service : listener.services()) {
        if (auto why = after_.listener_conflict(listener, service.name(), false); !why.empty())
          return why;
      }
    }
    return {};
  }

  std::string name_clash(std::string_view other_kind) const {
    if (!stored_.find(other_kind, change_.name))
      return {};
    return fmt::format(
        "cannot create a {} config entry with name {}, a {} config entry with that name already "
        "exists",
        go_quote(change_.kind), go_quote(change_.name), go_quote(other_kind));
  }

  template <class Defaults>
  std::string permissive_conflict(const Defaults& was, const Defaults& is) {
    constexpr auto mesh = kind_traits<MeshEntry>::name;
    if (is.mutual_tls_mode() != "permissive" || was.mutual_tls_mode() == "permissive" ||
        after_.entries().find(mesh, mesh).mesh().allow_enabling_permissive_mutual_tls())
      return {};
    return "cannot set MutualTLSMode=permissive because AllowEnablingPermissiveMutualTLS=false in "
           "the mesh config entry";
  }

  const stored_entries& stored_;
  const entry_change& change_;
  entry_graph before_;
  entry_graph after_;
};

}  // namespace

std::vector<std::string> linked_services(const ConfigEntry& entry) {
  if (entry.has_service_router() || entry.has_service_splitter() || entry.has_service_resolver())
    return find_kind(entry)->referenced_services(entry);
  std::vector<std::string> services;
  for (const auto& listener : entry.ingress_gateway().listeners()) {
    for (const auto& service : listener.services())
      services.push_back(service.name());
  }
  return services;
}

result<void> check_conflicts(const stored_entries& stored, const entry_change& change) {
  auto why = change_review(stored, change).conflict();
  if (why.empty())
    why = jwt_conflict(stored, change);
  return why.empty() ? result<void>() : failure{errc::failed, std::move(why)};
}

}  // namespace troupe::messages::config_entries
