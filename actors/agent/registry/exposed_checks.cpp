#include "actors/agent/registry/exposed_checks.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "actors/system/target_url.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors {

namespace {

constexpr const char* grpc_health_path = "/grpc.health.v1.Health/Check";

struct check_endpoint {
  std::string path;
  std::string protocol;
  int port = 0;
};

// None for a check with TLS, since an exposed listener has none.
std::optional<check_endpoint> exposable_endpoint(const messages::CheckDefinition& check) {
  if (!check.http().empty()) {
    const auto url = parse_target_url(check.http());
    if (url && url->scheme == "http")
      return check_endpoint{url->target.substr(0, url->target.find('?')), "http",
                            port_number(url->port)};
  } else if (!check.grpc().empty() && !check.grpc_use_tls()) {
    if (const auto server = split_host_port(check.grpc().substr(0, check.grpc().find('/'))))
      return check_endpoint{grpc_health_path, "http2", port_number(server->port)};
  }
  return std::nullopt;
}

const google::protobuf::Value& proxy_setting(const messages::NodeService& proxy, const char* key) {
  const auto& fields = proxy.proxy().config().fields();
  const auto found = fields.find(key);
  return found == fields.end() ? google::protobuf::Value::default_instance() : found->second;
}

std::string exposed_host(const messages::NodeService& proxy) {
  const auto is_specific = [](const std::string& host) {
    return !host.empty() && host != "0.0.0.0" && host != "::";
  };
  if (const auto& bound = proxy_setting(proxy, "bind_address").string_value(); is_specific(bound))
    return bound;
  return is_specific(proxy.address()) ? proxy.address() : "127.0.0.1";
}

// FNV-1a. Not std::hash, which may differ between builds.
std::uint32_t stable_hash(const std::string& text) {
  std::uint32_t hash = 2'166'136'261;
  for (const char c : text)
    hash = (hash ^ static_cast<unsigned char>(c)) * 16'777'619;
  return hash;
}

}  // namespace

void exposed_checks::note_service(const std::string& id) {
  if (proxies_of_.contains(id))
    changed_services_.insert(id);
}

void exposed_checks::note_check(const std::string& id, const std::string& service_id) {
  note_service(service_id);
  if (const auto found = exposed_.find(id); found != exposed_.end())
    changed_services_.insert(found->second.service_id);
}

void exposed_checks::follow_proxy(const local_state& state, const std::string& id) {
  if (const auto known = destinations_.find(id); known != destinations_.end()) {
    changed_services_.insert(known->second);
    auto& others = proxies_of_[known->second];
    others.erase(id);
    if (others.empty())
      proxies_of_.erase(known->second);
    destinations_.erase(known);
  }
  const auto* proxy = state.find_service(id);
  if (proxy == nullptr || proxy->kind() != "connect-proxy" || !proxy->proxy().expose().checks() ||
      proxy_setting(*proxy, "hosted").bool_value())
    return;
  const auto& destination = proxy->proxy().destination_service_id();
  destinations_[id] = destination;
  proxies_of_[destination].insert(id);
  changed_services_.insert(destination);
}

void exposed_checks::add_wanted(const local_state& state, const std::string& service_id,
                                exposure_map& to) const {
  const auto* service = state.find_service(service_id);
  const auto proxies = proxies_of_.find(service_id);
  if (service == nullptr || proxies == proxies_of_.end())
    return;
  // ACLs have checked only the destination's name, so a proxy may name any service's ID.
  const auto own = std::ranges::find_if(proxies->second, [&](const std::string& id) {
    return state.find_service(id)->proxy().destination_service_name() == service->service();
  });
  if (own == proxies->second.end())
    return;
  for (const auto& id : state.checks_of(service_id)) {
    if (auto endpoint = exposable_endpoint(state.find_check(id)->definition))
      to[id] = {.service_id = service_id,
                .proxy_id = *own,
                .host = exposed_host(*state.find_service(*own)),
                .path = std::move(endpoint->path),
                .protocol = std::move(endpoint->protocol),
                .local_port = endpoint->port};
  }
}

