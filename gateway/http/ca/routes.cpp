// The routes of this folder's endpoints.
#include "gateway/http/ca/connect.hpp"
#include "gateway/http/ca/join_token.hpp"
#include "gateway/http/ca/revocation.hpp"
#include "gateway/http/operation.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

namespace {

constexpr audited_fields ca_objects[] = {
    {"NodeTrustUpdate", "node", "revoke", ""},
    {"NodeTrustUpdate", "node", "reinstate", ""},
    {"JoinTokenRevoke", "join-token", "", "token_id"},
    {"AssignVirtualIps", "service", "service", ""},
};
constexpr route_traits stored_ca_route{body_kind::stored, admit_as::method, ca_objects};
constexpr route_traits small_ca_route{body_kind::small, admit_as::method, ca_objects};

// clang-format off
constexpr operation ca_operations[] = {
    {section::service_mesh, "GET /v1/agent/connect/ca/roots", serve<agent_ca_roots>,
     {.summary = "List the CA's root certificates from the agent's cache", .acl = "none", .query = "@blocking",
      .response = "CaRoots", .headers = "X-Cache Age"}},
    {section::service_mesh, "GET /v1/agent/connect/ca/leaf/{service}", serve<agent_ca_leaf>,
     {.summary = "Get a service's leaf certificate and private key", .acl = "service:write", .query = "index wait",
      .response = "LeafCertificate", .headers = "X-Consul-Index"}},
    {section::service_mesh, "GET /v1/connect/ca/roots", serve<connect_ca_roots>,
     {.summary = "List the CA's root certificates", .acl = "none", .query = "@blocking pem",
      .response = "CaRoots application/pem-certificate-chain"}},
    {section::service_mesh, "GET /v1/connect/ca/configuration", serve<connect_ca_configuration>,
     {.summary = "Read the CA's configuration",
      .description = "Config is as it was written, without PrivateKey and unknown keys that may be secrets.",
      .acl = "operator:write", .query = "@read", .response = "StoredCaConfiguration"}},
    {section::service_mesh, "PUT /v1/connect/ca/configuration", serve<connect_ca_configure>, stored_ca_route,
     {.summary = "Configure the CA", .description = "A new key or root certificate rotates the root.",
      .acl = "operator:write", .query = "dc", .body = "CaConfiguration"}},
    {section::service_mesh, "POST /v1/connect/ca/csr", serve<connect_ca_csr>, small_ca_route,
     {.summary = "Create a signing request for the CA",
      .description = "Its key stays on the servers. Configure the signed certificate as RootCert.",
      .acl = "operator:write", .query = "dc", .optional_body = "CaRequestOptions", .response = "CaSigningRequest"}},
    {section::operator_, "PUT /v1/operator/join-token", serve<make_join_token>, small_ca_route,
     {.summary = "Create a join token", .acl = "acl:write", .query = "dc", .optional_body = "JoinTokenRequest",
      .response = "JoinToken"}},
    {section::operator_, "PUT /v1/operator/join-token/revoke", serve_join_token_revoke, small_ca_route,
     {.summary = "Revoke a join token", .acl = "acl:write", .body = "JoinTokenRevokeBody", .response = "boolean"}},
    {section::internal, "PUT /v1/internal/service-virtual-ip", serve<assign_virtual_ips>, stored_ca_route,
     {.summary = "Assign manual virtual IPs to a service", .acl = "mesh:write", .query = "dc",
      .body = "AssignVirtualIps", .response = "VirtualIpAssignment"}},
};

constexpr api_definition ca_definitions[] = {
    define_parameter("pem", "boolean", "Return the certificates as PEM."),
    define_schema("CaSigningRequest", "CSR:string"),
    define_schema("PeeredServiceName", "ServiceName:GatewayServiceName Peer:string"),
    define_schema("StoredCaConfiguration",
        "Provider:string Config:CaSettings State:string{}? ForceWithoutCrossSigning:boolean CreateIndex:integer "
        "ModifyIndex:integer"),
    define_schema("CaSettings", "+CaSettings RotationPeriod:string"),
    define_schema("VirtualIpAssignment", "Found:boolean UnassignedFrom:PeeredServiceName[]?"),
};
// clang-format on

}  // namespace

route_table ca_routes() {
  return {ca_operations, ca_definitions};
}

}  // namespace troupe::gateway::routing
