// Compute Engine instances, by network tag or label.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include "actors/net/pem_files.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/http_text.hpp"
#include "deploy/agent/cloud_join/providers.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/text/base64.hpp"

namespace troupe::agent::cloud_join {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

http::request gce_metadata(std::string_view path) {
  const auto host = first_of({variable("GCE_METADATA_HOST"), "169.254.169.254"});
  return metadata_get(fmt::format("http://{}/computeMetadata/v1/{}", host, path),
                      {{"metadata-flavor", "Google"}});
}

// Unset: there is no file, and the metadata server is to be asked.
result<document> google_credentials(const cloud_entry& entry) {
  auto path = first_of({entry["credentials_file"], variable("GOOGLE_APPLICATION_CREDENTIALS")});
  if (path.empty()) {
    path = variable("HOME") + "/.config/gcloud/application_default_credentials.json";
    if (std::error_code unreachable; !std::filesystem::exists(path, unreachable))
      return document();
  }
  // The variable is often set to the key itself by mistake.
  if (path.find('{') != std::string::npos)
    return failure{errc::failed, "the credentials file must be given by its path, not its content"};
  const auto text = read_credential_file(path);
  if (!text)
    return text.error();
  auto parsed = document::from_json(*text);
  if (!parsed)
    return failure{errc::failed, path + " is not a JSON object"};
  return parsed;
}

result<std::string> rs256_signature(const std::string& key_pem, std::string_view text) {
  const auto key = actors::net::parse_private_key({"the credentials file's private_key", key_pem});
  if (!key)
    return key.error();
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        &EVP_MD_CTX_free);
  auto size = static_cast<std::size_t>(EVP_PKEY_get_size(key->get()));
  std::string signature(size, '\0');
  if (!context || EVP_PKEY_is_a(key->get(), "RSA") != 1 ||
      EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key->get()) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     reinterpret_cast<const unsigned char*>(text.data()), text.size()) != 1) {
    ERR_clear_error();
    return failure{errc::failed, "the credentials file's private_key is not a usable RSA key"};
  }
  signature.resize(size);
  return signature;
}

