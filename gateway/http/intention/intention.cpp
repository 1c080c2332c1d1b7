#include "gateway/http/intention/intention.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "gateway/http/intention/intention_names.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/legacy_errors.hpp"
#include "messages/mesh/intention_commands.pb.h"
#include "messages/mesh/intention_rules.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

constexpr meta_style intention_style{.effective_consistency = false};

result<void> validate_intention_id(std::string_view id) {
  if (m::is_uuid(id))
    return {};
  return failure{
      errc::bad_request,
      std::string("failed config entry lookup: index error: ") +
          (id.size() == m::uuid_characters ? "Invalid UUID" : "UUID must be 36 characters")};
}

// Fields that would restrict an intention must not be dropped in silence.
result<void> refuse_unsupported_fields(const m::Intention& body) {
  for (const auto& [field, value, feature] :
       {std::tuple{"SourcePartition", &body.source_partition(), "Partitions"},
        std::tuple{"DestinationPartition", &body.destination_partition(), "Partitions"},
        std::tuple{"SourceNS", &body.source_ns(), "Namespaces"},
        std::tuple{"DestinationNS", &body.destination_ns(), "Namespaces"}}) {
    if (!is_default_tenancy(*value))
      return failure{
          errc::bad_request,
          fmt::format("Invalid {}({}): {} is a Consul Enterprise feature", field, *value, feature)};
  }
  if (!body.source_sameness_group().empty())
    return failure{errc::failed,
                   "SourceSamenessGroup: Sameness groups are a Consul Enterprise feature"};
  if (body.has_jwt())
    return failure{errc::failed,
                   "JWT: set it in the service-intentions config entry, or in a permission"};
  return {};
}

result<void> read_intention_body(const api_request& http, m::IntentionWrite& write) {
  m::Intention body;
  if (http.method == http_method::post) {
    if (auto read = m::from_json(http.body, body); !read)
      return failure{errc::failed, "Failed to decode request body: " + read.error().detail};
    write.set_id(body.id());
  } else if (auto read = decode_body(http, body); !read) {
    return read;
  }
  write.set_destination(body.destination_name());
  auto& source = *write.mutable_source();
  source.set_name(body.source_name());
  source.set_peer(body.source_peer());
  source.set_type(body.source_type());
  source.set_action(body.action());
  source.set_description(body.description());
  *source.mutable_permissions() = body.permissions();
  *source.mutable_legacy_meta() = body.meta();
  return refuse_unsupported_fields(body);
}

}  // namespace

api_response intention_list::render(reply& answer, const api_request& http) {
  return list_response(answer.meta(), answer.intentions(), http, intention_style);
}

result<m::IntentionsQuery> intention_by_id::parse(api_request& http) {
  auto query = read_query<message>(http);
  if (!query)
    return query;
  if (auto valid = validate_intention_id(http.path_tail()); !valid)
    return valid.error();
  query->set_id(std::string(http.path_tail()));
  return query;
}

api_response intention_by_id::render(reply& answer, const api_request& http) {
  if (answer.intentions().empty())
    return text_response(404, "Intention not found");
  auto response = json_response(answer.intentions(0), http.pretty);
  add_query_meta(response, answer.meta(), intention_style);
  return response;
}

result<m::IntentionsQuery> intention_by_name::parse(api_request& http) {
  auto query = read_query<message>(http);
  if (!query)
    return query;
  const auto source = required_intention_name(http, "source", true);
  const auto destination = required_intention_name(http, "destination");
  if (!source || !destination)
    return source ? destination.error() : source.error();
  query->set_source(source->service);
  query->set_source_peer(source->peer);
  query->set_destination(destination->service);
  return query;
}

