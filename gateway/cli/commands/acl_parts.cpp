#include "gateway/cli/commands/acl_parts.hpp"

#include <utility>

#include "messages/acl/built_in.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

std::string built_in_id(const acl_kind& kind, const std::string& name) {
  namespace acl = messages::acl;
  if (&kind == &token_kind && name == "anonymous")
    return std::string(acl::anonymous_accessor);
  if (&kind != &policy_kind)
    return {};
  for (const auto& policy : {acl::management_policy(), acl::reading_policy()}) {
    if (policy.name() == name)
      return policy.id();
  }
  return {};
}

messages::result<std::string> id_with_prefix(const api_client& client, const acl_kind& kind,
                                             const std::string& prefix) {
  const auto list = client.expect<object_list>("GET", kind.list_path);
  if (!list)
    return list.error();
  const auto wanted = messages::folded(prefix);
  texts matches;
  for (const auto& each : list->value) {
    auto id = text_at(each, kind.id_field);
    if (messages::folded(id).starts_with(wanted))
      matches.push_back(std::move(id));
  }
  if (matches.empty())
    return messages::failure{messages::errc::not_found,
                             fmt::format("no {} ID starts with \"{}\"", kind.name, prefix)};
  if (matches.size() > 1)
    return messages::failure{messages::errc::bad_request,
                             fmt::format("\"{}\" is not unique: {} {} IDs start with it", prefix,
                                         matches.size(), kind.name)};
  return matches.front();
}

}  // namespace

std::optional<int> acl_request::parse() {
  if (const auto done = ctx_.parse())
    return done;
  if (format != "pretty" && format != "json")
    return ctx_.fail(fmt::format("Unknown format \"{}\": use pretty or json", format));
  return std::nullopt;
}

messages::result<std::string> acl_request::id_of(const acl_kind& kind, const std::string& id,
                                                 const std::string& name) const {
  if (id.size() == messages::uuid_characters)
    return id;
  if (auto known = built_in_id(kind, id); !known.empty())
    return known;
  if (!id.empty())
    return id_with_prefix(ctx_.client, kind, id);
  if (name.empty())
    return messages::failure{messages::errc::bad_request,
                             fmt::format("the {} ID is empty", kind.name)};
  const auto found = ctx_.client.expect<json_object>(
      "GET", fmt::format("/v1/acl/{}/name/{}", kind.name, escape(name, true)));
  if (!found)
    return found.error();
  return text_at(found->value, "ID");
}

messages::result<json::object> acl_request::present(const std::string& path) const {
  const auto found = ctx_.client.expect<json_object>("GET", path);
  if (!found)
    return found.error();
  auto row = found->value;
  for (const auto* kept_by_servers : {"Hash", "CreateIndex", "ModifyIndex"})
    row.erase(kept_by_servers);
  return row;
}

int acl_request::show(const typed_response<json::value>& response, show_row how) const {
  object_list rows;
  if (response.value.is_object())
    rows.push_back(response.value.get_object());
  else if (const auto decoded = decode_body(response.value, rows); !decoded)
    return failed_request(ctx_, "Error reading the response", decoded.error());
  std::string out;
  std::string warnings;
  for (auto& each : rows) {
    if (!with_meta)
      each.erase("CreateIndex");
    out += how(each);
    warnings += show_rule_warnings(each);
  }
  ctx_.out(format == "json" ? response.body + "\n" : out);
  if (!warnings.empty())
    ctx_.err(warnings);
  return 0;
}

}  // namespace troupe::gateway::cli
