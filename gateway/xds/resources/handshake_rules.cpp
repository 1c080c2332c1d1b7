#include "gateway/xds/resources/handshake_rules.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "actors/runtime/http_text.hpp"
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
  static void add(const std::vector<std::string>& names, identity_matchers& into) {
    other_names writer(into);
    writer.write({}, writer.branch(names, 0));
  }

 private:
  struct alternatives {
    std::string pattern;
    std::size_t instructions = 0;  // an estimate
  };

  explicit other_names(identity_matchers& into) : into_(into) {}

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
    into_.emplace_back().mutable_safe_regex()->set_regex(
        "[!-~]*/svc/" + pattern_in_any_case(prefix) + "(?:" + rest.pattern + ")[!-.0-~]*");
  }

  identity_matchers& into_;
};

void admit_all_but(const std::set<std::string>& denied, protected_service service,
                   identity_matchers& into, resource_set& out) {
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
  other_names::add({spellings.begin(), spellings.end()}, into);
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
  identity_matchers matchers;
  std::set<std::string> denied;
  bool admits_others = config.default_allow();
  for (const auto& intention : service.intentions) {
    const auto& name = intention.source_name();
    if (!has_local_source(intention))
      continue;
    if (name == m::intentions::any_service) {
      admits_others = is_plain_allow(intention);
      break;
    }
    if (!is_plain_allow(intention)) {
      denied.insert(m::folded(name));
    } else if (!denied.contains(m::folded(name))) {
      for (const auto& spelling : spellings_in_certificates(name))
        matchers.emplace_back().set_suffix("/svc/" + spelling);
    }
  }
  if (admits_others)
    admit_all_but(denied, service, matchers, out);
  // Without a matcher, Envoy would admit every certificate.
  if (matchers.empty())
    matchers.emplace_back().set_exact("no intention allows a caller");
  return matchers;
}

m::result<void> authorize_handshakes(const m::ProxyConfig& config, protected_service service,
                                     listener_v3::FilterChain& chain, resource_set& out) {
  tls_v3::DownstreamTlsContext context;
  tls_v3::Secret secret;
  const auto& secrets = out.of(resource_type::secret);
  const bool has_tls = chain.transport_socket().typed_config().UnpackTo(&context);
  auto& source =
      *context.mutable_common_tls_context()->mutable_validation_context_sds_secret_config();
  const auto roots = secrets.find(source.name());
  if (!has_tls || roots == secrets.end() || !secret.ParseFromString(roots->second.bytes))
    return m::failure{m::errc::failed, "the listener of " + service.name +
                                           " has no mesh TLS, so it cannot enforce intentions"};
  secret.set_name("callers." + actors::percent_encoded(service.name));
  auto& names = *secret.mutable_validation_context()->mutable_match_typed_subject_alt_names();
  names.Clear();
  for (auto& matcher : admitted_identities(config, service, out)) {
    auto& name = *names.Add();
    name.set_san_type(tls_v3::SubjectAltNameMatcher::URI);
    *name.mutable_matcher() = std::move(matcher);
  }
  out.add(resource_type::secret, secret.name(), secret);
  source.set_name(secret.name());
  pack(context, *chain.mutable_transport_socket()->mutable_typed_config());
  connect_after_handshake(chain);
  return {};
}

}  // namespace troupe::gateway::xds
