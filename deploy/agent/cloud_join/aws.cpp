// EC2 instances and ECS tasks, by tag.
#include <algorithm>
#include <span>
#include <utility>

#include <fmt/core.h>
#include <pugixml.hpp>

#include "actors/cluster/snapshots/aws_credential_cache.hpp"
#include "actors/cluster/snapshots/s3_signature.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/http_text.hpp"
#include "actors/system/target_url.hpp"
#include "deploy/agent/cloud_join/providers.hpp"
#include "messages/json/json_writer.hpp"
#include "storage/archive/digest.hpp"

namespace troupe::agent::cloud_join {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

namespace aws = actors::snapshots;

std::int64_t signing_time_s() {
  return actors::unix_now_ns() / 1'000'000'000;
}

result<std::string> task_region(const std::string& metadata_url, const api_session& session) {
  const auto task =
      session.fetch_json("ECS task metadata", metadata_get(metadata_url + "/task", {}));
  if (!task)
    return task.error();
  auto rest = (*task)["TaskARN"].text();  // arn:aws:ecs:REGION:...
  for (int field = 0; field < 3; ++field)
    rest.erase(0, rest.find(':') + 1);
  return rest.substr(0, rest.find(':'));
}

result<std::string> instance_region(api_session& session) {
  if (actors::folded(variable("AWS_EC2_METADATA_DISABLED")) == "true")
    return failure{errc::failed, "AWS_EC2_METADATA_DISABLED is true"};
  const auto endpoint = aws::instance_endpoint(variable);
  const auto token = aws::fetch_instance_token(endpoint, session);
  if (!token)
    return token.error();
  session.hide(*token);
  const auto identity = session.fetch_json(
      "instance metadata", metadata_get(endpoint + "/latest/dynamic/instance-identity/document",
                                        {{"x-aws-ec2-metadata-token", *token}}));
  if (!identity)
    return identity.error();
  return (*identity)["region"].text();
}

// Consul uses the machine's own region even if AWS_REGION is set, so that is only the fallback.
result<std::string> aws_region(const cloud_entry& entry, api_session& session) {
  auto region = entry["region"];
  if (region.empty()) {
    const auto task_url = variable("ECS_CONTAINER_METADATA_URI_V4");
    const auto own = task_url.empty() ? instance_region(session) : task_region(task_url, session);
    region = own ? *own : first_of({variable("AWS_REGION"), variable("AWS_DEFAULT_REGION")});
    if (!own && region.empty())
      return failure{errc::failed,
                     "region is not set, and cannot be looked up: " + own.error().detail};
  }
  // It becomes part of a host name.
  if (region.empty() ||
      region.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos)
    return failure{errc::failed, "region must be a name such as us-east-1"};
  return region;
}

result<aws::s3_credentials> aws_keys(const cloud_entry& entry, const std::string& region,
                                     api_session& session) {
  aws::s3_settings settings;
  settings.region = region;
  settings.credentials = {entry["access_key_id"], entry["secret_access_key"],
                          entry["session_token"]};
  const auto lookup = [](const char* name) {
    const bool is_sts = std::string_view(name) == "AWS_ENDPOINT_URL_STS";
    return first_of({variable(name), is_sts ? variable("AWS_ENDPOINT_URL") : ""});
  };
  aws::credential_cache cache(aws::credential_sources(settings, lookup));
  auto keys = cache.get(session, signing_time_s());
  if (!keys)
    return keys;
  if (keys->key_id.empty())
    return failure{errc::failed,
                   "no credentials" + cache.absence_note() +
                       ": attach an IAM role, or set access_key_id and secret_access_key"};
  session.hide(keys->secret);
  session.hide(keys->session_token);
  return keys;
}

struct aws_client {
  const api_session* session;
  std::string service;
  std::string region;
  aws::s3_credentials keys;
  std::string endpoint;
  actors::target_url url;

