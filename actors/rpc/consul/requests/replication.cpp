// What a secondary datacenter's servers request from a Consul primary.
#include <algorithm>
#include <chrono>
#include <vector>

#include "actors/rpc/consul/requests/certificates.hpp"
#include "actors/rpc/consul/requests/mesh.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/acl/built_in.hpp"
#include "messages/ca/connect.pb.h"

namespace troupe::actors::consul {

namespace {

// Links are stored by ID.
template <class Row>
const Row& add_replica(exchange& with, const value& from,
                       google::protobuf::RepeatedPtrField<Row>& to) {
  auto& row = *to.Add();
  decode_rules(with, from, row);
  const auto drop_names = [](auto& links) {
    for (auto& link : links)
      link.clear_name();
  };
  if constexpr (requires { row.policies(); })
    drop_names(*row.mutable_policies());
  if constexpr (requires { row.roles(); })
    drop_names(*row.mutable_roles());
  return row;
}

void add_token_replica(exchange& with, const value& token, m::AclCopy& out) {
  if (token["SecretID"].is_zero() || token["SecretID"].bytes == "<hidden>")
    return fail_closed(with, "Permission denied: the tokens' secrets are hidden");
  // Without its rules, a legacy token would fall back to the default policy.
  if (token["Legacy"].is_zero())
    out.add_token_ids(add_replica(with, token, *out.mutable_tokens()).accessor_id());
}

// Consul cannot list only what has changed, so any change returns all rows and IDs. A list also
// comes whole when its wait ends, so the tables' indexes are polled with empty batches instead.
void read_acl_replicas(exchange& with, const m::AclCopyQuery& request, m::AclCopy& out) {
  with.limit_wait(std::chrono::seconds{1});
  std::uint64_t index = 0;
  with.concurrently([&] {
    for (const auto* method : {"ACL.TokenBatchRead", "ACL.RoleBatchRead", "ACL.PolicyBatchRead"})
      index += with.watch(method, object())["Index"]->bits;
  });
  if (index == request.after())
    return;
  // In this order, no token arrives before a policy that restricts it.
  const auto anonymous = object({{"TokenID", m::acl::anonymous_secret}, {"TokenIDType", "secret"}});
  const auto& tokens =
      request.without_tokens()
          ? *with.read("ACL.TokenRead", anonymous)["Token"]
          : *with.read("ACL.TokenList", object({{"IncludeGlobal", true}}))["Tokens"];
  const auto& roles = *with.read("ACL.RoleList", object())["Roles"];
  std::vector<std::string> ids;
  for (const auto& each : with.read("ACL.PolicyList", object())["Policies"].items())
    ids.push_back(each["ID"]->bytes);
  const auto& policies =
      *with.read("ACL.PolicyBatchRead", object({{"PolicyIDs", array(ids)}}))["Policies"];
  if (policies.items.empty() || tokens.items.empty())
    return fail_closed(with, "Permission denied: the policies or tokens are hidden");
  for (const auto& each : policies.items)
    out.add_policy_ids(add_replica(with, each, *out.mutable_policies()).id());
  for (const auto& each : roles.items)
    out.add_role_ids(add_replica(with, each, *out.mutable_roles()).id());
  if (request.without_tokens())
    return add_token_replica(with, tokens, out);
  for (const auto& each : tokens.items)
    add_token_replica(with, each, out);
}

// The root is read first: after a rotation in between, the next round sees that it is outdated.
void sign_intermediate(exchange& with, const m::CaSignAuthority& request,
                       m::CaSignedAuthority& out) {
  m::CaRoots roots;
  with.decode(with.read("ConnectCA.Roots", object()).with_members({"TrustDomain", "Roots"}), roots);
  const auto active = std::ranges::find_if(roots.roots(), &m::CaRoot::active);
  if (active == roots.roots().end())
    return with.fail({m::errc::unavailable, "the CA has no root yet"});
  const auto& pem =
      with.write("ConnectCA.SignIntermediate", object({{"CSR", csr_pem(request.request())}}))
          ->bytes;
  out.mutable_root()->set_cluster_id(
      roots.trust_domain().substr(0, roots.trust_domain().find('.')));
  auto& root = *out.mutable_root()->mutable_root() = *active;
  root.set_signing_cert(pem);
  root.clear_intermediate_certs();
  root.add_intermediate_certs(pem);
  root.mutable_intermediate_certs()->MergeFrom(active->intermediate_certs());
}

}  // namespace

void add_replication_rows(request_table& table) {
  table.coded("after without_tokens without_ids", read_acl_replicas);
  table.coded("request now_ns", sign_intermediate);
}

}  // namespace troupe::actors::consul
