#include "deploy/agent/node/dns_front.hpp"

#include <utility>

#include <caf/send.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/node/dns_resolvers.hpp"
#include "deploy/agent/node/dns_settings.hpp"
#include "deploy/agent/node/own_addresses.hpp"
#include "gateway/dns/dns_actor.hpp"
#include "gateway/dns/dns_server.hpp"
#include "gateway/dns/stale_fallback.hpp"
#include "messages/error_reason.hpp"

namespace troupe::agent {

namespace dns = gateway::dns;
using messages::result;

namespace {

std::uint32_t whole_seconds(duration value) {
  return static_cast<std::uint32_t>(
      std::chrono::duration_cast<std::chrono::seconds>(value).count());
}

void take_answers(const agent_config& config, dns::dns_settings& to) {
  const auto& from = config.dns_config;
  to.node_name = config.node_name;
  to.datacenter = config.datacenter;
  to.primary_datacenter = config.primary_datacenter;
  to.node_ttl_s = whole_seconds(from.node_ttl);
  for (const auto& [name, ttl] : from.service_ttl)
    to.service_ttls.push_back(dns::make_service_ttl(name, whole_seconds(ttl)));
  dns::order_ttls(to.service_ttls);
  to.allow_stale = from.allow_stale;
  to.max_stale = std::chrono::duration_cast<std::chrono::milliseconds>(from.max_stale);
  to.only_passing = from.only_passing;
  to.locality = config.node_locality();
  to.prioritize_by_locality = from.prioritize_by_locality;
  to.use_cache = from.use_cache;
  to.uses_wan_addresses = config.translate_wan_addrs;
  to.cache_age_max = std::chrono::duration_cast<std::chrono::seconds>(from.cache_max_age);
  to.enable_truncate = from.enable_truncate;
  to.compress = !from.disable_compression;
  to.udp_answer_limit = from.udp_answer_limit;
  to.a_record_limit = from.a_record_limit;
  to.node_meta_txt = from.enable_additional_node_meta_txt;
  const auto seconds = [](std::int64_t count) { return static_cast<std::uint32_t>(count); };
  to.soa = {seconds(from.soa.refresh), seconds(from.soa.retry), seconds(from.soa.expire),
            seconds(from.soa.min_ttl)};
  to.recursor_timeout = from.recursor_timeout;
  to.random_recursors = from.recursor_strategy == "random";
}

}  // namespace

result<dns::dns_settings> dns_settings_of(const agent_config& config) {
  dns::dns_settings settings;
  for (const auto* text : {&config.domain, &config.alt_domain}) {
    if (text->empty())
      continue;
    auto domain = dns::make_domain(*text);
    if (!domain)
      return with_detail(domain.error(), (text == &config.domain ? "domain: " : "alt_domain: ") +
                                             domain.error().detail);
    settings.domains.push_back(*std::move(domain));
  }
  for (const auto& text : config.recursors) {
    auto recursor = dns::parse_endpoint(text);
    if (!recursor)
      return with_detail(recursor.error(), "recursors: " + recursor.error().detail);
    settings.recursors.push_back(*std::move(recursor));
  }
  take_answers(config, settings);
  if (!config.server && config.performance.io_threads == 0)
    settings.limit_factor = 2;  // up to 0.13.0 a client had two threads
  return settings;
}

struct dns_front::parts {
  std::vector<dns::spawned_dns> actors;
  std::unique_ptr<dns::dns_server> server;
};

dns_front::dns_front(std::unique_ptr<parts> made) : parts_(std::move(made)) {}

dns_front::~dns_front() {
  close();
}

result<std::unique_ptr<dns_front>> dns_front::open(const actors::node_context& node,
                                                   const agent_config& config,
                                                   dns_front_needs needs) {
  std::unique_ptr<dns_front> front(new dns_front(std::make_unique<parts>()));
  const bool is_sealed = config.ports.dns_tls > 0 && needs.tls &&
                         (needs.tls->load() != nullptr || config.enrollment.wanted);
  if (config.ports.dns < 0 && !is_sealed)
    return front;
  auto settings = dns_settings_of(config);
  if (!settings)
    return settings.error();
  if (config.acl.enabled || !config.server)
    settings->tokens = needs.tokens;
  const auto fallback =
      config.server || !node.access ? nullptr : std::make_shared<dns::stale_fallback>(node.access);
  std::vector<dns::dns_server_lane> lanes;
  auto& actors = front->parts_->actors;
  for (std::size_t i = 0; i < needs.threads->size(); ++i) {
    auto& thread = *(*needs.threads)[i];
    auto context = node.on(thread);
    context.router = needs.routers[i];
    if (!config.acl.enforce)
      context.access = nullptr;
    actors.push_back(
        dns::spawn_dns(context, *settings, {needs.cache, fallback, needs.awaits_token}));
    lanes.push_back({&thread, actors.back().entry, settings->limit_factor});
  }
  front->parts_->server = std::make_unique<dns::dns_server>(std::move(lanes));
  auto& server = *front->parts_->server;
  const auto listen = [&](const std::string& address) {
    return server.listen(address, static_cast<std::uint16_t>(config.ports.dns));
  };
  const auto listen_tls = [&](const std::string& address) {
    return server.listen_sealed(address, static_cast<std::uint16_t>(config.ports.dns_tls),
                                actors::net::accept_tls(needs.tls));
  };
  for (const auto& address : config.addresses.dns) {
    messages::result<void> listening;
    if (config.ports.dns >= 0)
      listening = listen(address);
    if (listening && is_sealed)
      listening = listen_tls(address);
    if (!listening)
      return listening.error();
  }
  add_ipv6_loopback(config, "dns", listen);
  if (is_sealed)
    add_ipv6_loopback(config, "dns_tls", listen_tls);
  for (const auto& resolver : actors)
    needs.resolvers->add(resolver);
  return front;
}

result<void> dns_front::check(const agent_config& config) {
  const bool has_certificate =
      !config.resolved_tls.dns.cert_file.empty() || config.enrollment.wanted;
  if (config.ports.dns < 0 && (config.ports.dns_tls <= 0 || !has_certificate))
    return {};
  const auto settings = dns_settings_of(config);
  return settings ? result<void>() : settings.error();
}

void dns_front::close() {
  if (parts_->server)
    parts_->server->stop();
  for (auto& each : parts_->actors) {
    if (each.handle)
      caf::anon_send_exit(each.handle, caf::exit_reason::user_shutdown);
    each = {};
  }
}

}  // namespace troupe::agent