result<m::IntentionMatchQuery> intention_match::parse(api_request& http) {
  auto query = read_query<message>(http);
  if (!query)
    return query;
  if (std::ranges::count(http.query, "by", &query_parameter::name) != 1)
    return missing_parameter("by");
  const auto by = http.value("by");
  if (by != "source" && by != "destination")
    return failure{errc::failed, "'by' parameter must be one of 'source' or 'destination'"};
  query->set_by_source(by == "source");
  for (const auto& [parameter, value] : http.query) {
    if (parameter != "name")
      continue;
    auto name = parse_intention_name("name", value, false);
    if (!name)
      return name.error();
    query->add_names(std::move(name->service));
  }
  if (query->names().empty())
    return missing_parameter("name");
  return query;
}

api_response intention_match::render(reply& answer, const api_request& http) {
  std::map<std::string_view, const m::IntentionList*> by_name;
  int next = 0;
  for (const auto& [parameter, value] : http.query) {
    if (parameter == "name" && next < answer.matches_size())
      by_name[value] = &answer.matches(next++);
  }
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object();
  for (const auto& [name, list] : by_name) {
    out.key(name);
    if (list->intentions().empty()) {
      out.null();
      continue;
    }
    out.begin_array();
    for (const auto& each : list->intentions())
      out.message(each);
    out.end_array();
  }
  out.end_object();
  add_query_meta(response, answer.meta());
  return response;
}

result<m::IntentionCheckQuery> intention_check::parse(api_request& http) {
  auto query = read_query<message>(http);
  if (!query)
    return query;
  const auto source = required_intention_name(http, "source", true);
  const auto destination = required_intention_name(http, "destination");
  if (!source || !destination)
    return source ? destination.error() : source.error();
  if (const auto type = http.value("source-type"); http.has("source-type") && type != "consul")
    return failure{errc::failed, "unsupported SourceType: " + m::go_quote(type)};
  query->mutable_options()->clear_min_index();  // the response has no index to wait on
  query->set_source(m::intentions::source_text(source->service, source->peer));
  query->set_destination(destination->service);
  query->set_explain(http.has("explain"));
  return query;
}

api_response intention_check::render(reply& answer, const api_request& http) {
  return json_response(answer, http.pretty);
}

result<m::Propose> intention_write_by_id::parse(api_request& http) {
  auto request = write_request<message>(http);
  if (!request)
    return request;
  auto& write = *request->mutable_command()->mutable_intention();
  if (http.method != http_method::delete_) {
    if (auto read = read_intention_body(http, write); !read)
      return read.error();
  }
  if (http.method == http_method::post) {
    write.set_verb(m::IntentionWrite::CREATE);
    return request;
  }
  if (auto valid = validate_intention_id(http.path_tail()); !valid)
    return failure{errc::failed, "Intention lookup failed: " + valid.error().detail};
  write.set_verb(http.method == http_method::put ? m::IntentionWrite::UPDATE
                                                 : m::IntentionWrite::DELETE_BY_ID);
  write.set_id(std::string(http.path_tail()));
  return request;
}

api_response intention_write_by_id::render(reply& answer, const api_request& http) {
  if (!answer.error().empty() || http.method == http_method::delete_)
    return intention_write_by_name::render(answer, http);
  api_response response;
  response.content_type = json_type;
  m::json_writer(response.body, http.pretty)
      .begin_object()
      .key("ID")
      .text(answer.intention_id())
      .end_object();
  return response;
}

result<m::Propose> intention_write_by_name::parse(api_request& http) {
  auto request = write_request<message>(http);
  if (!request)
    return request;
  const auto source = required_intention_name(http, "source");
  const auto destination = required_intention_name(http, "destination");
  if (!source || !destination)
    return source ? destination.error() : source.error();
  auto& write = *request->mutable_command()->mutable_intention();
  if (http.method == http_method::delete_)
    write.set_verb(m::IntentionWrite::DELETE_EXACT);
  else if (auto read = read_intention_body(http, write); !read)
    return read.error();
  write.mutable_source()->set_name(source->service);
  write.set_destination(destination->service);
  return request;
}

api_response intention_write_by_name::render(reply& answer, const api_request& /*http*/) {
  if (!answer.error().empty())
    return render_failure(
        {errc::failed, answer.error(), messages::result_reason(answer.reason(), answer.error())});
  return json_text_response("true");
}

}  // namespace troupe::gateway
