// An endpoint turns an HTTP request into a message, and the reply into a response. Both functions
// are pure, and endpoint<> has defaults for them.
//
//   struct kv_read : endpoint<m::KvGet> {
//     static result<message> parse(api_request& http);
//     static api_response render(reply& found, const api_request& http);
//   };
//
// With `static constexpr auto cached = cache_use::...` the agent's request cache may answer. With
// `static constexpr auto shared = sharing::...` all who ask the same get one answer: it depends on
// nothing but path, query and rights, and its query has a version(). With `static constexpr bool
// has_stream = true` it takes ?stream, and `static constexpr row_names rows` names its rows then.
// With `static constexpr bool is_row_array = true` shared rows are not rendered again: a reply with
// rows is their JSON array, unchanged but for WAN addresses, and no header depends on a row.
// serve<kv_read> in routes.cpp makes it a handler; the gateway does the rest. An endpoint that
// needs nobody's answer is a plain function from request and options to response. One that shows a
// read as it is need not be written: shown_as_it_is<m::UsageQuery>.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "actors/rpc/request_rule.hpp"
#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/streams/row_names.hpp"
#include "gateway/http/target.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/result.hpp"

namespace troupe::gateway {

enum class cache_use : std::uint8_t { when_asked, always };
enum class sharing : std::uint8_t {
  never,
  when_worth_it,  // waited for, or large: a small one costs less to write than to keep
  always,
};

// Fills `into` from the body; Consul's prefix before what went wrong.
inline m::result<void> decode_body(const api_request& http, google::protobuf::Message& into,
                                   m::json_read_options options = {}) {
  auto done = m::from_json(http.body, into, options);
  if (!done)
    return m::failure{m::errc::bad_request, "Request decode failed: " + done.error().detail};
  return {};
}

// The path's last part; without it: errc::bad_request with the text given.
inline m::result<std::string> required_tail(const api_request& http, std::string_view or_else) {
  if (http.path_tail().empty())
    return m::failure{m::errc::bad_request, std::string(or_else)};
  return std::string(http.path_tail());
}

// A read, with what all reads have in common.
template <class Message>
m::result<Message> read_query(const api_request& http) {
  auto options = parse_read_options(http);
  if (!options)
    return options.error();
  Message query;
  *query.mutable_context() = context_of(http);
  if (!http.query.empty() || options->consistency() == m::STALE)
    *query.mutable_options() = std::move(*options);
  return query;
}

// A read of what the path's last part names, which is put into `field`; without it
// errc::bad_request with the text given.
template <class Message>
m::result<Message> read_query(const api_request& http, std::string* (Message::*field)(),
                              std::string_view or_else) {
  auto query = read_query<Message>(http);
  if (!query)
    return query;
  auto tail = required_tail(http, or_else);
  if (!tail)
    return tail.error();
  *((*query).*field)() = std::move(*tail);
  return query;
}

// A write, with what all writes have in common.
template <class Message>
m::result<Message> write_request(const api_request& http) {
  if (auto refused = refuse_enterprise(http); !refused)
    return refused.error();
  Message request;
  *request.mutable_context() = context_of(http);
  return request;
}

// By default it takes the options that all reads or all writes share, and responds with the reply.
template <class Message, class Reply = actors::answer_to<Message>, target whom = target::router>
struct endpoint {
  using message = Message;
  using reply = Reply;
  static constexpr auto ask = whom;

  static m::result<message> parse(api_request& http) {
    if constexpr (requires(Message query) { query.mutable_options(); })
      return read_query<Message>(http);
    else
      return write_request<Message>(http);
  }
  static api_response render(reply& found, const api_request& http) {
    return json_response(found, http.pretty);
  }
};

// Grows a long body in a few steps, since each copies it into new pages.
inline void reserve_for_rows(std::string& body, std::size_t done, std::size_t all) {
  constexpr std::size_t growth_max = 16;
  if (done >= growth_max && done < all && (body.capacity() - body.size()) * done < 2 * body.size())
    body.reserve(body.size() / done * std::min(all + all / 8, growth_max * done));
  else if (done > growth_max && done == all && body.capacity() > 3 * body.size())
    body.shrink_to_fit();  // its first rows were the large ones
}

// The rows as a JSON array.
template <class Rows>
api_response array_response(const Rows& rows, const api_request& http);

// The same with the query's headers.
template <class Rows>
api_response list_response(const m::QueryMeta& meta, const Rows& rows, const api_request& http,
                           meta_style style = {});

}  // namespace troupe::gateway

#include "messages/json/json_writer.hpp"

namespace troupe::gateway {

template <class Rows>
api_response array_response(const Rows& rows, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_array();
  std::size_t done = 0;
  for (const auto& row : rows) {
    out.message(row);
    reserve_for_rows(response.body, ++done, static_cast<std::size_t>(std::size(rows)));
  }
  out.end_array();
  return response;
}

// The answer's fields, and after them what is known of the answer.
template <class Message>
struct shown_as_it_is : endpoint<Message> {
  static constexpr bool meta_on_failure = true;
  static api_response render(actors::answer_to<Message>& answer, const api_request& http) {
    api_response response;
    response.content_type = json_type;
    m::json_writer out(response.body, http.pretty);
    out.begin_object().fields(answer);
    write_query_meta(out, answer.meta(), consistency_name(answer.meta()));
    out.end_object();
    add_query_meta(response, answer.meta());
    return response;
  }
};

template <class Rows>
api_response list_response(const m::QueryMeta& meta, const Rows& rows, const api_request& http,
                           meta_style style) {
  auto response = array_response(rows, http);
  add_query_meta(response, meta, style);
  return response;
}

}  // namespace troupe::gateway
