#include "gateway/http/intention/authorization.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/http/intention/intention_names.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

namespace {

std::string matched_reason(const messages::intentions::decision& decided) {
  const auto& rule = *decided.rule;
  const auto effect = decided.needs_l7
                          ? fmt::format("Permissions: {}", rule.permissions_size())
                          : fmt::format("Action: {}", decided.is_allowed ? "ALLOW" : "DENY");
  return fmt::format(
      "Matched {} intention: {} => default/{} ({}Precedence: {}, {})",
      decided.needs_l7 ? "L7" : "L4",
      messages::intentions::source_text("default/" + rule.source_name(), rule.source_peer()),
      rule.destination_name(), rule.id().empty() ? "" : "ID: " + rule.id() + ", ",
      rule.precedence(), effect);
}

}  // namespace

messages::result<client_identity> parse_client_identity(std::string_view uri) {
  if (auto id = actors::parse_service_spiffe_id(uri))
    return *std::move(id);
  // Consul tells the ID of an agent or a CA from no SPIFFE ID at all.
  constexpr std::string_view scheme = "spiffe://";
  bool is_other_id = uri.starts_with(scheme) && uri.find_first_of("?#") == std::string_view::npos;
  if (is_other_id) {
    const auto path = uri.substr(std::min(uri.find('/', scheme.size()), uri.size()));
    is_other_id = path.size() <= 1 || path.starts_with("/agent/");
  }
  return messages::failure{
      messages::errc::bad_request,
      fmt::format("ClientCertURI not a valid {} identifier", is_other_id ? "Service" : "Connect")};
}

authorization authorize_client(const client_identity& client, std::string_view trust_domain,
                               const messages::IntentionList& matching, bool default_allow,
                               std::string_view peer) {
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
      messages::intentions::decide(matching.intentions(), client.service, default_allow, peer);
  return {decided.is_allowed, decided.rule == nullptr ? "Default behavior configured by ACLs"
                                                      : matched_reason(decided)};
}

}  // namespace troupe::gateway
