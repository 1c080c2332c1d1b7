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
  const auto list = client.expect("GET", kind.list_path);
  if (!list)
    return list.error();
  const auto wanted = messages::folded(prefix);
  texts matches;
  for (const auto& each : elements(list->body)) {
    auto id = each.is_object() ? text_at(each.as_object(), kind.id_field) : "";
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
  const auto found =
      ctx_.client.expect("GET", fmt::format("/v1/acl/{}/name/{}", kind.name, escape(name, true)));
  if (!found)
    return found.error();
  return text_at(object_of(found->body), "ID");
}

messages::result<json::object> acl_request::present(const std::string& path) const {
  const auto found = ctx_.client.expect("GET", path);
  if (!found)
    return found.error();
  auto row = object_of(found->body);
  for (const auto* kept_by_servers : {"Hash", "CreateIndex", "ModifyIndex"})
    row.erase(kept_by_servers);
  return row;
}

int acl_request::show(const std::string& body, show_row how) const {
  auto rows = elements(body);
  if (!body.starts_with('['))
    rows.emplace_back(object_of(body));
  std::string out;
  std::string warnings;
  for (const auto& each : rows) {
    if (!each.is_object())
      continue;
    out += (out.empty() ? "" : "\n") + how(each.as_object());
    if (with_meta)
      out += show_acl_meta(each.as_object());
    warnings += show_rule_warnings(each.as_object());
  }
  ctx_.out(format == "json" ? body + "\n" : out);
  if (!warnings.empty())
    ctx_.err(warnings);
  return 0;
}

}  // namespace troupe::gateway::cli
