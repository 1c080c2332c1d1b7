#include "gateway/http/prepared_query/query.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

#include "gateway/http/catalog/lookup_options.hpp"
#include "messages/catalog/wan_addresses.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

constexpr std::string_view execute_end = "/execute";
constexpr std::string_view explain_end = "/explain";

std::string without_end(const api_request& http, std::string_view end) {
  const auto tail = http.path_tail();
  return std::string(tail.substr(0, tail.size() - (tail.ends_with(end) ? end.size() : 0)));
}

// An answer of Consul's that its handler began as that of a query.
api_response query_read_error(unsigned status, std::string text) {
  auto response = text_response(status, std::move(text));
  add_query_meta(response, {}, {.effective_consistency = false});
  return response;
}

// Unset: the query is there.
std::optional<api_response> refused_read(bool known, const std::string& why) {
  if (!why.empty())
    return query_read_error(500, why);
  if (!known)
    return query_read_error(404, "Query not found");
  return std::nullopt;
}

// Whether a definition may be left out, which is then an empty one.
enum class body_use : std::uint8_t { needed, optional };

result<m::Propose> definition(const api_request& http, body_use body) {
  auto propose = write_request<m::Propose>(http);
  if (!propose)
    return propose;
  auto& query = *propose->mutable_command()->mutable_query_set()->mutable_query();
  if (body == body_use::needed || !http.body.empty()) {
    if (auto bad = decode_body(http, query); !bad)
      return bad.error();
  }
  query.set_session(m::canonical_uuid(query.session()));
  query.clear_create_index();
  query.clear_modify_index();
  return propose;
}

api_response answer_to_write(const m::CommandResult& answer) {
  if (!answer.error().empty())
    return text_response(500, answer.error());
  return empty_response();
}

// As strconv.Atoi takes it.
result<std::int64_t> parse_limit(std::string_view text) {
  if (text.empty())
    return std::int64_t{0};
  auto digits = text;
  if (digits.starts_with('+') && !digits.substr(1).starts_with('-'))
    digits.remove_prefix(1);
  std::int64_t limit = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), limit);
  if (end == digits.data() + digits.size() && error == std::errc{})
    return limit;
  const bool too_large = error == std::errc::result_out_of_range;
  return failure{errc::failed, "Bad limit: strconv.Atoi: parsing " + m::go_quote(text) +
                                   (too_large ? ": value out of range" : ": invalid syntax")};
}

// Of the client itself, if it came through proxies that say so.
std::string client_address(const api_request& http) {
  const auto first = std::string_view(http.forwarded_for).substr(0, http.forwarded_for.find(','));
  const auto begin = std::min(first.find_first_not_of(" \t"), first.size());
  const auto end = first.find_last_not_of(" \t");
  auto address = m::ip_text(m::parse_ip(first.substr(begin, end + 1 - begin)));
  return address.empty() ? http.peer.address : address;
}

}  // namespace

bool is_query_execution(const api_request& http) {
  return std::string_view(http.path).ends_with(execute_end);
}

bool is_query_explanation(const api_request& http) {
  return std::string_view(http.path).ends_with(explain_end);
}

// -- writes -----------------------------------------------------------------

result<m::Propose> query_create::parse(api_request& http) {
  auto propose = definition(http, body_use::needed);
  if (!propose)
    return propose;
  auto& set = *propose->mutable_command()->mutable_query_set();
  if (!set.query().id().empty())
    return failure{errc::failed, "ID must be empty when creating a new prepared query"};
  set.set_create(true);
  return propose;
}

api_response query_create::render(m::CommandResult& answer, const api_request& http) {
  if (!answer.error().empty())
    return text_response(500, answer.error());
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("ID").text(answer.query_id()).end_object();
  return response;
}

result<m::Propose> query_update::parse(api_request& http) {
  auto propose = definition(http, body_use::optional);
  if (propose)
    propose->mutable_command()->mutable_query_set()->mutable_query()->set_id(
        std::string(http.path_tail()));
  return propose;
}

api_response query_update::render(m::CommandResult& answer, const api_request& /*http*/) {
  return answer_to_write(answer);
}

