#include "deploy/agent/kubernetes_sync/object_feed.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/core.h>

#include "actors/net/http_client/retries.hpp"
#include "actors/runtime/backoff.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/http_text.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/kubernetes_sync/objects.hpp"
#include "deploy/agent/kubernetes_sync/sync_status.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent::kubernetes_sync {

using namespace std::chrono_literals;
using actors::steady_now;
using gateway::cli::object_at;
using gateway::cli::parse_object;
using gateway::cli::text_at;
using messages::errc;
using messages::failure;
using messages::result;

namespace http = actors::http_client;

namespace {

constexpr const char* page_objects = "100";
constexpr std::size_t list_pages_max = 10'000;
// Room for a page of the largest objects that etcd stores by default.
constexpr std::size_t page_bytes_max = std::size_t{256} << 20;
constexpr int status_expired = 410;
constexpr actors::backoff request_backoff{.first = 250ms, .longest = 4s, .jitter_percent = 25};
constexpr std::chrono::seconds retry_after_max = 1min;

// The fields of Services and EndpointSlices that are read.
constexpr std::string_view object_example = R"({"kind": "", "addressType": "",
  "metadata": {"name": "", "namespace": "", "resourceVersion": "", "annotations": {"*": ""},
               "labels": {"*": ""}},
  "spec": {"type": "", "externalName": "", "ipFamilies": [""], "ports": [{"name": "", "port": 0}]},
  "ports": [{"name": "", "port": 0}],
  "endpoints": [{"addresses": [""],
                 "conditions": {"ready": true, "serving": true, "terminating": true},
                 "targetRef": {"name": ""}, "nodeName": "", "zone": ""}]})";

failure status_failure(const std::string& code, const boost::json::object& status) {
  failure why{errc::failed, fmt::format("status {}: {}", code, text_at(status, "message"))};
  std::from_chars(code.data(), std::to_address(code.end()), why.http_status);
  return why;
}

}  // namespace

object_feed::object_feed(feed_options options, access_cache& credentials, object_kind kind,
                         handler on_object)
    : options_(std::move(options)),
      credentials_(&credentials),
      kind_(kind.name),
      on_object_(std::move(on_object)) {
  const auto& space = options_.source_namespace;
  path_ = kind.api_path + (space.empty() ? "" : "/namespaces/" + actors::percent_encoded(space)) +
          "/" + messages::folded(kind_) + "s";
}

result<void> object_feed::advance() {
  if (is_requesting_) {
    const auto response = transfer_->advance();
    if (!response)
      return {};
    is_requesting_ = false;
    const auto finished = finish_request(*response);
    if (!*response)
      transfer_.reset();
    if (!finished)
      return schedule_retry(finished.error());
    failure_.clear();
  }
  if (steady_now() < retry_at_)
    return {};
  const auto started = start_request();
  return started ? started : schedule_retry(started.error());
}

std::string object_feed::problem() const {
  return failure_.empty() && !is_listed() ? fmt::format("listing {}s", kind_) : failure_;
}

result<void> object_feed::start_request() {
  retry_after_ = {};
  unread_.clear();
  received_ = {};
  if (!is_listed() && cursor_.empty()) {
    unlisted_keys_ = keys_;
    pages_ = 0;
  }
  auto access = credentials_->get();
  if (!access)
    return access.error();
  if (std::exchange(access_, *access) != *access)
    transfer_.reset();
  started_ = steady_now();
  auto sent = connect(next_request());
  is_requesting_ = sent.has_value();
  if (!sent)
    transfer_.reset();
  return sent;
}