  // A signature outlasts the retries: it is valid for five minutes.
  http::request signed_post(std::string body, http::header_map headers) const {
    storage::running_digest digest;
    digest.add(body);
    aws::s3_request request{"POST", url.authority,      url.target,
                            {},     std::move(headers), digest.text()};
    aws::sign(request, keys, region, signing_time_s(), service);
    return {.method = "POST",
            .url = endpoint,
            .headers = std::move(request.headers),
            .body = std::move(body)};
  }
};

std::string service_endpoint(const cloud_entry& entry, const std::string& service,
                             const std::string& region) {
  const bool is_dual_stack = actors::folded(variable("AWS_USE_DUALSTACK_ENDPOINT")) == "true";
  const auto* domain = region.starts_with("cn-") ? "api.amazonwebservices.com.cn" : "api.aws";
  return base_url(
      first_of({entry["endpoint"],
                variable(service == "ecs" ? "AWS_ENDPOINT_URL_ECS" : "AWS_ENDPOINT_URL_EC2"),
                variable("AWS_ENDPOINT_URL"),
                is_dual_stack ? fmt::format("{}.{}.{}", service, region, domain)
                              : aws::aws_endpoint(service, region)}));
}

void add_ec2_addresses(pugi::xml_node instance, const std::string& type, address_list& to) {
  if (type != "public_v6") {
    to.emplace_back(instance.child_value(type == "public_v4" ? "ipAddress" : "privateIpAddress"));
    return;
  }
  for (const auto interface : instance.child("networkInterfaceSet").children("item")) {
    for (const auto address : interface.child("ipv6AddressesSet").children("item"))
      to.emplace_back(address.child_value("ipv6Address"));
  }
}

result<void> list_ec2(const cloud_entry& entry, const aws_client& client, address_list& found) {
  parameter_map form{{"Action", "DescribeInstances"},
                     {"Version", "2016-11-15"},
                     {"MaxResults", "200"},
                     {"Filter.1.Name", "tag:" + entry["tag_key"]},
                     {"Filter.1.Value.1", entry["tag_value"]},
                     {"Filter.2.Name", "instance-state-name"},
                     {"Filter.2.Value.1", "running"}};
  return for_each_page([&](const std::string& cursor) -> result<std::string> {
    if (!cursor.empty())
      form["NextToken"] = cursor;
    auto plain = form_post({}, form);
    const auto body = client.session->fetch(
        "DescribeInstances", client.signed_post(std::move(plain.body), std::move(plain.headers)));
    if (!body)
      return body.error();
    pugi::xml_document xml;
    const bool is_xml = xml.load_buffer(body->data(), body->size());
    const auto page = xml.child("DescribeInstancesResponse");
    if (!is_xml || page.empty())
      return failure{errc::failed, "DescribeInstances: the response is not a list of instances"};
    for (const auto reservation : page.child("reservationSet").children("item")) {
      for (const auto instance : reservation.child("instancesSet").children("item"))
        add_ec2_addresses(instance, entry["addr_type"], found);
    }
    return std::string(page.child_value("nextToken"));
  });
}

// Empty parameters are left out. `tasks` is for DescribeTasks.
result<document> call_ecs(const aws_client& client, const std::string& action,
                          const parameter_map& parameters,
                          std::span<const std::string> tasks = {}) {
  std::string body;
  messages::json_writer out(body, false);
  out.begin_object();
  for (const auto& [name, value] : parameters) {
    if (!value.empty())
      out.key(name).text(value);
  }
  if (!tasks.empty()) {
    out.key("include").begin_array().text("TAGS").end_array().key("tasks").begin_array();
    for (const auto& task : tasks)
      out.text(task);
    out.end_array();
  }
  out.end_object();
  return client.session->fetch_json(
      action,
      client.signed_post(body, {{"content-type", "application/x-amz-json-1.1"},
                                {"x-amz-target", "AmazonEC2ContainerServiceV20141113." + action}}));
}

result<void> list_arns(
    const aws_client& client, const std::string& action, parameter_map parameters,
    const std::string& field,
    const std::function<result<void>(const std::vector<std::string>&)>& on_page) {
  return for_each_page([&](const std::string& cursor) -> result<std::string> {
    parameters["nextToken"] = cursor;
    const auto page = call_ecs(client, action, parameters);
    if (!page)
      return page.error();
    std::vector<std::string> arns;
    for (const auto& arn : (*page)[field].items())
      arns.push_back(arn.text());
    if (auto handled = on_page(arns); !handled)
      return handled.error();
    return (*page)["nextToken"].text();
  });
}

// Empty: the task does not match, or has no network interface of its own.
std::string task_address(const cloud_entry& entry, const document& task) {
  const bool has_tag = std::ranges::any_of(task["tags"].items(), [&entry](const document& tag) {
    return tag["key"].text() == entry["tag_key"] && tag["value"].text() == entry["tag_value"];
  });
  if (!has_tag || task["desiredStatus"].text() != "RUNNING")
    return {};
  for (const auto& attachment : task["attachments"].items()) {
    for (const auto& detail : attachment["details"].items()) {
      if (detail["name"].text() == "privateIPv4Address")
        return detail["value"].text();
    }
  }
  return {};
}

result<void> list_cluster_tasks(const cloud_entry& entry, const aws_client& client,
                                const std::string& cluster, address_list& found) {
  constexpr std::size_t described_max = 100;  // the API's limit
  return list_arns(
      client, "ListTasks",
      {{"cluster", cluster}, {"desiredStatus", "RUNNING"}, {"family", entry["ecs_family"]}},
      "taskArns", [&](const std::vector<std::string>& tasks) -> result<void> {
        for (std::size_t at = 0; at < tasks.size(); at += described_max) {
          const auto batch =
              std::span(tasks).subspan(at, std::min(described_max, tasks.size() - at));
          const auto described = call_ecs(client, "DescribeTasks", {{"cluster", cluster}}, batch);
          if (!described)
            return described.error();
          for (const auto& task : (*described)["tasks"].items())
            found.push_back(task_address(entry, task));
        }
        return {};
      });
}

result<void> list_ecs(const cloud_entry& entry, const aws_client& client, address_list& found) {
  if (!entry["ecs_cluster"].empty())
    return list_cluster_tasks(entry, client, entry["ecs_cluster"], found);
  std::vector<std::string> clusters;
  const auto listed = list_arns(client, "ListClusters", {}, "clusterArns",
                                [&clusters](const std::vector<std::string>& page) {
                                  clusters.insert(clusters.end(), page.begin(), page.end());
                                  return result<void>();
                                });
  const auto searched = for_each_scope(*client.session, clusters, [&](const std::string& cluster) {
    return list_cluster_tasks(entry, client, cluster, found);
  });
  return listed ? searched : listed;
}

}  // namespace

result<address_list> discover_aws(const cloud_entry& entry, api_session& session) {
  const auto region = aws_region(entry, session);
  if (!region)
    return region.error();
  const auto keys = aws_keys(entry, *region, session);
  if (!keys)
    return keys.error();
  const std::string service = entry["service"] == "ecs" ? "ecs" : "ec2";
  const auto endpoint = service_endpoint(entry, service, *region) + "/";
  const auto url = actors::parse_target_url(endpoint);
  if (!url)
    return failure{errc::failed, "the AWS endpoint is not an http or https URL"};
  const aws_client client{&session, service, *region, *keys, endpoint, *url};
  const auto listed = (service == "ecs" ? list_ecs : list_ec2)(entry, client, session.found);
  if (!listed)
    return listed.error();
  return session.found;
}

}  // namespace troupe::agent::cloud_join
