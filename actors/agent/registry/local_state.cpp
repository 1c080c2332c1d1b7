#include "actors/agent/registry/local_state.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <google/protobuf/util/message_differencer.h>

#include "actors/agent/registry/service_update.hpp"
#include "actors/agent/registry/sidecar.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/config_entry/service_config.pb.h"
#include "messages/mesh/central_config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

namespace {

using google::protobuf::util::MessageDifferencer;

int severity(std::string_view status) {
  if (status == "critical")
    return 2;
  return status == "warning" ? 1 : 0;
}

template <class Entries>
void note(Entries& removed, const std::string& id, local_state::removed_entry entry) {
  removed.insert_or_assign(id, std::move(entry));
}

template <class Entries>
void forget(Entries& removed, const std::string& id, std::uint64_t version) {
  const auto found = removed.find(id);
  if (found != removed.end() && found->second.version == version)
    removed.erase(found);
}

template <class Entries>
void mark(Entries& entries, std::set<std::string>& to_sync, const std::string& id, bool in_sync) {
  const auto found = entries.find(id);
  if (found == entries.end())
    return;
  found->second.sync.in_sync = in_sync;
  if (in_sync)
    to_sync.erase(id);
  else
    to_sync.insert(id);
}

std::vector<std::string> spellings_of(const std::set<std::pair<std::string, std::string>>& all,
                                      const std::string& id) {
  std::vector<std::string> found;
  const auto key = messages::folded(id);
  for (auto at = all.lower_bound({key, {}}); at != all.end() && at->first == key; ++at)
    found.push_back(at->second);
  return found;
}

sync_credential token_or(const std::string& token, const sync_credential& otherwise) {
  return token.empty() ? otherwise : sync_credential{.token = token};
}

std::string tag_output_prefix(const std::string& status) {
  return status == "passing" ? "Tags set: " : "Tags not set (" + status + "): ";
}

}  // namespace

local_state::local_state(local_state_options options, std::mt19937_64& random)
    : options_(std::move(options)), random_(&random) {}

void local_state::change(const std::string& id, service_entry& service) {
  service.sync = {.in_sync = false, .version = ++versions_};
  options_.on_service_change();
  services_to_sync_.insert(id);
}

void local_state::change(const std::string& id, check_entry& check) {
  plan_output(id, check, std::nullopt);
  check.sync = {.in_sync = false, .version = ++versions_};
  checks_to_sync_.insert(id);
}

void local_state::plan_output(const std::string& id, check_entry& check,
                              std::optional<time_point> due) {
  if (check.output_due)
    outputs_due_.erase({*check.output_due, id});
  check.output_due = due;
  if (due)
    outputs_due_.emplace(*due, id);
}

// Where a check was found without looking at all of them.
void local_state::forget_places(const std::string& id, const check_entry& check) {
  aliases_.erase(id);
  const auto of_service = checks_of_.find(check.shown.service_id());
  if (of_service == checks_of_.end())
    return;
  of_service->second.erase(id);
  if (of_service->second.empty())
    checks_of_.erase(of_service);
}

// Its checks show the service as it is now.
void local_state::show_service(const std::string& id) {
  const auto& service = services_.at(id).service;
  for (const auto& check_id : checks_of(id)) {
    auto& check = checks_.at(check_id);
    if (check.shown.service_name() == service.service() &&
        std::ranges::equal(check.shown.service_tags(), service.tags()))
      continue;
    check.shown.set_service_name(service.service());
    *check.shown.mutable_service_tags() = service.tags();
    change(check_id, check);  // the catalog copies both only when the check is written
  }
}

// A proxy that is registered again keeps its entries until newer ones arrive.
messages::NodeService local_state::note_registration(const messages::NodeService& service) {
  if (!messages::is_proxy_or_gateway(service.kind())) {
    forget_proxy(service.id());
    return service;
  }
  auto& proxy = proxies_[service.id()];
  proxy.registered = service.proxy();
  changed_proxies_.insert(service.id());
  return with_central_config(service);
}

messages::NodeService local_state::with_central_config(const messages::NodeService& service) const {
  const auto proxy = proxies_.find(service.id());
  const auto central = proxy == proxies_.end() ? nullptr : proxy->second.central;
  return messages::merge_central_config(
      service, central ? *central : messages::ServiceConfigEntries::default_instance());
}

