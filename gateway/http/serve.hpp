// An endpoint or an answer as a route. CAF is not seen here.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include "actors/rpc/patience.hpp"
#include "actors/rpc/request_rule.hpp"
#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"
#include "gateway/http/endpoint.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/gateway_options.hpp"
#include "gateway/http/streams/row_names.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/catalog/wan_addresses.hpp"
#include "messages/gossip/gossip.pb.h"
#include "messages/limits.hpp"

namespace troupe::gateway {

class gateway;

// What an endpoint makes of its answer.
struct renderer {
  api_response (*answer)(google::protobuf::Message& reply, const api_request& http);
  api_response (*failure)(const m::failure& why);
  sharing shared;
  // What the gateway needs of the two types, which it does not know.
  std::unique_ptr<google::protobuf::Message> (*take_request)(google::protobuf::Message& request);
  const std::type_info* reply_type;
  m::QueryMeta* (*meta_of)(google::protobuf::Message& reply);  // null: the reply has none
  bool is_row_array;
  bool has_addresses;
};

// What a gateway does for serve<Endpoint>.
const gateway_options& options_of(const gateway& self);
void respond(gateway& self, exchange& what, api_response response);
// The name by which the answer finds the exchange; none: it was answered, for this server takes no
// more requests of that kind.
std::uint64_t wait_for_answer(gateway& self, exchange& what, target whom,
                              const google::protobuf::Message& message,
                              std::chrono::nanoseconds limit);
void ask(gateway& self, std::uint64_t ticket, target whom, google::protobuf::Message& message,
         const renderer& how);
bool has_cache(const gateway& self);
void ask_with_others(gateway& self, const exchange& what, target whom, m::RequestContext& asked,
                     const renderer& how);

// What a target may take beyond its own limits before it is given up.
inline constexpr auto answer_margin = std::chrono::seconds{5};

// How long a blocking query waits: as asked, within what this agent's settings allow.
inline std::chrono::milliseconds allowed_wait(std::int64_t asked_ms,
                                              const gateway_options& options) {
  using std::chrono::milliseconds;
  const auto most = std::chrono::ceil<milliseconds>(options.max_query_time);
  return asked_ms > 0 ? std::min(milliseconds(asked_ms), most)
                      : std::chrono::ceil<milliseconds>(options.default_query_time);
}

// How long an answer is waited for: what the message waits by design, within this agent's settings,
// and what it takes. Whoever gets it is told both.
template <class Message>
std::chrono::nanoseconds note_patience(Message& message, exchange& what,
                                       const gateway_options& options) {
  std::chrono::milliseconds wait{0};
  if constexpr (actors::has_read_options<Message>) {
    what.may_block = message.options().min_index() > 0;
    if (what.may_block) {
      wait = allowed_wait(message.options().wait_ms(), options);
      message.mutable_options()->set_wait_ms(wait.count());
    }
  } else if constexpr (requires { message.hash(); }) {
    what.may_block = !message.hash().empty();
    if (what.may_block) {
      wait = allowed_wait(message.wait_ms(), options);
      message.set_wait_ms(wait.count());
    }
  }
  auto limit = actors::with_most_jitter(wait) +
               options.migration->extend(options.rpc_hold_timeout) + answer_margin;
  // Leaving waits for others on purpose.
  if constexpr (std::is_same_v<Message, m::LeaveRequest>)
    limit += options.max_query_time;
  // So does what a whole pool is asked, and who is joined may not be there.
  if constexpr (std::is_same_v<Message, m::OperateKeyrings> || std::is_same_v<Message, m::JoinPool>)
    limit += m::limits::pool_operation_timeout;
  // Who lists keys may ask for millions.
  if constexpr (std::is_same_v<Message, m::AllHealthQuery> || requires { message.prefix(); })
    limit += m::limits::large_answer_timeout;
  message.mutable_context()->set_patience_ms(
      std::chrono::ceil<std::chrono::milliseconds>(actors::patience_passed_on(limit)).count());
  return limit;
}

template <class Endpoint>
api_response rendered_failure(const m::failure& why) {
  auto response = render_failure(why);
  // Consul's handler had set these before it failed.
  if constexpr (requires { Endpoint::meta_on_failure; })
    add_query_meta(response, {}, {.effective_consistency = false});
  return response;
}

template <class Endpoint>
constexpr sharing sharing_of() {
  if constexpr (requires { Endpoint::shared; })
    return Endpoint::shared;
  else
    return sharing::never;
}

template <class Endpoint>
concept renders_row_array = Endpoint::is_row_array;

template <class Message>
std::unique_ptr<google::protobuf::Message> take_as(google::protobuf::Message& request) {
  return std::make_unique<Message>(std::move(static_cast<Message&>(request)));
}

template <class Reply>
m::QueryMeta* meta_in(google::protobuf::Message& message) {
  auto& reply = static_cast<Reply&>(message);
  if constexpr (requires { reply.meta().question(); })
    return reply.has_meta() ? reply.mutable_meta() : nullptr;
  else
    return nullptr;
}

template <class Endpoint>
inline constexpr renderer renderer_of = {
    [](google::protobuf::Message& message, const api_request& http) {
      auto& reply = static_cast<typename Endpoint::reply&>(message);
      if constexpr (m::has_addresses<typename Endpoint::reply>) {
        if (http.uses_wan_addresses)
          use_wan_addresses(reply, http.datacenter);
      }
      return Endpoint::render(reply, http);
    },
    rendered_failure<Endpoint>,
    sharing_of<Endpoint>(),
    take_as<typename Endpoint::message>,
    &typeid(typename Endpoint::reply),
    meta_in<typename Endpoint::reply>,
    renders_row_array<Endpoint>,
    m::has_addresses<typename Endpoint::reply>};

// Whom to ask: the request cache answers some in the router's stead.
template <class Endpoint>
target target_of(const gateway& self, const exchange& what) {
  if constexpr (requires { Endpoint::cached; }) {
    const bool wanted = Endpoint::cached == cache_use::always ||
                        (options_of(self).use_cache && what.request.has("cached"));
    if (wanted && has_cache(self))
      return target::cache;
  }
  return Endpoint::ask;
}

template <class Endpoint>
constexpr row_names rows_of() {
  if constexpr (requires { Endpoint::rows; })
    return Endpoint::rows;
  else
    return {};
}

// ?stream: each answer as it changes, or with ?stream=changes its rows that do.
void serve_stream(gateway& self, exchange& what, row_names names = {});
inline bool wants_stream(const exchange& what) {
  return what.request.own_asker.empty() && what.request.has("stream");
}

// Asks whom the endpoint names and answers with what it makes of the reply.
template <class Endpoint>
void serve_parsed(gateway& self, exchange& what, typename Endpoint::message& message) {
  const auto limit = note_patience(message, what, options_of(self));
  const auto whom = target_of<Endpoint>(self, what);
  const auto ticket = wait_for_answer(self, what, Endpoint::ask, message, limit);
  if (ticket == 0)
    return;
  if (what.may_block) {
    message.mutable_context()->set_ticket(ticket);
    what.asked = whom;
  }
  // Past the request cache: what it asks itself is told apart by this.
  if constexpr (requires { message.options().cache(); }) {
    if (whom != target::cache && message.options().has_cache())
      message.mutable_options()->clear_cache();
  }
  if constexpr (sharing_of<Endpoint>() != sharing::never)
    ask_with_others(self, what, whom, *message.mutable_context(), renderer_of<Endpoint>);
  ask(self, ticket, whom, message, renderer_of<Endpoint>);
}

using parsed_message = m::result<std::unique_ptr<google::protobuf::Message>>;

// The two halves of serve<Endpoint>; the first may run on any thread.
struct body_parser {
  parsed_message (*parse)(api_request& http);
  void (*serve)(gateway& self, exchange& what, google::protobuf::Message& message);
};

template <class Endpoint>
inline constexpr body_parser parser_of = {
    [](api_request& http) -> parsed_message {
      auto message = Endpoint::parse(http);
      if (!message)
        return message.error();
      return take_as<typename Endpoint::message>(*message);
    },
    [](gateway& self, exchange& what, google::protobuf::Message& message) {
      serve_parsed<Endpoint>(self, what, static_cast<typename Endpoint::message&>(message));
    }};

template <class Endpoint>
void serve(gateway& self, exchange& what) {
  using message_type = typename Endpoint::message;
  if constexpr (requires { Endpoint::has_stream; }) {
    if (wants_stream(what))
      return serve_stream(self, what, rows_of<Endpoint>());
  }
  if constexpr (Endpoint::ask == target::router)
    static_assert(std::is_same_v<typename Endpoint::reply, actors::answer_to<message_type>>);
  if (what.parse_elsewhere != nullptr)
    return what.parse_elsewhere(self, what, parser_of<Endpoint>);
  auto message = Endpoint::parse(what.request);
  if (!message)
    return respond(self, what, render_failure(message.error()));
  serve_parsed<Endpoint>(self, what, *message);
}

using plain_answer = api_response (*)(const api_request& http, const gateway_options& options);

// Answers without asking anybody.
template <plain_answer made_by>
void answer(gateway& self, exchange& what) {
  respond(self, what, made_by(what.request, options_of(self)));
}

// Serves the endpoint unless this agent's network coordinates are switched off.
template <class Endpoint>
void serve_coordinates(gateway& self, exchange& what) {
  if (options_of(self).coordinates_enabled)
    serve<Endpoint>(self, what);
  else
    respond(self, what, text_response(401, "Coordinate support disabled"));
}

// The log as it occurs: ?loglevel, ?logjson.
void serve_monitor(gateway& self, exchange& what);
// How much there is; ?global: in each datacenter.
void serve_usage(gateway& self, exchange& what);
// The metrics of each interval as it ends.
void serve_metrics_stream(gateway& self, exchange& what);

// The whole state as a file, and back.
void save_snapshot(gateway& self, exchange& what);
void restore_snapshot(gateway& self, exchange& what);
// Once its header is there.
void prepare_restore(const gateway& self, const exchange& what, beginning& start);

// An agent's own tokens.
void serve_agent_token(gateway& self, exchange& what);
void serve_own_refusals(gateway& self, exchange& what);

// Serves the endpoint where there is access control.
template <class Endpoint>
void serve_acl(gateway& self, exchange& what);
void refuse_acl(gateway& self, exchange& what);
// Some paths below a prefix take fewer methods than the prefix.
void refuse_all_but_get(gateway& self, exchange& what);
void refuse_utilization(gateway& self, exchange& what);
// What Consul's page shows of a mesh; whoever asks wrongly is told that first.
void refuse_mesh_page(gateway& self, exchange& what);
// Whether a service may connect to another one.
void serve_authorize(gateway& self, exchange& what);
// What the process does; where Go's own profiles would be.
void serve_profile(gateway& self, exchange& what);
void serve_crash_reports(gateway& self, exchange& what);
void not_available(gateway& self, exchange& what);
// Whoever may not ask learns no more than that.
void not_available(gateway& self, exchange& what, actors::resource of, actors::access wanted);

template <class Endpoint>
void serve_acl(gateway& self, exchange& what) {
  if (options_of(self).acl_enabled)
    serve<Endpoint>(self, what);
  else
    refuse_acl(self, what);
}

// Answers without asking any actor, to callers with acl:read.
void answer_acl_reader(gateway& self, exchange& what, plain_answer made_by);
template <plain_answer made_by>
void answer_acl(gateway& self, exchange& what) {
  answer_acl_reader(self, what, made_by);
}

}  // namespace troupe::gateway
