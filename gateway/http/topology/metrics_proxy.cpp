#include "gateway/http/topology/metrics_proxy.hpp"

#include <algorithm>
#include <chrono>
#include <memory>

#include "actors/net/http_client/async_transfer.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/http_text.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/url.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway {

namespace {

constexpr std::chrono::seconds metrics_proxy_timeout{10};
constexpr std::size_t metrics_proxy_bytes_max = std::size_t{8} << 20U;
constexpr long metrics_proxy_requests_max = 16;

// A query can return the series of any node or service.
m::result<void> authorize_metrics(const actors::access_rules& rules,
                                  const m::RequestContext& context) {
  if (!rules)
    return {};
  const auto who = rules->find(context);
  if (!who)
    return who.error();
  for (const auto of : {actors::resource::node, actors::resource::service}) {
    if (!(*who)->may.allow_under(of, "", actors::access::read))
      return actors::denied(**who, of, "*", actors::access::read);
  }
  return {};
}

// No header is passed on, and nothing is served as HTML: this is the origin that has the UI's
// token.
api_response relayed_metrics(const m::result<actors::http_client::response>& outcome,
                             std::string body) {
  if (!outcome)
    return text_response(502,
                         "The request to the metrics server failed: " + outcome.error().detail);
  if (body.size() > metrics_proxy_bytes_max) {
    m::limit_reached<"metrics_proxy_bytes_max">();
    return text_response(502, "The response of the metrics server is too large");
  }
  if (outcome->status != 200 && (outcome->status < 400 || outcome->status > 599))
    return text_response(502, "The metrics server responded with status " +
                                  std::to_string(outcome->status) + "; redirects are not followed");
  api_response response;
  response.status = static_cast<unsigned>(outcome->status);
  response.content_type =
      outcome->header("content-type").starts_with(json_type) ? json_type : text_type;
  response.body = std::move(body);
  response.header("X-Content-Type-Options", "nosniff");
  return response;
}

void fetch_metrics(gateway& self, exchange& what) {
  const auto& config = *self.options().metrics;
  const auto path = "/" + actors::percent_encoded(what.request.path_tail(), "/");
  if (std::ranges::count(config.path_allowlist, config.base_path + path) == 0)
    return self.respond(
        what, text_response(403, "The path is not in ui_config.metrics_proxy.path_allowlist"));
  // Each transfer holds a reference, also after its client has left.
  static const auto transfers = std::make_shared<char>();
  auto slot = transfers;
  if (slot.use_count() - 1 > metrics_proxy_requests_max) {
    m::limit_reached<"metrics_proxy_requests_max">();
    return self.respond(
        what, render_failure({m::errc::too_many_requests, "Too many metrics queries at once"}));
  }
  auto query = what.request.query;
  std::erase_if(query, [](const auto& each) { return each.name == "token"; });
  auto request = actors::http_client::request_until(actors::steady_now() + metrics_proxy_timeout);
  request.url = config.base_url + path + (query.empty() ? "" : "?") + encode_query(query);
  request.may_use_proxy = true;
  const auto body = std::make_shared<std::string>();
  actors::http_client::transfer_options options{.headers = config.headers};
  options.on_body = [body](const auto& /*head*/, std::string_view chunk) {
    return body->append(chunk).size() <= metrics_proxy_bytes_max;
  };
  const auto ticket = self.wait(what, metrics_proxy_timeout + answer_margin);
  actors::http_client::send_async(
      self.thread().context(), std::move(request), std::move(options),
      [&self, alive = self.entry(), slot = std::move(slot), ticket, body](const auto& outcome) {
        if (auto* waiting = self.take(ticket))
          self.respond(*waiting, relayed_metrics(outcome, std::move(*body)));
      });
}

}  // namespace

void serve_metrics_proxy(gateway& self, exchange& what) {
  const auto& options = self.options();
  if (!options.metrics || options.metrics->base_url.empty())
    return self.respond(what, text_response(404, "Metrics proxy is not enabled"));
  if (!options.ui_enabled)
    return self.respond(what, text_response(404, "UI is not enabled"));
  const auto caller = caller_of(what.request);
  const auto ticket = self.wait(what, options.rpc_hold_timeout + answer_margin);
  self.when_known(caller, [&self, caller, ticket] {
    auto* waiting = self.take(ticket);
    if (waiting == nullptr)
      return;
    if (const auto allowed = authorize_metrics(self.own_node().access, caller); !allowed)
      return self.respond(*waiting, render_failure(allowed.error()));
    fetch_metrics(self, *waiting);
  });
}

}  // namespace troupe::gateway