void local_state::forget_proxy(const std::string& id) {
  if (proxies_.erase(id) != 0)
    changed_proxies_.insert(id);
}

// -- changes -----------------------------------------------------------------

void local_state::put_service(const planned_service& planned, definition_origin origin,
                              bool managed_sidecar, token_fallback fallback) {
  const auto& id = planned.service.id();
  auto& entry = services_[id];
  service_spellings_.emplace(messages::folded(id), id);
  auto credential = make_credential(planned.token, fallback);
  const auto before = std::exchange(entry.service, note_registration(planned.service));
  entry.managed_sidecar = managed_sidecar;
  entry.registered_tags.reset();
  apply_tag_checks(id);
  const bool is_same = entry.sync.version != 0 && entry.credential == credential &&
                       MessageDifferencer::Equals(entry.service, before);
  entry.credential = std::move(credential);
  entry.origin = origin;
  entry.unsynced_tags.reset();
  // Registering again retries what ACLs denied.
  if (!is_same || is_denied(sync_item::service, id, entry.sync.version))
    change(id, entry);
  removed_services_.erase(id);
  show_service(id);
}

void local_state::update_service(const messages::NodeService& updated,
                                 const messages::ServiceUpdate& update) {
  const auto& id = updated.id();
  auto& entry = services_.at(id);
  const auto before = entry.service;
  *entry.service.mutable_tags() = updated.tags();
  *entry.service.mutable_meta() = updated.meta();
  entry.registered_tags.reset();
  apply_tag_checks(id);
  if (updated.enable_tag_override()) {
    if (!entry.unsynced_tags)
      entry.unsynced_tags.emplace();
    append_tag_changes(*entry.unsynced_tags, update);
  } else if (MessageDifferencer::Equals(before, entry.service)) {
    return;
  }
  if (proxies_.contains(id))
    changed_proxies_.insert(id);
  change(id, entry);
  show_service(id);
}

void local_state::put_check(const planned_check& planned, std::string token,
                            definition_origin origin, token_fallback fallback) {
  const auto& id = planned.shown.check_id();
  auto& entry = checks_[id];
  check_spellings_.emplace(messages::folded(id), id);
  const auto before = entry;
  // Health says nothing about a role, nor one role about another.
  const auto status = std::ranges::equal(entry.definition.set_tags(), planned.definition.set_tags())
                          ? entry.status()
                          : "";
  const auto output = entry.shown.output();
  entry.shown = planned.shown;
  entry.shown.set_exposed_port(before.shown.exposed_port());
  if (!status.empty()) {
    entry.shown.set_status(status);
    entry.shown.set_output(output);
  }
  entry.definition = planned.definition;
  if (entry.sets_tags())
    entry.tag_status = std::exchange(*entry.shown.mutable_status(), "passing");
  if (entry.sets_tags() && status.empty() && !options_.discard_check_output)
    entry.shown.set_output(tag_output_prefix(entry.tag_status) + "no result yet");
  entry.credential = make_credential(std::move(token), fallback);
  entry.origin = origin;
  removed_checks_.erase(id);
  forget_places(id, before);
  checks_of_[entry.shown.service_id()].insert(id);
  if (is_alias(entry.definition))
    aliases_.insert(id);
  if (const auto* service = find_service(entry.shown.service_id()))
    *entry.shown.mutable_service_tags() = service->tags();
  if (before.sets_tags() || entry.sets_tags()) {
    refresh_tags(before.shown.service_id());
    refresh_tags(entry.shown.service_id());
  }
  if (before.sync.version != 0 && before.credential == entry.credential &&
      !is_denied(sync_item::check, id, before.sync.version) &&
      MessageDifferencer::Equals(before.shown, entry.shown))
    return;
  change(id, entry);
}

