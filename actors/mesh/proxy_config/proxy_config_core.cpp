#include "actors/mesh/proxy_config/proxy_config_core.hpp"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "actors/mesh/proxy_config/central_input.hpp"
#include "actors/mesh/proxy_config/mesh_gateway_builder.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "actors/mesh/proxy_config/proxyless_builder.hpp"
#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "actors/problems/agent_rules.hpp"
#include "actors/rpc/cache/request_key.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/mesh/proxyless.hpp"

namespace troupe::actors::proxy_config {

namespace {

std::string sized(const std::string& part) {
  return std::to_string(part.size()) + ":" + part;
}

std::uint64_t build_of(std::string_view version) {
  version.remove_prefix(version.rfind('-') + 1);
  std::uint64_t build = 0;
  std::from_chars(version.data(), version.data() + version.size(), build);
  return build;
}

template <class Visit>
void for_each_target(m::ProxyUpstream& upstream, const Visit& visit, int position = 0) {
  for (auto& [id, target] : *upstream.mutable_targets())
    visit(position, id, *target.mutable_endpoints());
}

template <class Visit>
void for_each_target(m::ProxyConfig& config, const Visit& visit) {
  for (int at = 0; at < config.upstreams_size(); ++at)
    for_each_target(*config.mutable_upstreams(at), visit, at);
  if (!config.has_mesh_gateway())
    return;
  for (auto& [id, target] : *config.mutable_mesh_gateway()->mutable_targets())
    visit(0, id, *target.mutable_endpoints());
}

// All of a configuration or an upstream but its endpoints, which are set aside meanwhile.
template <class Part>
std::string shape_of(Part& part) {
  std::vector<std::pair<m::endpoint_list*, m::endpoint_list>> aside;
  for_each_target(part, [&](int, const std::string&, m::endpoint_list& endpoints) {
    aside.emplace_back(&endpoints, m::endpoint_list()).second.Swap(&endpoints);
  });
  auto shape = cache::request_key(part);
  for (auto& [place, endpoints] : aside)
    place->Swap(&endpoints);
  return shape;
}

// Envoy keeps its last configuration after an error, so it gets one that admits nobody.
m::ProxyConfig closed_config(m::ProxyConfig config, const m::failure& why) {
  config.set_default_allow(false);
  config.clear_intentions();
  config.mutable_service()->mutable_proxy()->clear_mutual_tls_mode();
  config.clear_ingress();
  config.clear_terminated();
  config.clear_warnings();
  config.add_warnings("all callers are denied: " + why.detail);
  return config;
}

// A response may still refer to it.
void unshare(std::shared_ptr<m::ProxyConfig>& config) {
  if (config.use_count() > 1)
    config = std::make_shared<m::ProxyConfig>(*config);
}

}  // namespace

bool have_same_shape(std::string_view version, std::string_view other) {
  return version.substr(0, version.rfind('-')) == other.substr(0, other.rfind('-'));
}

m::failure unknown_proxy(const std::string& proxy_id) {
  return {m::errc::not_found,
          "no proxy with the service ID " + m::go_quote(proxy_id) + " is registered on this agent"};
}

class proxy_config_core::recording_source final : public watch_source {
 public:
  recording_source(watch_table& table, const std::string& token, subscriber_id subscriber)
      : table_(table), token_(token), subscriber_(subscriber) {}
  std::set<watch_id> take_used() { return std::move(used_); }
  // Set if config entries were unreadable. They were returned as empty.
  const std::optional<m::failure>& unenforceable() const { return unenforceable_; }

 private:
  watched<google::protobuf::Message> look_up(watch_request request) override {
    const google::protobuf::Message* empty = nullptr;
    if (std::holds_alternative<m::ConfigEntriesQuery>(request))
      empty = &m::ConfigEntries::default_instance();
    else if (std::holds_alternative<m::ServiceConfigQuery>(request))
      empty = &m::ServiceConfigEntries::default_instance();
    const auto id = table_.subscribe(std::move(request), token_, subscriber_);
    used_.insert(id);
    const auto state = table_.state_of(id);
    if (empty == nullptr || !is_unenforceable(state.failure()))
      return state;
    unenforceable_ = *state.failure();
    return {empty, nullptr};
  }

