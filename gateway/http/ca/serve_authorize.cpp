// /v1/agent/connect/authorize: whether a service may connect to another one. No single pair can be
// allowed or denied here yet, so what is configured for all decides.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "actors/ca/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "gateway/http/audit/record.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/serve.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway {

namespace {

// What may follow on "spiffe://TRUST-DOMAIN/", part by part; "": any name.
constexpr std::array<std::string_view, 6> service_path = {"ns", "", "dc", "", "svc", ""};

bool has_parts(std::string_view path) {
  if (path.starts_with("ap/"))
    path.remove_prefix(std::min(path.size(), path.find('/', 3) + 1));
  for (const auto expected : service_path) {
    const auto part = path.substr(0, path.find('/'));
    if (part.empty() || (!expected.empty() && part != expected))
      return false;
    path.remove_prefix(std::min(path.size(), part.size() + 1));
  }
  return path.empty();
}

enum class spiffe_kind : std::uint8_t { none, other, service };

spiffe_kind kind_of(std::string_view uri) {
  constexpr std::string_view scheme = "spiffe://";
  if (!uri.starts_with(scheme))
    return spiffe_kind::none;
  uri.remove_prefix(scheme.size());
  const auto path = uri.substr(std::min(uri.size(), uri.find('/')));
  if (path.size() <= 1 || path.starts_with("/agent/"))
    return spiffe_kind::other;  // a trust domain, or an agent
  return has_parts(path.substr(1)) ? spiffe_kind::service : spiffe_kind::none;
}

m::result<m::ConnectAuthorization> read_question(const api_request& request) {
  m::ConnectAuthorization asked;
  if (auto read = decode_body(request, asked, {.ignore_unknown = true}); !read)
    return read.error();
  const auto wrong = [](const char* why) { return m::failure{m::errc::bad_request, why}; };
  if (asked.target().empty())
    return wrong("Target service must be specified");
  switch (kind_of(asked.client_cert_uri())) {
    case spiffe_kind::none:
      return wrong("ClientCertURI not a valid Connect identifier");
    case spiffe_kind::other:
      return wrong("ClientCertURI not a valid Service identifier");
    case spiffe_kind::service:
      break;
  }
  return asked;
}

constexpr std::string_view connect_disabled =
    "Connect must be enabled in order to use this endpoint";

void respond_with_decision(gateway& self, exchange& what, bool connect_enabled) {
  if (!connect_enabled)
    return self.respond(what, text_response(500, std::string(connect_disabled)));
  const auto& policy = self.options().default_intention_policy;
  api_response response;
  response.content_type = json_type;
  m::json_writer(response.body, what.request.pretty)
      .begin_object()
      .key("Authorized")
      .boolean(policy.empty() ? self.default_allow() : policy == "allow")
      .key("Reason")
      .text("Default behavior configured by ACLs")
      .end_object();
  self.respond(what, std::move(response));
}

// connect.enabled is a setting of the servers. A client learns it from the cached CA roots.
void decide_connection(gateway& self, exchange& what) {
  const auto& needs = self.needs();
  if (!needs.cache || !needs.access || !needs.access->wants_to_be_told())
    return respond_with_decision(self, what, self.options().connect_enabled);
  const auto ticket = self.wait(what, self.options().rpc_hold_timeout + answer_margin);
  const auto finish = [&self, ticket](bool connect_enabled) {
    if (auto* waiting = self.take(ticket))
      respond_with_decision(self, *waiting, connect_enabled);
  };
  self.request(needs.cache, caf::infinite, m::CaRootsQuery())
      .then([finish](const m::CaRoots&) { finish(true); },
            [finish](const caf::error& why) {
              finish(!actors::from_caf(why).detail.ends_with(connect_disabled));
            });
}

}  // namespace

void serve_authorize(gateway& self, exchange& what) {
  const auto asked = read_question(what.request);
  if (!asked)
    return self.respond(what, render_failure(asked.error()));
  if (what.audit)
    what.audit->note_request(*asked);
  self.when_allowed(what, actors::resource::service, asked->target(), actors::access::write,
                    [&self](exchange& allowed) { decide_connection(self, allowed); });
}

}  // namespace troupe::gateway