local_state::removal local_state::remove_service(const std::string& id, const std::string& token) {
  removal gone;
  if (!services_.contains(id))
    return gone;
  gone.services.push_back(id);
  if (const auto* sidecar = find_sidecar(id))
    gone.services.push_back(sidecar->service.id());
  for (const auto& service : gone.services) {
    const auto& checks = checks_of(service);
    gone.checks.insert(gone.checks.end(), checks.begin(), checks.end());
    // The caller was authorized for the service, not for its sidecar.
    const auto own = credential_of(service);
    services_.erase(service);
    options_.on_service_change();
    forget_proxy(service);
    service_spellings_.erase({messages::folded(service), service});
    services_to_sync_.erase(service);
    note(removed_services_, service, {{}, ++versions_, service == id ? token_or(token, own) : own});
  }
  for (const auto& check : gone.checks)
    remove_check(check);
  return gone;
}

bool local_state::remove_check(const std::string& id, const std::string& token) {
  const auto found = checks_.find(id);
  if (found == checks_.end())
    return false;
  note(removed_checks_, id,
       {found->second.shown.service_id(), ++versions_, token_or(token, found->second.credential)});
  check_spellings_.erase({messages::folded(id), id});
  plan_output(id, found->second, std::nullopt);
  checks_to_sync_.erase(id);
  forget_places(id, found->second);
  if (const auto removed = checks_.extract(found); removed.mapped().sets_tags())
    refresh_tags(removed.mapped().shown.service_id());
  return true;
}

bool local_state::update_check(const std::string& id, const std::string& status,
                               const std::string& output, time_point now) {
  const auto found = checks_.find(id);
  if (found == checks_.end())
    return false;
  auto& entry = found->second;
  if (status != "critical")
    entry.critical_since.reset();
  else if (!entry.critical_since)
    entry.critical_since = now;
  auto kept = output;
  if (entry.sets_tags())
    kept.insert(0, tag_output_prefix(status));
  if (options_.discard_check_output)
    entry.discarded_output = std::exchange(kept, {});
  const bool same_status = entry.status() == status;
  if (same_status && entry.shown.output() == kept)
    return false;
  (entry.sets_tags() ? entry.tag_status : *entry.shown.mutable_status()) = status;
  entry.shown.set_output(kept);
  if (entry.sets_tags() && !same_status)
    refresh_tags(entry.shown.service_id());
  // Why a check fails is news as much as that it does.
  const bool had_output = same_status && entry.has_output;
  entry.has_output = had_output || !kept.empty();
  const bool is_first_output = entry.has_output && !had_output;
  if (!same_status || is_first_output || options_.check_update_interval.count() <= 0) {
    change(id, entry);
    return true;
  }
  // Somewhere between half and one and a half intervals, so that a chatty check costs the servers
  // one write an interval and the checks of a fleet do not write together.
  entry.sync.version = ++versions_;
  if (!entry.output_due) {
    const auto interval = options_.check_update_interval.count();
    std::uniform_int_distribution<std::int64_t> stagger(0, interval - 1);
    plan_output(id, entry, now + std::chrono::nanoseconds{interval / 2 + stagger(*random_)});
  }
  return true;
}

void local_state::set_discard_check_output(bool discard) {
  if (std::exchange(options_.discard_check_output, discard) == discard)
    return;
  for (auto& [id, entry] : checks_) {
    if (entry.shown.output() == entry.discarded_output)
      continue;
    entry.shown.mutable_output()->swap(entry.discarded_output);
    entry.has_output = !discard;
    change(id, entry);
  }
}

void local_state::set_exposed_port(const std::string& id, int port) {
  auto& entry = checks_.at(id);
  if (entry.shown.exposed_port() == port)
    return;
  entry.shown.set_exposed_port(port);
  change(id, entry);
}

bool local_state::tick(time_point now) {
  bool any = false;
  for (; next_deadline() <= now; any = true) {
    const std::string id = outputs_due_.begin()->second;
    change(id, checks_.at(id));
  }
  return any;
}

// -- proxies and gateways ----------------------------------------------------------

bool local_state::set_central_config(const std::string& id,
                                     messages::ServiceConfigEntries entries) {
  const auto proxy = proxies_.find(id);
  if (proxy == proxies_.end())
    return false;
  proxy->second.central = std::make_shared<messages::ServiceConfigEntries>(std::move(entries));
  auto merged = messages::merge_central_config(registered_service(id), *proxy->second.central);
  auto& entry = services_.at(id);
  *merged.mutable_tags() = entry.service.tags();
  if (MessageDifferencer::Equals(entry.service, merged))
    return false;
  entry.service = std::move(merged);
  change(id, entry);
  return true;
}