// The search starts at a hash of the ID, so that a check usually gets the same port after a
// restart: the rules of `connect redirect-traffic` name it.
int exposed_checks::free_port(const std::string& check_id,
                              const messages::NodeService& proxy) const {
  const int count = ports_.min < 1 ? 0 : ports_.max - ports_.min + 1;
  if (std::cmp_greater_equal(taken_.size(), count))
    return 0;
  const auto first = static_cast<int>(stable_hash(check_id) % static_cast<std::uint32_t>(count));
  const auto& paths = proxy.proxy().expose().paths();
  for (int i = 0; i < count; ++i) {
    const int port = ports_.min + ((first + i) % count);
    const auto has_port = [port](const auto& path) { return path.listener_port() == port; };
    if (!taken_.contains(port) && port != proxy.port() && std::ranges::none_of(paths, has_port))
      return port;
  }
  return 0;
}

void exposed_checks::place(const local_state& state, const std::string& check_id, exposure wanted,
                           changes& made) {
  if (const auto before = exposed_.find(check_id); before != exposed_.end()) {
    wanted.listener_port = before->second.listener_port;
    if (wanted == before->second)
      return;
    made.proxies.insert(before->second.proxy_id);
  } else {
    wanted.listener_port = free_port(check_id, *state.find_service(wanted.proxy_id));
  }
  if (wanted.listener_port == 0) {
    if (waiting_.insert_or_assign(check_id, wanted.service_id).second)
      made.without_port.push_back(check_id);
    return;
  }
  waiting_.erase(check_id);
  taken_.insert(wanted.listener_port);
  made.checks.insert(check_id);
  made.proxies.insert(wanted.proxy_id);
  exposed_[check_id] = std::move(wanted);
}

exposed_checks::changes exposed_checks::settle(const local_state& state) {
  for (const auto& id : std::exchange(changed_proxies_, {}))
    follow_proxy(state, id);
  changes made;
  if (changed_services_.empty())
    return made;
  auto services = std::exchange(changed_services_, {});
  exposure_map wanted;
  for (const auto& id : services)
    add_wanted(state, id, wanted);
  const auto freed = std::erase_if(exposed_, [&](const auto& each) {
    const auto& [id, was] = each;
    if (!services.contains(was.service_id) || wanted.contains(id))
      return false;
    taken_.erase(was.listener_port);
    made.checks.insert(id);
    made.proxies.insert(was.proxy_id);
    return true;
  });
  if (freed != 0) {
    for (const auto& [id, service] : waiting_) {
      if (services.insert(service).second)
        add_wanted(state, service, wanted);
    }
  }
  std::erase_if(waiting_, [&](const auto& each) {
    return services.contains(each.second) && !wanted.contains(each.first);
  });
  for (auto& [id, each] : wanted)
    place(state, id, std::move(each), made);
  return made;
}

int exposed_checks::port_of(const std::string& check_id) const {
  const auto found = exposed_.find(check_id);
  return found == exposed_.end() ? 0 : found->second.listener_port;
}

std::string exposed_checks::address_of(const std::string& check_id) const {
  const auto found = exposed_.find(check_id);
  if (found == exposed_.end())
    return {};
  return messages::host_port(found->second.host,
                             static_cast<std::uint16_t>(found->second.listener_port));
}

std::optional<messages::CheckDefinition> exposed_checks::rerouted(
    const messages::CheckDefinition& check) const {
  const auto address = address_of(check.id());
  if (address.empty() || !exposable_endpoint(check))
    return std::nullopt;
  auto changed = check;
  if (check.http().empty()) {
    changed.mutable_grpc()->replace(0, check.grpc().find('/'), address);
    return changed;
  }
  // The credentials, path and query stay as written.
  auto& url = *changed.mutable_http();
  auto begin = url.find("//") + 2;
  const auto end = std::min(url.find_first_of("/?#", begin), url.size());
  if (const auto at = url.rfind('@', end); at != std::string::npos && at >= begin)
    begin = at + 1;
  url.replace(begin, end - begin, address);
  return changed;
}

void exposed_checks::add_paths(messages::NodeService& proxy) const {
  if (!destinations_.contains(proxy.id()))
    return;
  for (const auto& [id, each] : exposed_) {
    if (each.proxy_id != proxy.id())
      continue;
    auto& path = *proxy.mutable_proxy()->mutable_expose()->add_paths();
    path.set_listener_port(each.listener_port);
    path.set_path(each.path);
    path.set_local_path_port(each.local_port);
    path.set_protocol(each.protocol);
    path.set_parsed_from_check(true);
  }
}

}  // namespace troupe::actors
