#include "gateway/http/intention/authorization.hpp"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "gateway/http/intention/intention_names.hpp"
#include "gateway/http/url.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

namespace {

// Decoded; none if one of them is empty or malformed.
std::vector<std::string> spiffe_segments(std::string_view path) {
  constexpr std::size_t segments_max = 8;
  std::vector<std::string> segments;
  while (!path.empty()) {
    path.remove_prefix(1);
    const auto segment = path.substr(0, path.find('/'));
    if (segment.empty() || segments.size() == segments_max ||
        !percent_decode(segment, false, segments.emplace_back()))
      return {};
    path.remove_prefix(segment.size());
  }
  return segments;
}

std::string matched_reason(const messages::intentions::decision& decided) {
  const auto& rule = *decided.rule;
  const auto effect = decided.needs_l7
                          ? fmt::format("Permissions: {}", rule.permissions_size())
                          : fmt::format("Action: {}", decided.is_allowed ? "ALLOW" : "DENY");
  return fmt::format("Matched {} intention: default/{} => default/{} ({}Precedence: {}, {})",
                     decided.needs_l7 ? "L7" : "L4", rule.source_name(), rule.destination_name(),
                     rule.id().empty() ? "" : "ID: " + rule.id() + ", ", rule.precedence(), effect);
}

}  // namespace

messages::result<client_identity> parse_client_identity(std::string_view uri) {
  const auto not_valid = [](std::string_view kind) {
    return messages::failure{messages::errc::bad_request,
                             fmt::format("ClientCertURI not a valid {} identifier", kind)};
  };
  constexpr std::string_view scheme = "spiffe://";
  // With a query or fragment, "web?x" would escape a deny for "web".
  if (!uri.starts_with(scheme) || uri.find_first_of("?#") != std::string_view::npos)
    return not_valid("Connect");
  uri.remove_prefix(scheme.size());
  client_identity client;
  client.trust_domain = uri.substr(0, uri.find('/'));
  const auto path = uri.substr(client.trust_domain.size());
  if (path.size() <= 1 || path.starts_with("/agent/"))
    return not_valid("Service");
  auto parts = spiffe_segments(path);
  if (parts.size() == 8 && parts[0] == "ap") {
    client.partition = parts[1];
    parts.erase(parts.begin(), parts.begin() + 2);
  }
  if (parts.size() != 6 || parts[0] != "ns" || parts[2] != "dc" || parts[4] != "svc")
    return not_valid("Connect");
  client.name_space = parts[1];
  client.service = parts[5];
  return client;
}

authorization authorize_client(const client_identity& client, std::string_view trust_domain,
                               const messages::IntentionList& matching, bool default_allow) {
  const auto mismatch = [](std::string_view what, std::string_view given, std::string_view own) {
    return authorization{false, fmt::format("Mismatched {}: {} != {}", what,
                                            messages::go_quote(given), messages::go_quote(own))};
  };
  if (messages::folded(client.trust_domain) != messages::folded(trust_domain))
    return mismatch("trust domains", client.trust_domain, trust_domain);
  if (!is_default_tenancy(client.partition))
    return mismatch("partitions", client.partition, "default");
  if (!is_default_tenancy(client.name_space))
    return mismatch("namespaces", client.name_space, "default");
  const auto decided =
      messages::intentions::decide(matching.intentions(), client.service, default_allow);
  return {decided.is_allowed, decided.rule == nullptr ? "Default behavior configured by ACLs"
                                                      : matched_reason(decided)};
}

}  // namespace troupe::gateway