void local_state::mark_proxies_changed() {
  for (const auto& [id, proxy] : proxies_)
    changed_proxies_.insert(id);
}

void local_state::hold_service(const std::string& id, bool hold) {
  if (hold)
    held_.insert(id);
  else
    held_.erase(id);
}

messages::NodeService local_state::registered_service(const std::string& id) const {
  auto service = services_.at(id).service;
  if (const auto& tags = services_.at(id).registered_tags)
    *service.mutable_tags() = *tags;
  if (const auto proxy = proxies_.find(id); proxy != proxies_.end())
    *service.mutable_proxy() = proxy->second.registered;
  return service;
}

// -- the catalog's side ----------------------------------------------------------

void local_state::mark_service(const std::string& id, bool in_sync) {
  mark(services_, services_to_sync_, id, in_sync);
  if (const auto found = services_.find(id); in_sync && found != services_.end())
    found->second.unsynced_tags.reset();
}

void local_state::mark_check(const std::string& id, bool in_sync) {
  mark(checks_, checks_to_sync_, id, in_sync);
}

void local_state::adopt_tags(const std::string& id,
                             const google::protobuf::RepeatedPtrField<std::string>& tags) {
  const auto found = services_.find(id);
  if (found == services_.end())
    return;
  *found->second.service.mutable_tags() = tags;
  options_.on_service_change();
  if (const auto& unsynced = found->second.unsynced_tags)
    update_tags(*unsynced, *found->second.service.mutable_tags());
  found->second.registered_tags.reset();
  apply_tag_checks(id);
  if (proxies_.contains(id))
    changed_proxies_.insert(id);
  show_service(id);
}

void local_state::note_stray_service(const std::string& id) {
  removed_services_.try_emplace(id, removed_entry{{}, ++versions_, credential_of({}), true});
}

void local_state::note_stray_check(const std::string& id, const std::string& service_id) {
  removed_checks_.try_emplace(
      id, removed_entry{service_id, ++versions_, credential_of(service_id), true});
}

void local_state::forget_removed() {
  for (auto* removed : {&removed_services_, &removed_checks_})
    std::erase_if(*removed,
                  [this](const auto& each) { return each.second.is_stray || !acls_enabled_; });
}

void local_state::service_synced(const std::string& id, std::uint64_t version) {
  const auto found = services_.find(id);
  if (found != services_.end() && found->second.sync.version == version)
    mark_service(id, true);
}

void local_state::check_synced(const std::string& id, std::uint64_t version) {
  const auto found = checks_.find(id);
  if (found == checks_.end() || found->second.sync.version != version)
    return;
  plan_output(id, found->second, std::nullopt);
  mark_check(id, true);
}

void local_state::removed_service_synced(const std::string& id, std::uint64_t version) {
  forget(removed_services_, id, version);
}

void local_state::removed_check_synced(const std::string& id, std::uint64_t version) {
  forget(removed_checks_, id, version);
}

// -- what there is ------------------------------------------------------------------

const std::set<std::string>& local_state::checks_of(const std::string& service_id) const {
  static const id_set none;
  const auto found = checks_of_.find(service_id);
  return found == checks_of_.end() ? none : found->second;
}

std::vector<const local_state::check_entry*> local_state::checks_about(
    const std::string& service_id) const {
  id_set ids = checks_of({});
  ids.insert(checks_of(service_id).begin(), checks_of(service_id).end());
  std::vector<const check_entry*> checks;
  for (const auto& id : ids)
    checks.push_back(&checks_.at(id));
  return checks;
}

const messages::NodeService* local_state::find_service(const std::string& id) const {
  const auto found = services_.find(id);
  return found == services_.end() ? nullptr : &found->second.service;
}

const local_state::service_entry* local_state::find_sidecar(const std::string& service_id) const {
  const auto found = services_.find(sidecar_id_of(service_id));
  return found == services_.end() || !found->second.managed_sidecar ? nullptr : &found->second;
}

