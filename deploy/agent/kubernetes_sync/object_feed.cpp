#include "deploy/agent/kubernetes_sync/object_feed.hpp"

#include <utility>

#include <fmt/core.h>

#include "actors/runtime/http_text.hpp"
#include "actors/runtime/outside.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/error_reason.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent::kubernetes_sync {

using namespace std::chrono_literals;
using gateway::cli::object_at;
using gateway::cli::parse_object;
using gateway::cli::text_at;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr const char* page_objects = "100";
constexpr std::size_t list_pages_max = 10'000;
// Room for a page of the largest objects that etcd stores by default.
constexpr std::size_t page_bytes_max = std::size_t{256} << 20;

// The fields of Services and EndpointSlices that are read.
constexpr std::string_view object_example = R"({"kind": "", "addressType": "",
  "metadata": {"name": "", "namespace": "", "resourceVersion": "", "annotations": {"*": ""},
               "labels": {"*": ""}},
  "spec": {"ports": [{"name": ""}]}, "ports": [{"name": "", "port": 0}],
  "endpoints": [{"addresses": [""], "conditions": {"ready": true, "serving": true},
                 "targetRef": {"name": ""}, "nodeName": "", "zone": ""}]})";

failure status_failure(const std::string& code, const boost::json::object& status) {
  failure why{errc::failed, fmt::format("status {}: {}", code, text_at(status, "message"))};
  if (code == std::to_string(object_feed::status_expired))
    why.http_status = object_feed::status_expired;
  return why;
}

}  // namespace

object_feed::object_feed(feed_options options, const std::string& group, std::string kind,
                         handler on_object)
    : options_(std::move(options)), kind_(std::move(kind)), on_object_(std::move(on_object)) {
  const auto& space = options_.source_namespace;
  path_ = group + (space.empty() ? "" : "/namespaces/" + actors::percent_encoded(space)) + "/" +
          messages::folded(kind_) + "s";
}

result<void> object_feed::advance() {
  if (transfer_) {
    const auto response = transfer_->advance();
    if (!response)
      return {};
    if (outcome_)
      outcome_ = *response ? finish_request((*response)->status) : response->error();
  }
  if (outcome_)
    outcome_ = start_request();
  if (outcome_)
    return {};
  cloud_join::api_session redactor(options_.is_canceled);
  redactor.hide(secret_);
  return with_detail(outcome_.error(),
                     fmt::format("{} {}s: {}", is_listed() ? "watching" : "listing", kind_,
                                 redactor.printable(outcome_.error().detail)));
}

result<void> object_feed::start_request() {
  // For each request, because credentials rotate.
  cloud_join::api_session session(options_.is_canceled);
  auto access = find_cluster_access(options_.credentials, session);
  if (!access)
    return failure{errc::failed, session.printable(access.error().detail)};
  secret_ = access->authorization.substr(access->authorization.find(' ') + 1);
  actors::http_client::request request{.headers = {{"accept", "application/json"}}};
  if (!access->authorization.empty())
    request.headers["authorization"] = access->authorization;
  cloud_join::parameter_map query{{"limit", page_objects}, {"continue", cursor_}};
  if (is_listed()) {
    const auto seconds = options_.watch_timeout / 1s;
    query = {{"watch", "true"},
             {"allowWatchBookmarks", "true"},
             {"resourceVersion", version_},
             {"timeoutSeconds", std::to_string(seconds)}};
    // A watch that the server has not ended by then is dead.
    request.timeout = seconds * 1500ms;
    request.stall_timeout = {};
  }
  request.url = cloud_join::with_query(access->server + path_, std::move(query));
  access->options.on_body = [this](const auto& head, std::string_view chunk) {
    outcome_ = receive(head.status, chunk);
    return outcome_.has_value();
  };
  auto made = actors::http_client::transfer::start(std::move(request), std::move(access->options));
  if (!made)
    return made.error();
  transfer_ = *std::move(made);
  started_ = actors::steady_now();
  unread_.clear();
  return {};
}

result<void> object_feed::receive(int status, std::string_view chunk) {
  if (unread_.size() + chunk.size() > page_bytes_max)
    return failure{errc::too_large, fmt::format("the response exceeds {} bytes", page_bytes_max)};
  while (status == 200 && is_listed()) {
    const auto end = chunk.find('\n');
    if (end == std::string_view::npos)
      break;
    if (auto read = read_event(unread_.append(chunk.substr(0, end))); !read)
      return read;
    unread_.clear();
    chunk.remove_prefix(end + 1);
  }
  unread_ += chunk;
  return {};
}

result<void> object_feed::finish_request(int status) {
  if (status != 200) {
    const auto body = parse_object(unread_);
    return status_failure(std::to_string(status), body ? *body : boost::json::object());
  }
  if (!is_listed())
    return read_page();
  // Renewing it without a backoff could become a busy loop.
  if (actors::steady_now() - started_ < 500ms)
    return failure{errc::failed, "the watch ended at once"};
  return {};
}

result<void> object_feed::read_page() {
  const auto parsed = parse_object(
      unread_, fmt::format(R"({{"metadata": {{"continue": ""}}, "items": [{}]}})", object_example));
  if (!parsed)
    return failure{errc::failed, "the response is not a list of them: " + parsed.error().detail};
  const auto& page = *parsed;
  const auto metadata = object_at(page, "metadata");
  auto version = text_at(metadata, "resourceVersion");
  if (text_at(page, "kind") != kind_ + "List" || !page.contains("items") || version.empty())
    return failure{errc::failed, "the response is not a list of them"};
  if (++pages_ > list_pages_max)
    return failure{errc::too_large, fmt::format("more than {} pages", list_pages_max)};
  for (const auto& each : gateway::cli::objects_in(page, "items"))
    on_object_(each, false);
  cursor_ = text_at(metadata, "continue");
  if (cursor_.empty())
    version_ = std::move(version);
  return {};
}

result<void> object_feed::read_event(std::string_view line) {
  const auto event =
      parse_object(line, fmt::format(R"({{"type": "", "object": {}}})", object_example));
  if (!event)
    return failure{errc::failed, "invalid event: " + event.error().detail};
  const auto type = text_at(*event, "type");
  const auto object = object_at(*event, "object");
  if (type == "ERROR")
    return status_failure(gateway::cli::number_at(object, "code"), object);
  auto version = text_at(object_at(object, "metadata"), "resourceVersion");
  if (version.empty() || text_at(object, "kind") != kind_)
    return failure{errc::failed, "invalid event"};
  if (type == "ADDED" || type == "MODIFIED" || type == "DELETED")
    on_object_(object, type == "DELETED");
  version_ = std::move(version);
  return {};
}

}  // namespace troupe::agent::kubernetes_sync
