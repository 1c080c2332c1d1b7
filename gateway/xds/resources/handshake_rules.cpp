#include "gateway/xds/resources/handshake_rules.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "actors/system/http_text.hpp"
#include "gateway/xds/resources/intention_rbac.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/tcp_proxy.pb.h"
#include "messages/mesh/intention_rules.hpp"

namespace troupe::gateway::xds {

namespace {

using identity_matchers = std::vector<envoy::type::matcher::v3::StringMatcher>;

// Envoy's default limit for the program of a regular expression is 100 instructions. These figures
// leave room for the part that all patterns have.
constexpr std::size_t pattern_instructions = 76;
constexpr std::size_t longest_excluded_name = 63;

char upper_case_of(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

std::string literal_pattern(std::string_view text) {
  std::string pattern;
  for (const char c : text)
    pattern += m::is_alphanumeric(c) ? std::string(1, c) : fmt::format("\\x{:02x}", int{c});
  return pattern;
}

// Up to the service's name. RE2 does not count a literal after ^ in the size of a program.
std::string id_pattern(const trusted_domain& domain) {
  return (domain.name.empty() ? "" : "^" + literal_pattern(domain.id_prefix())) +
         (domain.datacenter_only ? "svc/" : "[!-~]*/svc/");
}

std::string pattern_in_any_case(std::string_view text) {
  std::string pattern;
  for (const char c : text)
    pattern += fmt::format("[\\x{:02x}\\x{:02x}]", int{c}, int{upper_case_of(c)});
  return pattern;
}

// A SAN matcher cannot be negated. So "any name but these" is spelled out along the trie of the
// names: a name that leaves the trie, or ends at an inner node.
class other_names {
 public:
  // `names` are sorted, distinct, printable ASCII and in lower case.
  static void add(const std::vector<std::string>& names, std::string start,
                  identity_matchers& into) {
    other_names writer(std::move(start), into);
    writer.write({}, writer.branch(names, 0));
  }

 private:
  struct alternatives {
    std::string pattern;
    std::size_t instructions = 0;  // an estimate
  };

  other_names(std::string start, identity_matchers& into) : start_(std::move(start)), into_(into) {}

  // All of `names` have their first `depth` characters in common.
  alternatives branch(std::span<const std::string> names, std::size_t depth) {
    const bool is_name = !names.empty() && names.front().size() == depth;
    if (is_name)
      names = names.subspan(1);
    std::string next;
    for (const auto& name : names) {
      if (!next.ends_with(name[depth]))
        next += name[depth];
    }
    alternatives all{"[^[:^graph:]/", 5 + (2 * next.size())};
    for (const char c : next)
      all.pattern += fmt::format("\\x{:02x}\\x{:02x}", int{c}, int{upper_case_of(c)});
    all.pattern += is_name ? "]" : "]|$";
    while (!names.empty()) {
      const auto prefix = std::string_view(names.front()).substr(0, depth + 1);
      const auto end = std::ranges::find_if_not(
          names, [&](const std::string& name) { return name.starts_with(prefix); });
      const auto below = branch({names.begin(), end}, depth + 1);
      if (depth + all.instructions + below.instructions < pattern_instructions) {
        all.pattern +=
            "|" + pattern_in_any_case(prefix.substr(depth)) + "(?:" + below.pattern + ")";
        all.instructions += below.instructions + 1;
      } else {
        write(prefix, below);
      }
      names = {end, names.end()};
    }
    return all;
  }

  void write(std::string_view prefix, const alternatives& rest) {
    into_.emplace_back().mutable_safe_regex()->set_regex(start_ + pattern_in_any_case(prefix) +
                                                         "(?:" + rest.pattern + ")[!-.0-~]*");
  }

  std::string start_;
  identity_matchers& into_;
};

void admit_all_but(const std::set<std::string>& denied, protected_service service,
                   const trusted_domain& domain, identity_matchers& into, resource_set& out) {
  std::set<std::string> spellings;
  for (const auto& name : denied) {
    for (const auto& spelling : spellings_in_certificates(name)) {
      if (spelling.size() <= longest_excluded_name)
        spellings.insert(m::folded(spelling));
      else
        out.warn(
            fmt::format("the deny of {} => {} applies only once the caller sends data: its "
                        "name is longer than {} characters",
                        name, service.name, longest_excluded_name));
    }
  }
  other_names::add({spellings.begin(), spellings.end()}, id_pattern(domain), into);
}

void admit_name(const std::string& name, const trusted_domain& domain, identity_matchers& into) {
  for (const auto& spelling : spellings_in_certificates(name)) {
    auto& matcher = into.emplace_back();
    if (domain.name.empty())
      matcher.set_suffix("/svc/" + spelling);
    else if (spelling.size() <= longest_excluded_name)
      matcher.mutable_safe_regex()->set_regex(id_pattern(domain) + literal_pattern(spelling));
    else  // too long for a pattern, so only from that domain's own datacenter
      matcher.set_exact(fmt::format("spiffe://{}/ns/default/dc/{}/svc/{}", domain.name,
                                    domain.datacenter, spelling));
  }
}

// Without a name, `domain` is the only one that is trusted.
identity_matchers admitted_of(const m::ProxyConfig& config, protected_service service,
                              const trusted_domain& domain, resource_set& out) {
  identity_matchers matchers;
  std::set<std::string> denied;
  bool admits_others = config.default_allow();
  for (const auto& intention : service.intentions) {
    const auto& name = intention.source_name();
    if (!has_source_in(intention, domain.peer))
      continue;
    if (name == m::intentions::any_service) {
      admits_others = is_plain_allow(intention);
      break;
    }
    if (!is_plain_allow(intention))
      denied.insert(m::folded(name));
    else if (!denied.contains(m::folded(name)))
      admit_name(name, domain, matchers);
  }
  if (admits_others)
    admit_all_but(denied, service, domain, matchers, out);
  return matchers;
}

// Removes the peers of which no service is admitted: their CAs could add any SAN to a certificate.
identity_matchers admitted_of_all(const m::ProxyConfig& config, protected_service service,
                                  std::vector<trusted_domain>& domains, resource_set& out) {
  identity_matchers matchers;
  for (auto peer = domains.begin() + 1; peer != domains.end();) {
    const auto admitted = admitted_of(config, service, *peer, out);
    matchers.insert(matchers.end(), admitted.begin(), admitted.end());
    peer = admitted.empty() ? domains.erase(peer) : peer + 1;
  }
  const auto local =
      admitted_of(config, service, domains.size() == 1 ? trusted_domain() : domains.front(), out);
  matchers.insert(matchers.end(), local.begin(), local.end());
  // Without a matcher, Envoy would admit every certificate.
  if (matchers.empty())
    matchers.emplace_back().set_exact("no intention allows a caller");
  return matchers;
}

// Older versions than Envoy 1.37 ignore this: the application then sees an empty connection.
void connect_after_handshake(listener_v3::FilterChain& chain) {
  using envoy::extensions::filters::network::tcp_proxy::v3::ON_DOWNSTREAM_TLS_HANDSHAKE;
  for (auto& filter : *chain.mutable_filters()) {
    envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy proxy;
    if (!filter.typed_config().UnpackTo(&proxy) || proxy.has_max_early_data_bytes())
      continue;
    proxy.set_upstream_connect_mode(ON_DOWNSTREAM_TLS_HANDSHAKE);
    proxy.mutable_max_early_data_bytes()->set_value(0);
    pack(proxy, *filter.mutable_typed_config());
  }
}

}  // namespace

std::vector<envoy::type::matcher::v3::StringMatcher> admitted_identities(
    const m::ProxyConfig& config, protected_service service, resource_set& out) {
  auto domains = trusted_domains(config, service.peers);
  return admitted_of_all(config, service, domains, out);
}

m::result<void> authorize_handshakes(const m::ProxyConfig& config, protected_service service,
                                     listener_v3::FilterChain& chain, resource_set& out) {
  tls_v3::DownstreamTlsContext context;
  tls_v3::Secret secret;
  const bool has_tls = chain.transport_socket().typed_config().UnpackTo(&context);
  auto& source =
      *context.mutable_common_tls_context()->mutable_validation_context_sds_secret_config();
  if (!has_tls || !out.has(resource_type::secret, source.name()))
    return m::failure{m::errc::failed, "the listener of " + service.name +
                                           " has no mesh TLS, so it cannot enforce intentions"};
  secret.set_name("callers." + actors::percent_encoded(service.name));
  auto& names = *secret.mutable_validation_context()->mutable_match_typed_subject_alt_names();
  auto domains = trusted_domains(config, service.peers);
  for (auto& matcher : admitted_of_all(config, service, domains, out)) {
    auto& name = *names.Add();
    name.set_san_type(tls_v3::SubjectAltNameMatcher::URI);
    *name.mutable_matcher() = std::move(matcher);
  }
  trust_callers_of(domains, *secret.mutable_validation_context());
  out.add(resource_type::secret, secret.name(), secret);
  source.set_name(secret.name());
  pack(context, *chain.mutable_transport_socket()->mutable_typed_config());
  connect_after_handshake(chain);
  return {};
}

}  // namespace troupe::gateway::xds