// RFC 7523.
result<std::string> account_assertion(const document& account, const std::string& audience) {
  constexpr std::int64_t clock_skew_s = 10;
  constexpr std::int64_t lifetime_s = 3600;
  const auto issued_s = (actors::unix_now_ns() / 1'000'000'000) - clock_skew_s;
  std::string header;
  messages::json_writer head(header, false);
  head.begin_object().key("alg").text("RS256").key("typ").text("JWT");
  head.key("kid").text(account["private_key_id"].text()).end_object();
  std::string claims;
  messages::json_writer out(claims, false);
  out.begin_object().key("iss").text(account["client_email"].text()).key("aud").text(audience);
  out.key("scope").text("https://www.googleapis.com/auth/compute.readonly");
  out.key("iat").number(issued_s).key("exp").number(issued_s + lifetime_s).end_object();
  const auto text = messages::to_base64url(header) + "." + messages::to_base64url(claims);
  const auto signature = rs256_signature(account["private_key"].text(), text);
  if (!signature)
    return signature.error();
  return text + "." + messages::to_base64url(*signature);
}

result<std::string> google_token(const document& credentials, api_session& session) {
  if (!credentials.is_set())
    return session.fetch_token("token from the metadata server",
                               gce_metadata("instance/service-accounts/default/token"));
  const auto url =
      first_of({credentials["token_uri"].text(), "https://oauth2.googleapis.com/token"});
  if (auto safe = require_tls("the credentials file's token_uri", url); !safe)
    return safe.error();
  const auto type = credentials["type"].text();
  if (type == "authorized_user") {
    parameter_map form{{"grant_type", "refresh_token"}};
    for (const auto* name : {"client_id", "client_secret", "refresh_token"})
      form[name] = credentials[name].text();
    session.hide(form["client_secret"]);
    session.hide(form["refresh_token"]);
    return session.fetch_token("token for the user", form_post(url, form));
  }
  if (type != "service_account")
    return failure{errc::failed, fmt::format("credentials of type {} are not supported: use "
                                             "service_account or authorized_user",
                                             messages::go_quote(type))};
  const auto assertion = account_assertion(credentials, url);
  if (!assertion)
    return assertion.error();
  session.hide(*assertion);
  return session.fetch_token(
      "token for the service account",
      form_post(url, {{"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"},
                      {"assertion", *assertion}}));
}

result<std::string> gce_project(const cloud_entry& entry, const document& credentials,
                                const api_session& session) {
  if (!entry["project_name"].empty())
    return entry["project_name"];
  const auto own = session.fetch("project_name is not set, and cannot be looked up",
                                 gce_metadata("project/project-id"));
  if (own)
    return std::string(actors::trimmed(*own));
  if (!credentials["project_id"].text().empty())
    return credentials["project_id"].text();
  return own.error();
}

bool instance_matches(const cloud_entry& entry, const document& instance) {
  const auto tag = entry["tag_value"];
  const auto label = entry["label_key"];
  const auto status = instance["status"].text();
  return status != "TERMINATED" && status != "SUSPENDED" &&
         (label.empty() || instance["labels"][label].text() == entry["label_value"]) &&
         (tag.empty() ||
          std::ranges::any_of(instance["tags"]["items"].items(),
                              [&tag](const auto& each) { return each.text() == tag; }));
}

struct compute_client {
  const api_session* session;
  std::string project_url;
  std::string token;

  result<void> list(const std::string& path, parameter_map query,
                    const std::function<void(const document&)>& on_item) const {
    query["maxResults"] = "500";
    return for_each_page([&](const std::string& cursor) -> result<std::string> {
      query["pageToken"] = cursor;
      const auto page = session->fetch_json(
          "listing " + path, bearer_get(with_query(project_url + "/" + path, query), token));
      if (!page)
        return page.error();
      for (const auto& item : (*page)["items"].items())
        on_item(item);
      return (*page)["nextPageToken"].text();
    });
  }
};

// The API cannot filter by network tag. A label that would need escaping is matched only here, too.
std::string label_filter(const cloud_entry& entry) {
  const auto key = entry["label_key"];
  const auto value = entry["label_value"];
  const bool is_plain = (key + value).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") ==
                        std::string::npos;
  return is_plain && !key.empty() && !value.empty() ? fmt::format(R"(labels.{} = "{}")", key, value)
                                                    : "";
}

result<void> list_instances(const compute_client& client, const cloud_entry& entry,
                            const std::function<void(const document&)>& on_instance) {
  // A whole instance includes up to 512 KB of metadata.
  const std::string fields = "(status,labels,tags/items,networkInterfaces/networkIP),nextPageToken";
  const auto filter = label_filter(entry);
  const auto zone_pattern = entry["zone_pattern"];
  // One listing for all zones: there are over a hundred. A zone that is down is left out.
  if (zone_pattern.empty())
    return client.list("aggregated/instances",
                       {{"returnPartialSuccess", "true"},
                        {"filter", filter},
                        {"fields", "items/*/instances" + fields}},
                       [&on_instance](const document& zone) {
                         for (const auto& instance : zone["instances"].items())
                           on_instance(instance);
                       });
  std::vector<std::string> zones;
  auto listed =
      client.list("zones", {{"filter", "name eq " + zone_pattern}},
                  [&zones](const document& zone) { zones.push_back(zone["name"].text()); });
  if (!listed)
    return listed;
  if (zones.empty())
    return failure{errc::failed, "zone_pattern matches no zone"};
  return for_each_scope(*client.session, zones, [&](const std::string& zone) {
    return client.list("zones/" + actors::percent_encoded(zone) + "/instances",
                       {{"filter", filter}, {"fields", "items" + fields}}, on_instance);
  });
}

}  // namespace

result<address_list> discover_gce(const cloud_entry& entry, api_session& session) {
  const auto endpoint = base_url(first_of({entry["endpoint"], "compute.googleapis.com"}));
  if (auto safe = require_tls("endpoint", endpoint); !safe)
    return safe.error();
  const auto credentials = google_credentials(entry);
  if (!credentials)
    return credentials.error();
  const auto project = gce_project(entry, *credentials, session);
  if (!project)
    return project.error();
  const auto token = google_token(*credentials, session);
  if (!token)
    return token.error();
  const compute_client client{
      &session, endpoint + "/compute/v1/projects/" + actors::percent_encoded(*project), *token};
  const auto listed = list_instances(client, entry, [&](const document& instance) {
    const auto interfaces = instance["networkInterfaces"].items();
    if (!interfaces.empty() && instance_matches(entry, instance))
      session.found.push_back(interfaces.front()["networkIP"].text());
  });
  if (!listed)
    return listed.error();
  return session.found;
}

}  // namespace troupe::agent::cloud_join