http::request object_feed::next_request() const {
  http::request request{.headers = {{"accept", "application/json"}}};
  if (!access_->authorization.empty())
    request.headers["authorization"] = access_->authorization;
  cloud_join::parameter_map query{{"limit", page_objects}, {"continue", cursor_}};
  if (is_listed()) {
    const auto seconds = options_.watch_timeout / 1s;
    // Only an event or its end proves that a watch works, so one after a failure is short.
    query = {{"watch", "true"},
             {"allowWatchBookmarks", "true"},
             {"resourceVersion", version_},
             {"timeoutSeconds", std::to_string(failure_.empty() ? seconds : 1)}};
    // A watch that the server has not ended by then is dead.
    request.timeout = seconds * 1500ms;
    request.stall_timeout = {};
  }
  request.url = cloud_join::with_query(access_->server + path_, std::move(query));
  return request;
}

result<void> object_feed::connect(http::request request) {
  if (transfer_)
    return transfer_->restart(std::move(request));
  auto options = access_->options;
  options.on_body = [this](const auto& head, std::string_view chunk) {
    received_ = receive(head.status, chunk);
    return received_.has_value();
  };
  auto made = http::transfer::start(std::move(request), std::move(options));
  if (!made)
    return made.error();
  transfer_ = *std::move(made);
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

result<void> object_feed::finish_request(const result<http::response>& response) {
  if (!received_)
    return received_;
  // A load balancer cuts an idle watch. One that is cut past its time may have been silent.
  const bool is_overdue = steady_now() - started_ > options_.watch_timeout / 1s * 1250ms;
  if (is_listed() && transfer_->status() == 200 && (response || !is_overdue))
    return finish_watch();
  if (!response)
    return response.error();
  if (response->status == 200)
    return read_page();
  retry_after_ = std::min(http::retry_after(*response), retry_after_max);
  const auto body = parse_object(unread_);
  return status_failure(std::to_string(response->status), body ? *body : boost::json::object());
}

result<void> object_feed::finish_watch() {
  // Resuming it without a backoff could become a busy loop.
  if (steady_now() - started_ < 500ms)
    return failure{errc::failed, "the watch ended at once"};
  retries_ = 0;
  return {};
}

result<void> object_feed::schedule_retry(const failure& why) {
  const auto now = steady_now();
  if (failure_.empty())
    failing_since_ = now;
  failure_ = describe(why);
  const auto backoff = request_backoff.unreported_delay(retries_++, actors::random_seed());
  retry_at_ = now + (retry_after_ > 0s ? retry_after_ : backoff);
  metrics().api_failures.add();
  if (why.http_status != status_expired)
    credentials_->on_failure(access_, why.http_status);
  if (now - failing_since_ >= lasting_failure)
    return failure{errc::failed, failure_};
  if (why.http_status == status_expired) {
    actors::log::info("sync: {}; listing again", failure_);
    version_.clear();
    cursor_.clear();
  } else {
    actors::log::warn("sync: {}; retrying in {}ms", failure_, (retry_at_ - now) / 1ms);
  }
  return {};
}

// A server may echo the credentials.
std::string object_feed::describe(const failure& why) const {
  cloud_join::api_session redactor([] { return false; });
  if (access_)
    redactor.hide(access_->authorization.substr(access_->authorization.find(' ') + 1));
  return fmt::format("{} {}s: {}", is_listed() ? "watching" : "listing", kind_,
                     redactor.printable(why.detail));
}

void object_feed::report_object(const boost::json::object& object, bool is_deleted) {
  const auto key = object_key(object);
  unlisted_keys_.erase(key);
  if (is_deleted)
    keys_.erase(key);
  else
    keys_.insert(key);
  on_object_(key, is_deleted ? nullptr : &object);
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
    report_object(each, false);
  cursor_ = text_at(metadata, "continue");
  if (!cursor_.empty())
    return {};
  version_ = std::move(version);
  for (const auto& key : std::exchange(unlisted_keys_, {})) {
    keys_.erase(key);
    on_object_(key, nullptr);
  }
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
    report_object(object, type == "DELETED");
  version_ = std::move(version);
  failure_.clear();
  return {};
}

}  // namespace troupe::agent::kubernetes_sync