result<m::Propose> query_delete::parse(api_request& http) {
  auto propose = write_request<m::Propose>(http);
  if (propose)
    propose->mutable_command()->mutable_query_delete()->set_id(std::string(http.path_tail()));
  return propose;
}

api_response query_delete::render(m::CommandResult& answer, const api_request& /*http*/) {
  return answer_to_write(answer);
}

// -- reads ------------------------------------------------------------------

api_response query_list::render(m::PreparedQueries& answer, const api_request& http) {
  return list_response(answer.meta(), answer.queries(), http);
}

result<m::PreparedQueryGet> query_get::parse(api_request& http) {
  auto query = read_query<m::PreparedQueryGet>(http);
  if (query)
    query->set_id(std::string(http.path_tail()));
  return query;
}

api_response query_get::render(m::PreparedQueries& answer, const api_request& http) {
  if (http.path_tail().size() != m::uuid_characters)
    return query_read_error(
        500, "failed prepared query lookup: index error: UUID must be 36 characters");
  if (answer.queries().empty())
    return query_read_error(404, "Query not found");
  return list_response(answer.meta(), answer.queries(), http);
}

result<m::PreparedQueryExecute> query_execute::parse(api_request& http) {
  auto query = read_query<m::PreparedQueryExecute>(http);
  if (!query)
    return query;
  const auto limit = parse_limit(http.value("limit"));
  if (!limit)
    return limit.error();
  query->mutable_options()->clear_min_index();  // it never waits for a change
  query->set_id_or_name(without_end(http, execute_end));
  query->set_limit(*limit);
  auto lookup = parse_lookup_options(http);
  if (!lookup)
    return lookup.error();
  if (spans_sources(http))
    query->mutable_context()->set_datacenter("*");
  query->mutable_datacenters()->Swap(lookup->mutable_sources());
  *query->mutable_options()->mutable_lookup() = *std::move(lookup);
  query->set_source_address(client_address(http));
  query->set_agent_node(std::string(http.node_name));
  if (const auto text = http.value("connect"); !text.empty()) {
    const auto connect = parse_bool(text);
    if (!connect)
      return failure{errc::bad_request,
                     "Error parsing 'connect' value: strconv.ParseBool: parsing " +
                         m::go_quote(text) + ": invalid syntax"};
    query->set_connect(*connect);
  }
  return query;
}

api_response query_execute::render(m::PreparedQueryResult& answer, const api_request& http) {
  if (auto refused = refused_read(answer.known(), answer.refused()))
    return *std::move(refused);
  if (http.uses_wan_addresses && !answer.peer().empty())
    m::use_wan_addresses(answer, {});  // a peer's datacenter may have this one's name
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("Service").text(answer.service());
  out.key("Nodes").begin_array();
  std::size_t done = 0;
  for (const auto& row : answer.instances()) {
    out.message(row);
    reserve_for_rows(response.body, ++done, static_cast<std::size_t>(answer.instances_size()));
  }
  out.end_array().key("DNS").message(answer.dns());
  out.key("Datacenter").text(answer.datacenter()).key("PeerName").text(answer.peer());
  out.key("Failovers").number(std::int64_t{answer.failovers()});
  write_query_meta(out, answer.meta(), consistency_name(answer.meta()));
  out.end_object();
  add_query_meta(response, answer.meta());
  return response;
}

result<m::PreparedQueryExplain> query_explain::parse(api_request& http) {
  auto query = read_query<m::PreparedQueryExplain>(http);
  if (!query)
    return query;
  if (const auto limit = parse_limit(http.value("limit")); !limit)  // which it has no use for
    return limit.error();
  query->mutable_options()->clear_min_index();  // it never waits for a change
  query->set_id_or_name(without_end(http, explain_end));
  return query;
}

api_response query_explain::render(m::PreparedQueryExplained& answer, const api_request& http) {
  if (auto refused = refused_read(answer.known(), answer.refused()))
    return *std::move(refused);
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("Query").message(answer.query());
  write_query_meta(out, answer.meta(), consistency_name(answer.meta()));
  out.end_object();
  add_query_meta(response, answer.meta());
  return response;
}

}  // namespace troupe::gateway