const local_state::service_entry& local_state::persisted_with(const std::string& id) const {
  const auto& entry = services_.at(id);
  if (!entry.managed_sidecar)
    return entry;
  const auto parent = services_.find(id.substr(0, id.size() - sidecar_id_of({}).size()));
  return parent == services_.end() ? entry : parent->second;
}

const local_state::check_entry* local_state::find_check(const std::string& id) const {
  const auto found = checks_.find(id);
  return found == checks_.end() ? nullptr : &found->second;
}

std::vector<std::string> local_state::services_like(const std::string& id) const {
  return spellings_of(service_spellings_, id);
}

std::vector<std::string> local_state::checks_like(const std::string& id) const {
  return spellings_of(check_spellings_, id);
}

sync_credential local_state::credential_of(const std::string& service_id) const {
  const auto found = services_.find(service_id);
  return found == services_.end() ? sync_credential{.fallback = token_fallback::node}
                                  : found->second.credential;
}

bool local_state::is_denied(sync_item what, const std::string& id, std::uint64_t version) const {
  const auto found = denied_.find({what, id});
  return found != denied_.end() && found->second == version;
}

messages::AgentService local_state::agent_service(const messages::NodeService& service) const {
  messages::AgentService shown;
  shown.set_kind(service.kind());
  shown.set_id(service.id());
  shown.set_service(service.service());
  *shown.mutable_tags() = service.tags();
  *shown.mutable_meta() = service.meta();
  shown.set_port(service.port());
  *shown.mutable_ports() = service.ports();
  shown.set_address(service.address());
  shown.set_socket_path(service.socket_path());
  *shown.mutable_tagged_addresses() = service.tagged_addresses();
  *shown.mutable_weights() = service.weights();
  shown.set_enable_tag_override(service.enable_tag_override());
  if (messages::is_proxy_or_gateway(service.kind()))
    *shown.mutable_proxy() = service.proxy();
  if (service.connect().native())
    shown.mutable_connect()->set_native(true);
  shown.set_datacenter(options_.datacenter);
  if (service.has_locality())
    *shown.mutable_locality() = service.locality();
  return shown;
}

messages::AgentServiceHealth local_state::health_of(const messages::NodeService& service) const {
  messages::AgentServiceHealth health;
  *health.mutable_service() = agent_service(service);
  health.set_aggregated_status("passing");
  bool maintenance = false;
  for (const auto* entry : checks_about(service.id())) {
    const auto& check = entry->shown;
    maintenance = maintenance || messages::is_maintenance(check.check_id());
    if (severity(check.status()) > severity(health.aggregated_status()))
      health.set_aggregated_status(check.status());
    auto& copy = *health.add_checks();
    copy = check;
    // Consul leaves these out here.
    copy.clear_type();
    copy.clear_interval();
    copy.clear_timeout();
  }
  if (maintenance)
    health.set_aggregated_status("maintenance");
  return health;
}

std::vector<std::string> local_state::to_be_reaped(time_point now) const {
  std::set<std::string> services;
  for (const auto& [id, entry] : checks_) {
    const std::chrono::nanoseconds after{entry.definition.deregister_critical_service_after()};
    if (after.count() <= 0 || !entry.critical_since || entry.shown.service_id().empty())
      continue;
    if (now - *entry.critical_since > after)
      services.insert(entry.shown.service_id());
  }
  return {services.begin(), services.end()};
}

int local_state::sidecar_port(const std::string& sidecar_id, std::set<int> taken,
                              int preferred) const {
  const auto [min, max] = options_.sidecar_ports;
  if (min < 1)
    return 0;
  for (const auto& [id, entry] : services_) {
    const int port = entry.service.port();
    const bool in_range = port >= min && port <= max;
    if (id == sidecar_id && in_range)
      return port;
    taken.insert(port);
  }
  if (preferred >= min && preferred <= max && !taken.contains(preferred))
    return preferred;
  for (int port = min; port <= max; ++port) {
    if (!taken.contains(port))
      return port;
  }
  return 0;
}

local_state::time_point local_state::next_deadline() const {
  return outputs_due_.empty() ? time_point::max() : outputs_due_.begin()->first;
}

}  // namespace troupe::actors
