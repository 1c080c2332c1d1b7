#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/mesh/proxy_config/gateway_builders.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "messages/mesh/unknown_parts.hpp"
#include "messages/peering/names.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::proxy_config {

namespace {

void set_central_settings(const m::ServiceConfigEntries& central, m::TerminatedService& out) {
  std::string general;
  for (const auto& entry : central.entries()) {
    const auto& settings = entry.proxy_defaults().config().fields();
    if (const auto protocol = settings.find("protocol"); protocol != settings.end())
      general = m::folded(protocol->second.string_value());
    if (m::folded(entry.service_defaults().name()) == m::folded(out.link().name()))
      *out.mutable_defaults() = entry.service_defaults();
  }
  const auto& own = out.defaults().protocol();
  out.set_protocol(own.empty() ? general : own);
  if (out.protocol().empty())
    out.set_protocol("tcp");
}

// Each service depends on its own inputs alone, so that it neither waits for nor delays another.
class terminated_services {
 public:
  terminated_services(const m::ProxyConfig* previous, watch_source& watches, m::ProxyConfig& config)
      : watches_(watches), config_(config) {
    if (previous == nullptr)
      return;
    for (const auto& service : previous->terminated())
      before_.emplace(service.link().name(), &service);
  }

  void add(const m::LinkedService& link, const std::string& name) {
    if (!listed_.insert(m::folded(name)).second)
      return;
    auto& service = *config_.add_terminated();
    (*service.mutable_link() = link).set_name(name);
    missing_input missing;
    const auto* consumers =
        missing.unless_absent(watch_consumers(name, watches_), "the peers that it is exported to");
    if (!add_rules(missing, service))
      return;
    const auto& subsets = service.resolver().subsets();
    const auto by_default = subsets.find(service.resolver().default_subset());
    add_subset("", by_default == subsets.end() ? m::ServiceSubset() : by_default->second, service);
    for (const auto& [subset, selection] : subsets)
      add_subset(subset, selection, service);
    if (const auto old = before_.find(name); old != before_.end())
      m::keep_last_known(old->second->subsets(), *service.mutable_subsets());
    if (consumers != nullptr)
      add_consumers(*consumers, service);
  }

  void add_wildcard(const m::LinkedService& link) {
    const auto input = watch_links(config_.service().service(), watches_);
    missing_input missing;
    const auto* links = missing.require(input, "the services of its wildcard");
    note(missing);
    if (links == nullptr) {
      if (const auto* failure = input.failure())
        config_.add_warnings("the services of the wildcard are unknown: " + m::text_of(*failure));
      // The wildcard is new and may have replaced their names.
      for (const auto& [name, service] : before_)
        add(link, service->link().name());
      return;
    }
    for (const auto& each : links->services()) {
      if (each.gateway_kind() == "terminating-gateway")
        add(link, each.service().name());
    }
  }

 private:
  void note(const missing_input& missing) {
    if (missing.has_unknown())
      config_.set_partial(true);
  }

  bool add_rules(missing_input& missing, m::TerminatedService& out) {
    const auto& name = out.link().name();
    m::LeafQuery leaf_query;
    leaf_query.set_service(name);
    m::IntentionMatchQuery match_query;
    match_query.add_names(name);
    m::ServiceConfigQuery central_query;
    central_query.set_service(name);

    const auto* leaf =
        missing.require(watches_.get<m::LeafCertificate>(leaf_query), "its leaf certificate");
    const auto* matches =
        missing.require(watches_.get<m::IntentionMatches>(match_query), "its intentions");
    const auto* central = missing.require(watches_.get<m::ServiceConfigEntries>(central_query),
                                          "its service-defaults");
    const auto* resolvers =
        missing.require(watch_entry("service-resolver", name, watches_), "its service-resolver");
    note(missing);
    if (const auto& why = missing.why())
      out.set_problem(m::text_of(*why));
    else if (matches->matches_size() != 1)
      out.set_problem("the servers sent no list of intentions");
    if (!out.problem().empty())
      return false;
    *out.mutable_leaf() = *leaf;
    *out.mutable_intentions() = matches->matches(0).intentions();
    set_central_settings(*central, out);
    if (!resolvers->entries().empty())
      *out.mutable_resolver() = resolvers->entries(0).service_resolver();
    return true;
  }

  void add_consumers(const m::PeerTrustBundles& found, m::TerminatedService& out) {
    *out.mutable_peers() = found.bundles();
    for (const auto& name : found.exported_as()) {
      const auto sni =
          m::peering::exported_sni(name.service(), name.peer(), config_.trust_domain());
      if (out.subsets().contains(name.subset()))
        (*out.mutable_exported_snis())[m::folded(sni)] = name.subset();
    }
  }

  void add_subset(const std::string& subset, const m::ServiceSubset& selection,
                  m::TerminatedService& out) {
    const auto& name = out.link().name();
    auto& target = (*out.mutable_subsets())[subset];
    target.set_service(name);
    target.set_datacenter(config_.datacenter());
    target.set_sni((subset.empty() ? name : subset + "." + name) + ".default." +
                   config_.datacenter() + ".internal." + config_.trust_domain());
    target.set_external(true);
    target.set_connect_timeout(out.resolver().connect_timeout());
    m::ServiceHealthQuery query;
    query.mutable_options()->set_filter(selection.filter());
    query.mutable_selection()->set_service(name);
    const auto* health =
        require_for(target, watches_.get<m::ServiceHealth>(std::move(query)), "its instances");
    if (health == nullptr)
      return;
    add_endpoints(health->instances(), false, selection.only_passing(), target);
    if (health->instances().empty() && health->meta().filtered())
      set_problem(target, m::error_reason::permission_denied,
                  "the token lacks node:read for its instances");
  }

  watch_source& watches_;
  m::ProxyConfig& config_;
  std::map<std::string_view, const m::TerminatedService*> before_;
  std::set<std::string> listed_;
};

}  // namespace

std::optional<m::failure> add_terminating_inputs(const m::ProxyConfig* previous,
                                                 watch_source& watches, m::ProxyConfig& config) {
  missing_input missing;
  const auto* found =
      missing.require(watch_entry("terminating-gateway", config.service().service(), watches),
                      "the terminating-gateway config entry");
  if (found == nullptr || found->entries().empty())
    return missing.why();
  terminated_services services(previous, watches, config);
  const m::LinkedService* wildcard = nullptr;
  for (const auto& link : found->entries(0).terminating_gateway().services()) {
    if (link.name() == "*")
      wildcard = &link;
    else
      services.add(link, link.name());
  }
  if (wildcard != nullptr)
    services.add_wildcard(*wildcard);
  if (is_starting(previous) && m::has_unknown_parts(config))
    config.set_awaited("the gateway's services");
  return std::nullopt;
}

}  // namespace troupe::actors::proxy_config
