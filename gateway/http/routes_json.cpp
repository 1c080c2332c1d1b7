#include "gateway/http/routes_json.hpp"

#include <array>
#include <utility>

#include "gateway/http/routes.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway {

namespace {

constexpr std::array section_titles{
    "KV",           "Sessions",       "Catalog",      "Health",       "Agent services",
    "Agent checks", "Agent",          "Events",       "Coordinates",  "Prepared queries",
    "ACL",          "Config entries", "Intentions",   "Service mesh", "Operator",
    "Peering",      "Internal",       "Not available"};
static_assert(section_titles.size() == static_cast<std::size_t>(section::not_available) + 1);

void write_operation(messages::json_writer& out, const operation& row) {
  const auto& about = row.about;
  out.begin_object();
  const std::pair<const char*, std::string_view> texts[] = {
      {"method", name_of(row.method)},
      {"path", row.path},
      {"pattern", row.pattern()},
      {"section", section_titles.at(static_cast<std::size_t>(row.in))},
      {"summary", about.summary},
      {"description", about.description},
      {"acl", about.acl},
      {"query", about.query},
      {"body", about.body},
      {"optional_body", about.optional_body},
      {"response", about.response},
      {"returns", about.returns},
      {"headers", about.headers}};
  for (const auto& [name, text] : texts) {
    if (!text.empty())
      out.key(name).text(text);
  }
  out.key("is_listed").boolean(about.is_listed).key("statuses").begin_object();
  for (const auto& each : about.statuses) {
    if (each.code != 0)
      out.key(std::to_string(each.code))
          .begin_array()
          .text(each.meaning)
          .text(each.type)
          .end_array();
  }
  out.end_object().end_object();
}

}  // namespace

std::string routes_as_json() {
  std::string text;
  messages::json_writer out(text, true);
  out.begin_object().key("sections").begin_array();
  for (const auto* title : section_titles)
    out.text(title);
  out.end_array().key("operations").begin_array();
  for (const auto& table : route_tables()) {
    for (const auto& each : table.operations)
      write_operation(out, each);
  }
  out.end_array().key("definitions").begin_array();
  for (const auto& table : route_tables()) {
    for (const auto& each : table.definitions)
      out.begin_array()
          .text(each.kind)
          .text(each.name)
          .text(each.value)
          .text(each.detail)
          .end_array();
  }
  out.end_array().end_object();
  return text;
}

}  // namespace troupe::gateway
