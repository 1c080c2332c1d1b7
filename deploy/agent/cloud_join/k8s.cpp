// Kubernetes pods, by label and field selector.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/system/http_text.hpp"
#include "deploy/agent/cloud_join/kubeconfig.hpp"
#include "deploy/agent/cloud_join/providers.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent::cloud_join {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

// A pod without a Ready condition counts as ready.
bool is_pod_ready(const document& status) {
  return status["phase"].text() == "Running" &&
         std::ranges::none_of(status["conditions"].items(), [](const document& condition) {
           return condition["type"].text() == "Ready" && condition["status"].text() != "True";
         });
}

// The annotation is a port's name or a number. Zero: it is neither.
std::int32_t pod_port(const document& pod, const std::string& annotation, bool on_host) {
  for (const auto& container : pod["spec"]["containers"].items()) {
    for (const auto& port : container["ports"].items()) {
      const auto number = port[on_host ? "hostPort" : "containerPort"].number();
      if (port["name"].text() == annotation && number != 0)
        return number;
    }
  }
  std::uint16_t number = 0;
  const auto* end = std::to_address(annotation.end());
  return std::from_chars(annotation.data(), end, number).ptr == end ? number : 0;
}

// Empty: the pod is not to be joined.
std::string pod_address(const document& pod, bool on_host) {
  auto ip = pod["status"][on_host ? "hostIP" : "podIP"].text();
  if (ip.empty() || !is_pod_ready(pod["status"]))
    return {};
  const auto annotation =
      pod["metadata"]["annotations"]["consul.hashicorp.com/auto-join-port"].text();
  if (annotation.empty())
    return ip;
  const auto port = pod_port(pod, annotation, on_host);
  return port == 0 ? "" : messages::host_port(ip, std::to_string(port));
}

}  // namespace

result<address_list> discover_k8s(const cloud_entry& entry, api_session& session) {
  auto access = find_cluster_access(entry, session);
  if (!access)
    return access.error();
  session.options = std::move(access->options);
  const auto url = access->server + "/api/v1/namespaces/" +
                   actors::percent_encoded(first_of({entry["namespace"], "default"})) + "/pods";
  http::request request{.headers = {{"accept", "application/json"}}};
  if (!access->authorization.empty())
    request.headers["authorization"] = access->authorization;
  const auto listed = for_each_page([&](const std::string& cursor) -> result<std::string> {
    request.url = with_query(url, {{"labelSelector", entry["label_selector"]},
                                   {"fieldSelector", entry["field_selector"]},
                                   {"limit", "100"},
                                   {"continue", cursor}});
    const auto page = session.fetch_json("listing pods", request);
    if (!page)
      return page.error();
    if ((*page)["kind"].text() != "PodList")
      return failure{errc::failed, "listing pods: the response is not a PodList"};
    for (const auto& pod : (*page)["items"].items())
      session.found.push_back(pod_address(pod, uses_host_network(entry)));
    return (*page)["metadata"]["continue"].text();
  });
  if (!listed)
    return listed.error();
  return session.found;
}

}  // namespace troupe::agent::cloud_join
