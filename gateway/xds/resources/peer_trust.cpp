#include "gateway/xds/resources/peer_trust.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "messages/ca/parts.hpp"
#include "messages/network/host_name.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

// Envoy has one set of roots for a trust domain. A root that only one of its peers has sent would
// let that peer pose as the others.
m::PeerTrustBundle with_common_roots(m::PeerTrustBundle peer, const peer_list& all) {
  auto& roots = *peer.mutable_roots();
  for (const auto& other : all) {
    const auto is_unshared = [&](const auto& root) {
      return std::ranges::count(other.roots(), root) == 0;
    };
    if (other.datacenter_only() &&
        m::folded(other.trust_domain()) == m::folded(peer.trust_domain()))
      roots.erase(std::remove_if(roots.begin(), roots.end(), is_unshared), roots.end());
  }
  return peer;
}

}  // namespace

std::string peer_roots(const m::PeerTrustBundle& peer) {
  std::string bundle;
  for (const auto& pem : peer.roots()) {
    const auto root = m::certificates::read_certificate(pem);
    if (const auto text = root ? m::certificates::certificate_pem(root->get()) : root.error())
      bundle += *text;
  }
  return bundle;
}

std::vector<trusted_domain> trusted_domains(const m::ProxyConfig& config, const peer_list& peers) {
  std::vector<trusted_domain> all{{{}, config.trust_domain(), config.datacenter(), {}}};
  for (const auto& root : config.roots())
    all.front().roots += root.ends_with('\n') ? root : root + '\n';
  for (const auto& peer : peers) {
    const bool is_taken = std::ranges::any_of(all, [&](const trusted_domain& each) {
      return m::folded(each.name) == m::folded(peer.trust_domain()) &&
             !(each.datacenter_only && peer.datacenter_only());
    });
    if (is_taken || peer.peer().empty() || !m::has_host_characters(peer.trust_domain()))
      continue;
    if (auto roots = peer_roots(with_common_roots(peer, peers)); !roots.empty())
      all.push_back({peer.peer(), peer.trust_domain(), peer.datacenter(), std::move(roots),
                     peer.datacenter_only()});
  }
  return all;
}

void trust_callers_of(
    const std::vector<trusted_domain>& domains,
    envoy::extensions::transport_sockets::tls::v3::CertificateValidationContext& into) {
  if (domains.size() == 1) {
    into.mutable_trusted_ca()->set_inline_string(domains.front().roots);
    return;
  }
  envoy::extensions::transport_sockets::tls::v3::SPIFFECertValidatorConfig validator;
  std::set<std::string> names;
  for (const auto& domain : domains) {
    if (!names.insert(domain.name).second)
      continue;
    auto& added = *validator.add_trust_domains();
    added.set_name(domain.name);
    added.mutable_trust_bundle()->set_inline_string(domain.roots);
  }
  into.mutable_custom_validator_config()->set_name("envoy.tls.cert_validator.spiffe");
  pack(validator, *into.mutable_custom_validator_config()->mutable_typed_config());
}

}  // namespace troupe::gateway::xds