  watch_table& table_;
  const std::string& token_;
  subscriber_id subscriber_;
  std::set<watch_id> used_;
  std::optional<m::failure> unenforceable_;
};

proxy_config_core::proxy_config_core(agent_facts agent, std::uint64_t epoch)
    : agent_(std::move(agent)), epoch_(fmt::format("{:x}", epoch)) {}

void proxy_config_core::set_default_allow(bool allow) {
  if (std::exchange(agent_.default_allow, allow) == allow)
    return;
  for (const auto& [id, entry] : proxies_)
    outdate(id);
}

void proxy_config_core::set_agent_age(std::chrono::milliseconds age, time_point now) {
  const bool is_current = age.count() == 0;
  if (is_current == (agent_outdated_since_ == time_point::max()))
    return;
  agent_outdated_since_ = is_current ? time_point::max() : now - age;
  for (const auto& [id, entry] : proxies_)
    outdate(id);
}

void proxy_config_core::set_local(const m::LocalProxies& changes) {
  const auto note = [this](const std::string& proxy_id, bool is_removed) {
    const auto prefix = sized(proxy_id);
    for (auto at = by_key_.lower_bound(prefix);
         at != by_key_.end() && at->first.starts_with(prefix); ++at) {
      outdate(at->second);
      proxies_.at(at->second).missing = is_removed ? unknown_proxy(proxy_id) : proxy().missing;
    }
  };
  for (const auto& proxy_id : changes.removed()) {
    local_.erase(proxy_id);
    followed_.erase(proxy_id);
    note(proxy_id, true);
  }
  for (const auto& changed : changes.changed()) {
    local_[changed.service().id()] = changed;
    note(changed.service().id(), false);
  }
}

const m::NodeService* proxy_config_core::find_local(const std::string& proxy_id) const {
  const auto found = local_.find(proxy_id);
  return found == local_.end() ? nullptr : &found->second.service();
}

void proxy_config_core::ask(config_query query, time_point now) {
  const auto key = sized(query.proxy_id) + sized(query.token) +
                   (query.record ? cache::request_key(*query.record) : std::string());
  auto known = by_key_.find(key);
  if (known == by_key_.end()) {
    if (proxies_.size() >= proxies_max) {
      messages::limit_reached<"proxies_max">();
      responses_.push_back(
          {query.id,
           m::failure{m::errc::too_many_requests,
                      fmt::format("this agent already configures {} proxies", proxies_max)}});
      return;
    }
    known = by_key_.emplace(key, ++last_id_).first;
    auto& added = proxies_[last_id_];
    added.key = key;
    added.token = std::move(query.token);
    added.proxy_id = std::move(query.proxy_id);
    added.record = std::move(query.record);
    outdate(last_id_);
  }
  const auto id = known->second;
  auto& entry = proxies_.at(id);
  unused_.erase({entry.expires, id});
  if (query.is_running || !query.version.empty()) {
    entry.is_followed = true;
    entry.lacks_transparent = query.lacks_transparent;
    if (local_.contains(entry.proxy_id))
      followed_.insert(entry.proxy_id);
  }
  const auto deadline = entry.has_config_for(query.is_running)
                            ? query.deadline
                            : std::min(query.deadline, now + incomplete_wait);
  entry.waiters.insert(query.id);
  deadlines_.emplace(deadline, query.id);
  waiters_[query.id] = {id, std::move(query.version), deadline, query.is_running,
                        query.takes_patch};
  if (has_news(query.id) && !outdated_.contains(id))
    respond(query.id, now);
}

std::optional<proxy_config_core::running_proxy> proxy_config_core::find_running(
    const std::string& proxy_id, time_point now) const {
  if (!followed_.contains(proxy_id))
    return std::nullopt;
  running_proxy found;
  const auto prefix = sized(proxy_id);
  for (auto at = by_key_.lower_bound(prefix); at != by_key_.end() && at->first.starts_with(prefix);
       ++at) {
    // One that waits wins over its predecessor with another token.
    const auto& entry = proxies_.at(at->second);
    if (entry.is_followed && entry.is_polled(now) && (!found.config || !entry.waiters.empty()))
      found = {entry.config, entry.token, entry.lacks_transparent};
  }
  return found;
}

std::vector<condition> proxy_config_core::conditions(time_point now,
                                                     std::chrono::nanoseconds unix_now) const {
  std::vector<condition> found;
  auto silent = followed_;
  for (const auto& [id, entry] : proxies_) {
    const auto* record = entry.record ? &*entry.record : find_local(entry.proxy_id);
    // Any reader can be a proxyless client of any name.
    if (record == nullptr || m::is_proxyless(*record) || !entry.is_polled(now))
      continue;
    const auto& service = identity_of(*record);
    if (!entry.config)
      found.push_back(problems::stale_proxy(record->id(), service, "gets no configuration",
                                            entry.missing.detail));
    else if (entry.is_followed || !entry.waiters.empty())
      std::ranges::move(problems::proxy_conditions(*entry.config, service, unix_now),
                        std::back_inserter(found));
    if (entry.is_followed)
      silent.erase(entry.proxy_id);
  }
  for (const auto& id : silent) {
    const auto& service = identity_of(*find_local(id));
    found.push_back(
        problems::stale_proxy(id, service, "has stopped fetching its configuration",
                              "It has exited, its token is invalid, or it cannot reach its agent"));
    found.back().caused_by = {problem_id("service_check", {}, service),
                              problem_id("maintenance", agent_.node),
                              problem_id("maintenance", agent_.node, service)};
  }
  return found;
}

void proxy_config_core::cancel(query_id id, time_point now) {
  if (waiters_.contains(id))
    end_wait(id, now);
}

void proxy_config_core::run(time_point now) {
  watches_.on_time(now);
  for (const auto id : watches_.take_outdated())
    outdate(id);
  while (!held_.empty() && held_.begin()->first <= now)
    outdate(held_.extract(held_.begin()).value().second);
  for (auto& [id, changed] : watches_.take_patches()) {
    if (const auto [known, is_new] = outdated_.try_emplace(id); is_new || !known->second.empty())
      known->second.merge(changed);
  }
  // In turn, so that a proxy whose inputs keep changing delays no other.
  for (std::size_t done = 0; done < builds_per_run && !outdated_.empty(); ++done) {
    const auto next = outdated_.upper_bound(last_built_);
    const auto due = outdated_.extract(next == outdated_.end() ? outdated_.begin() : next);
    last_built_ = due.key();
    if (proxies_.contains(last_built_) && !patch(last_built_, due.mapped(), now))
      rebuild(last_built_, now);
  }
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    respond(deadlines_.begin()->second, now);
  while (!unused_.empty() && unused_.begin()->first <= now)
    drop(unused_.begin()->second);
}

time_point proxy_config_core::next_deadline() const {
  auto next = watches_.next_deadline();
  if (!deadlines_.empty())
    next = std::min(next, deadlines_.begin()->first);
  if (!held_.empty())
    next = std::min(next, held_.begin()->first);
  if (!unused_.empty())
    next = std::min(next, unused_.begin()->first);
  return next;
}

m::result<m::ProxyConfig> proxy_config_core::build(const proxy& entry, watch_source& source) const {
  const auto from = [&](const m::NodeService& record) {
    return (m::is_proxyless(record) ? build_proxyless_config : build_config)(
        record, agent_, entry.config.get(), source);
  };
  if (const auto& record = entry.record) {
    // One from the catalog names its node, and has the entries merged in.
    if (!agent_.merges_central_config || !record->node().empty() || record->port() == 0)
      return from(*record);
    const auto guarded = with_central_guards(*record, source);
    return guarded ? from(*guarded) : guarded.error();
  }
  const auto local = local_.find(entry.proxy_id);
  if (local == local_.end())
    return entry.missing;
  if (!local->second.lacks_central_config())
    return from(local->second.service());
  const auto merged = with_central_config(local->second, entry.config.get(), source);
  return merged ? from(*merged) : merged.error();
}

void proxy_config_core::rebuild(subscriber_id id, time_point now) {
  auto& entry = proxies_.at(id);
  recording_source source(watches_, entry.token, id);
  ++builds_;
  auto built = build(entry, source);
  if (const auto& why = source.unenforceable(); built && why)
    built = closed_config(*std::move(built), *why);
  keep_watches(id, source.take_used());
  entry.has_unknown_input = std::ranges::any_of(
      entry.watches, [this](watch_id watch) { return watches_.state_of(watch).is_unknown(); });
  if (!built) {
    entry.config = nullptr;
    entry.missing = built.error();
  } else {
    if (built->awaited().empty() && is_starting(entry.config.get()) && is_held(id, now))
      built->set_awaited("other datacenters");
    auto since = agent_outdated_since_;
    for (const auto watch : entry.watches)
      since = std::min(since, watches_.outdated_since(watch));
    if (since != time_point::max())
      built->set_outdated_since(since.time_since_epoch().count());
    keep_if_changed(entry, *std::move(built));
  }
  const bool is_refused = !entry.config && entry.missing.code != m::errc::unavailable;
  for (const auto waiting : std::set(entry.waiters)) {
    if (is_refused || has_news(waiting))
      respond(waiting, now);
  }
  // The next query starts afresh: its token may have been granted what it lacked.
  if (is_refused)
    drop(id);
}

// Costs what has changed, however many services the proxy has. False: it must be rebuilt.
bool proxy_config_core::patch(subscriber_id id, const std::set<watch_id>& changed, time_point now) {
  auto& entry = proxies_.at(id);
  if (changed.empty() || is_starting(entry.config.get()))
    return false;
  unshare(entry.config);
  ++versions_;
  const bool is_patched = std::ranges::all_of(changed, [&](watch_id watch) {
    if (!entry.watches.contains(watch))
      return true;
    const auto* health = std::get_if<m::ServiceHealthQuery>(&watches_.request_of(watch));
    return health != nullptr ? patch_upstreams(id, health->selection().service())
                             : patch_gateway(entry, watch);
  });
  set_version(entry);
  for (const auto waiting : std::set(entry.waiters)) {
    if (is_patched && has_news(waiting))
      respond(waiting, now);
  }
  return is_patched;
}

bool proxy_config_core::patch_gateway(proxy& entry, watch_id changed) {
  const auto& gateway = entry.config->mesh_gateway();
  const auto patch_target = [&](const m::MeshTargetEndpoints& row) {
    if (row.is_imported() && row.imported_sni().empty() && !gateway.targets().contains(row.id()))
      return true;
    auto endpoints = gateway_endpoints(row, gateway);
    if (!endpoints)
      return false;
    entry.log.replace(*entry.config, 0, row.id(), *std::move(endpoints), versions_);
    return true;
  };
  bool is_patched = false;
  watches_.state_of(changed).as<m::MeshEndpoints>().match(
      [&](const m::MeshEndpoints& found) {
        is_patched = std::ranges::all_of(found.targets(), patch_target);
      },
      [](absent_value) {}, [](unknown_value) {});
  return is_patched;
}

// Builds only the upstreams that lead to the service. Other kinds of proxies use instances for more
// than endpoints, and an upstream with an unknown input may still show its former targets.
bool proxy_config_core::patch_upstreams(subscriber_id id, const std::string& service) {
  auto& entry = proxies_.at(id);
  auto& config = *entry.config;
  const auto& record = config.service();
  if (entry.has_unknown_input || record.kind() != "connect-proxy" ||
      record.proxy().mode() == "transparent" || m::is_proxyless(record))
    return false;
  const auto is_changed = [&](const auto& each) { return each.second.service() == service; };
  for (int at = 0; at < config.upstreams_size(); ++at) {
    auto& upstream = *config.mutable_upstreams(at);
    if (std::ranges::none_of(upstream.targets(), is_changed))
      continue;
    recording_source source(watches_, entry.token, id);
    m::ProxyUpstream next;
    build_upstream(upstream.definition(), origin_of(agent_, config), source, next);
    const auto watches = entry.watches.size();
    entry.watches.merge(source.take_used());
    if (entry.watches.size() != watches || shape_of(next) != shape_of(upstream))
      return false;
    for (auto& [name, target] : *next.mutable_targets())
      entry.log.replace(config, at, name, std::move(*target.mutable_endpoints()), versions_);
  }
  return true;
}

void proxy_config_core::set_version(proxy& entry) const {
  entry.config->set_version(fmt::format("{}-{}-{}", epoch_, entry.shape_build, entry.log.latest()));
}

bool proxy_config_core::is_held(subscriber_id id, time_point now) {
  auto& entry = proxies_.at(id);
  const bool awaits_any = std::ranges::any_of(
      entry.watches, [this](watch_id watch) { return watches_.state_of(watch).is_pending(); });
  if (awaits_any && !entry.held_until) {
    entry.held_until = now + datacenters_wait;
    held_.emplace(*entry.held_until, id);
  }
  return awaits_any && now < entry.held_until;
}

void proxy_config_core::keep_if_changed(proxy& entry, m::ProxyConfig built) {
  auto shape = shape_of(built);
  ++versions_;
  if (entry.config && shape == entry.shape) {
    unshare(entry.config);
    for_each_target(built, [&](int upstream, const std::string& id, m::endpoint_list& endpoints) {
      entry.log.replace(*entry.config, upstream, id, std::move(endpoints), versions_);
    });
  } else {
    entry.shape = std::move(shape);
    entry.shape.shrink_to_fit();
    entry.shape_build = versions_;
    entry.log.restart(versions_);
    entry.config = std::make_shared<m::ProxyConfig>(std::move(built));
  }
  set_version(entry);
}

void proxy_config_core::keep_watches(subscriber_id id, std::set<watch_id> wanted) {
  auto& entry = proxies_.at(id);
  for (const auto watch : entry.watches) {
    if (!wanted.contains(watch))
      watches_.unsubscribe(watch, id);
  }
  entry.watches = std::move(wanted);
}

bool proxy_config_core::has_news(query_id id) const {
  const auto& waiting = waiters_.at(id);
  const auto& entry = proxies_.at(waiting.of);
  return entry.has_config_for(waiting.is_running) && entry.config->version() != waiting.version;
}

// Changes are recorded once somebody wants them. xDS wants those of a mesh gateway too.
std::optional<m::ProxyPatch> proxy_config_core::patch_for(const waiter& waiting, proxy& entry) {
  const bool is_gateway = entry.config->has_mesh_gateway();
  if (!waiting.takes_patch && !is_gateway)
    return std::nullopt;
  entry.log.set_capacity(is_gateway ? gateway_log_capacity : sidecar_log_capacity);
  if (!have_same_shape(waiting.version, entry.config->version()))
    return std::nullopt;
  return entry.log.since(build_of(waiting.version));
}

void proxy_config_core::respond(query_id id, time_point now) {
  const auto& waiting = waiters_.at(id);
  auto& entry = proxies_.at(waiting.of);
  if (entry.has_config_for(waiting.is_running))
    responses_.push_back({id, config_ptr(entry.config), patch_for(waiting, entry)});
  else if (entry.config)
    responses_.push_back(
        {id, m::failure{m::errc::unavailable, "waiting for " + entry.config->awaited()}});
  else
    responses_.push_back({id, entry.missing});
  end_wait(id, now);
}

void proxy_config_core::end_wait(query_id id, time_point now) {
  const auto ended = std::move(waiters_.extract(id).mapped());
  deadlines_.erase({ended.deadline, id});
  auto& entry = proxies_.at(ended.of);
  entry.waiters.erase(id);
  if (entry.waiters.empty()) {
    entry.expires = now + linger;
    unused_.emplace(entry.expires, ended.of);
  }
}

void proxy_config_core::drop(subscriber_id id) {
  keep_watches(id, {});
  const auto& entry = proxies_.at(id);
  unused_.erase({entry.expires, id});
  by_key_.erase(entry.key);
  proxies_.erase(id);
}

}  // namespace troupe::actors::proxy_config
