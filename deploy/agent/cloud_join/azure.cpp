// Azure network interfaces, by tag or by scale set.
#include <utility>

#include <fmt/core.h>

#include "actors/system/http_text.hpp"
#include "actors/system/target_url.hpp"
#include "deploy/agent/cloud_join/providers.hpp"

namespace troupe::agent::cloud_join {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

struct azure_cloud {
  std::string authority;  // issues tokens
  std::string manager;    // Resource Manager, which is also the tokens' audience
};

result<azure_cloud> azure_cloud_of(const cloud_entry& entry) {
  const auto name = actors::folded(first_of({entry["environment"], variable("AZURE_ENVIRONMENT")}));
  if (name.empty() || name == "azurepubliccloud" || name == "azurecloud")
    return azure_cloud{"https://login.microsoftonline.com", "https://management.azure.com"};
  if (name == "azureusgovernmentcloud" || name == "azureusgovernment")
    return azure_cloud{"https://login.microsoftonline.us", "https://management.usgovcloudapi.net"};
  if (name == "azurechinacloud")
    return azure_cloud{"https://login.chinacloudapi.cn", "https://management.chinacloudapi.cn"};
  return failure{errc::failed,
                 "environment must be AzurePublicCloud, AzureUSGovernmentCloud or AzureChinaCloud"};
}

http::request azure_metadata(const std::string& path, const parameter_map& query) {
  const auto host =
      first_of({variable("AZURE_POD_IDENTITY_AUTHORITY_HOST"), "http://169.254.169.254"});
  return metadata_get(with_query(base_url(host) + "/metadata/" + path, query),
                      {{"metadata", "true"}});
}

result<std::string> managed_identity_token(const azure_cloud& cloud, const std::string& client,
                                           api_session& session) {
  parameter_map query{
      {"api-version", "2018-02-01"}, {"resource", cloud.manager + "/"}, {"client_id", client}};
  const auto endpoint = variable("IDENTITY_ENDPOINT");
  if (endpoint.empty())
    return session.fetch_token("managed identity", azure_metadata("identity/oauth2/token", query));
  const auto header = variable("IDENTITY_HEADER");
  if (header.empty())
    return failure{errc::failed,
                   "IDENTITY_ENDPOINT needs IDENTITY_HEADER; Azure Arc is not supported"};
  session.hide(header);
  query["api-version"] = "2019-08-01";
  return session.fetch_token("managed identity", metadata_get(with_query(endpoint, query),
                                                              {{"x-identity-header", header}}));
}

// The form fields that prove an application's identity. Empty: a managed identity is to be used.
result<parameter_map> client_proof(const cloud_entry& entry, api_session& session) {
  const auto secret = first_of(
      {entry["secret_access_key"], variable("ARM_CLIENT_SECRET"), variable("AZURE_CLIENT_SECRET")});
  session.hide(secret);
  if (!secret.empty())
    return parameter_map{{"client_secret", secret}};
  if (const auto file = variable("AZURE_FEDERATED_TOKEN_FILE"); !file.empty()) {
    const auto assertion = read_credential_file(file);
    if (!assertion)
      return assertion.error();
    session.hide(*assertion);
    return parameter_map{
        {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
        {"client_assertion", *assertion}};
  }
  // Another identity must not silently stand in for the one that was asked for.
  for (const auto* name :
       {"AZURE_CERTIFICATE_PATH", "AZURE_CLIENT_CERTIFICATE_PATH", "AZURE_USERNAME"}) {
    if (!variable(name).empty())
      return failure{errc::failed, fmt::format("{} is not supported: use a client secret, a "
                                               "workload identity or a managed identity",
                                               name)};
  }
  return parameter_map();
}

result<std::string> azure_token(const cloud_entry& entry, const azure_cloud& cloud,
                                api_session& session) {
  const auto client =
      first_of({entry["client_id"], variable("ARM_CLIENT_ID"), variable("AZURE_CLIENT_ID")});
  const auto tenant =
      first_of({entry["tenant_id"], variable("ARM_TENANT_ID"), variable("AZURE_TENANT_ID")});
  auto form = client_proof(entry, session);
  if (!form)
    return form.error();
  if (form->empty())
    return managed_identity_token(cloud, client, session);
  if (client.empty() || tenant.empty())
    return failure{errc::failed,
                   "a client secret or workload identity needs tenant_id and client_id"};
  const auto authority = base_url(first_of({variable("AZURE_AUTHORITY_HOST"), cloud.authority}));
  if (auto safe = require_tls("AZURE_AUTHORITY_HOST", authority); !safe)
    return safe.error();
  form->insert({{"grant_type", "client_credentials"},
                {"client_id", client},
                {"scope", cloud.manager + "/.default"}});
  return session.fetch_token(
      "token for the application",
      form_post(authority + "/" + actors::percent_encoded(tenant) + "/oauth2/v2.0/token", *form));
}

result<std::string> azure_subscription(const cloud_entry& entry, const api_session& session) {
  auto given = first_of({entry["subscription_id"], variable("ARM_SUBSCRIPTION_ID"),
                         variable("AZURE_SUBSCRIPTION_ID")});
  if (!given.empty())
    return given;
  const auto own =
      session.fetch_json("subscription_id is not set, and cannot be looked up",
                         azure_metadata("instance/compute", {{"api-version", "2021-02-01"}}));
  if (!own)
    return own.error();
  return (*own)["subscriptionId"].text();
}

std::string interfaces_path(const cloud_entry& entry) {
  if (entry["vm_scale_set"].empty())
    return "/providers/Microsoft.Network/networkInterfaces?api-version=2023-09-01";
  return fmt::format(
      "/resourceGroups/{}/providers/Microsoft.Compute/virtualMachineScaleSets/{}/"
      "networkInterfaces?api-version=2018-10-01",
      actors::percent_encoded(entry["resource_group"]),
      actors::percent_encoded(entry["vm_scale_set"]));
}

bool has_same_origin(const std::string& first, const std::string& second) {
  const auto one = actors::parse_target_url(first);
  const auto other = actors::parse_target_url(second);
  return one && other && one->scheme == other->scheme && one->port == other->port &&
         actors::folded(one->host) == actors::folded(other->host) && other->user_info.empty();
}

void add_interface_addresses(const cloud_entry& entry, const document& interface,
                             address_list& to) {
  const auto tag = entry["tag_name"];
  if (!tag.empty() && interface["tags"][tag].text() != entry["tag_value"])
    return;
  for (const auto& each : interface["properties"]["ipConfigurations"].items())
    to.push_back(each["properties"]["privateIPAddress"].text());
}

}  // namespace

result<address_list> discover_azure(const cloud_entry& entry, api_session& session) {
  const auto cloud = azure_cloud_of(entry);
  if (!cloud)
    return cloud.error();
  const auto endpoint = base_url(first_of({entry["endpoint"], cloud->manager}));
  if (auto safe = require_tls("endpoint", endpoint); !safe)
    return safe.error();
  const auto subscription = azure_subscription(entry, session);
  if (!subscription)
    return subscription.error();
  const auto token = azure_token(entry, *cloud, session);
  if (!token)
    return token.error();
  const auto first = endpoint + "/subscriptions/" + actors::percent_encoded(*subscription) +
                     interfaces_path(entry);
  const auto listed = for_each_page([&](const std::string& link) -> result<std::string> {
    if (!link.empty() && !has_same_origin(first, link))
      return failure{errc::failed, "nextLink leads to another host, and is not followed"};
    const auto page = session.fetch_json("listing network interfaces",
                                         bearer_get(link.empty() ? first : link, *token));
    if (!page)
      return page.error();
    for (const auto& interface : (*page)["value"].items())
      add_interface_addresses(entry, interface, session.found);
    return (*page)["nextLink"].text();
  });
  if (!listed)
    return listed.error();
  return session.found;
}

}  // namespace troupe::agent::cloud_join
