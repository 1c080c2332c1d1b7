#include "gateway/http/config_entry/config_entry.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <string_view>

#include "messages/command.pb.h"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_filter.hpp"
#include "messages/config_entry/entry_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/fill.hpp"
#include "messages/hcl/hcl.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

constexpr meta_style entry_style{.effective_consistency = false};

struct entry_path {
  std::string_view kind;
  std::string_view name;
};
entry_path path_of(const api_request& http) {
  const auto tail = http.path_tail();
  const auto slash = std::min(tail.find('/'), tail.size());
  return {tail.substr(0, slash), tail.substr(std::min(slash + 1, tail.size()))};
}

// Of ?cas=; 0 is meant as it stands. No index is as large as what does not fit.
template <class Command>
result<void> take_cas(const api_request& http, Command& command) {
  if (!http.has("cas"))
    return {};
  const auto index = parse_uint(http.value("cas"));
  if (!index)
    return index.error();
  constexpr std::uint64_t largest = std::numeric_limits<std::int64_t>::max();
  command.set_cas(static_cast<std::int64_t>(std::min(*index, largest)));
  return {};
}

result<m::ConfigEntriesQuery> query_of(const api_request& http) {
  auto query = read_query<m::ConfigEntriesQuery>(http);
  if (!query)
    return query;
  const auto [kind, name] = path_of(http);
  if (!kind.empty() && !m::config_entries::is_kind(kind))
    return failure{errc::failed, "invalid config entry kind: " + std::string(kind)};
  if (const auto filter = m::config_entries::entry_filter::compile(kind, query->options().filter());
      !filter)
    return filter.error();
  query->set_kind(std::string(kind));
  query->set_name(std::string(name));
  query->set_from_primary(http.has("primary"));
  return query;
}

}  // namespace

bool names_one_entry(const api_request& http) {
  return !path_of(http).name.empty();
}

result<m::Propose> config_entry_set::parse(api_request& http) {
  auto request = write_request<m::Propose>(http);
  if (!request)
    return request;
  auto entry = m::config_entries::read_json(http.body);
  if (!entry && entry.error().code == errc::bad_request)
    return failure{errc::bad_request, "Request decoding failed: " + entry.error().detail};
  if (!entry)
    return entry.error();
  auto& set = *request->mutable_command()->mutable_config_entry_set();
  *set.mutable_entry() = *std::move(entry);
  if (const auto taken = take_cas(http, set); !taken)
    return taken.error();
  return request;
}

api_response config_entry_set::render(m::CommandResult& answer, const api_request&) {
  if (!answer.error().empty())
    return render_failure({errc::failed, answer.error()});
  return json_text_response(answer.done() ? "true" : "false");
}

result<m::Propose> config_entry_delete::parse(api_request& http) {
  auto request = write_request<m::Propose>(http);
  if (!request)
    return request;
  const auto [kind, name] = path_of(http);
  if (kind.empty() || name.empty())
    return failure{errc::not_found, "Must provide both a kind and name to delete"};
  if (!m::config_entries::is_kind(kind))
    return failure{errc::bad_request, "invalid config entry kind: " + std::string(kind)};
  auto& command = *request->mutable_command()->mutable_config_entry_delete();
  command.set_kind(std::string(kind));
  command.set_name(std::string(name));
  if (const auto taken = take_cas(http, command); !taken)
    return taken.error();
  return request;
}

api_response config_entry_delete::render(m::CommandResult& answer, const api_request& http) {
  if (!answer.error().empty())
    return render_failure({errc::failed, answer.error()});
  if (!http.has("cas"))
    return json_text_response("{}");
  return json_text_response(answer.done() ? "true" : "false");
}

result<m::ConfigEntriesQuery> config_entry_read::parse(api_request& http) {
  return query_of(http);
}

api_response config_entry_read::render(m::ConfigEntries& answer, const api_request& http) {
  const auto [kind, name] = path_of(http);
  auto response = text_response(
      404, "Config entry not found for " + m::go_quote(kind) + " / " + m::go_quote(name));
  if (!answer.entries().empty())
    m::config_entries::with_definition(answer.entries(0), [&](const auto& definition) {
      response = json_response(definition, http.pretty);
    });
  add_query_meta(response, answer.meta(), entry_style);
  return response;
}

result<m::ConfigEntriesQuery> config_entry_list::parse(api_request& http) {
  return query_of(http);
}

api_response config_entry_list::render(m::ConfigEntries& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_array();
  for (const auto& entry : std::as_const(answer).entries())
    m::config_entries::with_definition(entry,
                                       [&](const auto& definition) { out.message(definition); });
  out.end_array();
  add_query_meta(response, answer.meta(), entry_style);
  return response;
}

api_response exported_services::render(m::ResolvedExports& answer, const api_request& http) {
  return list_response(answer.meta(), answer.services(), http, entry_style);
}

result<m::DiscoveryChainQuery> discovery_chain::parse(api_request& http) {
  auto query = read_query<m::DiscoveryChainQuery>(http, &m::DiscoveryChainQuery::mutable_service,
                                                  "Missing chain name");
  if (!query)
    return query;
  const auto& own = query->context().datacenter();
  const auto from = http.value("compile-dc");
  query->set_datacenter(std::string(!from.empty() ? from : own.empty() ? http.datacenter : own));
  if (http.method != http_method::post)
    return query;
  auto& overrides = *query->mutable_overrides();
  const auto wrong = [](const std::string& why) {
    return failure{errc::bad_request, "Request decoding failed: " + why};
  };
  if (http.body.empty())
    return wrong("EOF");
  const auto body = m::hcl::parse_json(http.body);
  if (!body)
    return wrong(body.error().detail);
  if (auto read = m::hcl::fill_weakly(*body, overrides, m::hcl::unknown_keys::ignored); !read)
    return wrong(read.error().detail);
  const auto& mode = overrides.override_mesh_gateway().mode();
  if (!mode.empty() && mode != "none" && mode != "local" && mode != "remote")
    return failure{errc::bad_request, "Invalid OverrideMeshGateway.Mode parameter"};
  return query;
}

api_response discovery_chain::render(m::DiscoveryChains& answer, const api_request& http) {
  if (!answer.refused().empty())
    return render_failure({errc::failed, answer.refused()});
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("Chain").message(answer.chain()).end_object();
  add_query_meta(response, answer.meta());
  return response;
}

}  // namespace troupe::gateway
