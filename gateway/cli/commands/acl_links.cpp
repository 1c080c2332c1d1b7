#include "gateway/cli/commands/acl_links.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "actors/system/text_file.hpp"
#include "messages/hcl/parse_options.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

namespace hcl = messages::hcl;

constexpr const char* repeatable_flag = " Can be repeated.";

std::string link_help(const std::string& prefix, const char* name, const std::string& plain) {
  if (prefix.empty())
    return plain;
  return fmt::format("Like -{}, but {}.", name,
                     prefix == "append-" ? "adds to the current links"
                                         : "replaces the current templated policies");
}

json::object templated_policy(const std::string& from, const std::string& name) {
  json::object policy;
  policy["TemplateName"] = from;
  if (!name.empty())
    policy["TemplateVariables"].emplace_object()["Name"] = name;
  return policy;
}

// Calls `take` for each object in a block, list or object. Returns the first part that is not an
// object or that `take` returns; null if all is valid.
template <class Take>
const hcl::value* visit_blocks(const hcl::value& from, Take take) {
  using values = std::span<const hcl::value>;
  for (const auto& each : from.is == hcl::kind::list ? values(from.items) : values(&from, 1)) {
    if (const hcl::value* invalid = each.is == hcl::kind::object ? take(each) : &each)
      return invalid;
  }
  return nullptr;
}

const hcl::value* decode_template(const hcl::member& from, std::vector<json::object>& into) {
  return visit_blocks(from.what, [&](const hcl::value& block) -> const hcl::value* {
    std::string name;
    for (const auto& [key, what] : block.members) {
      if (messages::folded(key) != "name" || what.is != hcl::kind::text || !name.empty())
        return &what;
      name = what.text;
    }
    into.push_back(templated_policy(from.name, name));
    return nullptr;
  });
}

messages::result<void> load_template_file(const std::string& path,
                                          std::vector<json::object>& into) {
  const auto refusal = [&](const std::string& cause) {
    return messages::failure{messages::errc::bad_request, path + ": " + cause};
  };
  const auto text = actors::read_text_file(path);
  if (!text)
    return text.error();
  const auto document = hcl::parse_hcl(*text, {.keep_repeats = true});
  if (!document)
    return refusal(document.error().detail);
  const auto decode_all = [&](const hcl::value& by_name) -> const hcl::value* {
    for (const auto& each : by_name.members) {
      if (const auto* invalid = decode_template(each, into))
        return invalid;
    }
    return nullptr;
  };
  const auto count_before = into.size();
  for (const auto& [key, what] : document->members) {
    const auto* invalid =
        messages::folded(key) == "templatedpolicy" ? visit_blocks(what, decode_all) : &what;
    if (invalid != nullptr)
      return refusal(
          fmt::format(R"(At {}:{}: expected TemplatedPolicy "TEMPLATE" {{ Name = "NAME" }})",
                      invalid->where.line, invalid->where.column));
  }
  if (into.size() == count_before)
    return refusal("the file has no TemplatedPolicy");
  return {};
}

// Skips a link that is already there, so that repeating a command changes nothing.
void add_link(json::object& body, const char* field, json::object link) {
  auto& slot = body[field];
  auto& list = slot.is_array() ? slot.as_array() : slot.emplace_array();
  json::value added(std::move(link));
  if (std::find(list.begin(), list.end(), added) == list.end())
    list.push_back(std::move(added));
}

// A service identity that is given again replaces the stored one, so its datacenters can shrink.
void drop_service_identities(json::object& body, const texts& given) {
  for (const auto& text : given) {
    auto kept = objects_in(body, "ServiceIdentities");
    std::erase_if(kept, [&](const json::object& each) {
      return text_at(each, "ServiceName") == text.substr(0, text.find(':'));
    });
    body["ServiceIdentities"] = json::array(kept.begin(), kept.end());
  }
}

// NAME or NAME:DC1,DC2
json::object service_identity(const std::string& text) {
  const auto colon = text.find(':');
  json::object service{{"ServiceName", text.substr(0, colon)}};
  if (colon == std::string::npos)
    return service;
  auto& datacenters = service["Datacenters"].emplace_array();
  for (auto rest = std::string_view(text).substr(colon + 1); !rest.empty();) {
    const auto end = std::min(rest.find(','), rest.size());
    datacenters.emplace_back(std::string(rest.substr(0, end)));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return service;
}

messages::result<void> add_links(json::object& body, const link_flags& given,
                                 const acl_request& request) {
  const auto add_all = [&](const char* field, const acl_kind& kind, const texts& ids,
                           const texts& names) -> messages::result<void> {
    for (const auto& each : ids) {
      const auto id = request.id_of(kind, each);
      if (!id)
        return id.error();
      add_link(body, field, {{"ID", *id}});
    }
    for (const auto& each : names)
      add_link(body, field, {{"Name", each}});
    return {};
  };
  for (const auto& each : given.services)
    add_link(body, "ServiceIdentities", service_identity(each));
  for (const auto& each : given.nodes) {
    const auto colon = each.find(':');
    add_link(body, "NodeIdentities",
             {{"NodeName", each.substr(0, colon)},
              {"Datacenter", colon == std::string::npos ? "" : each.substr(colon + 1)}});
  }
  if (auto added = add_all("Policies", policy_kind, given.policy_ids, given.policy_names); !added)
    return added;
  return add_all("Roles", role_kind, given.role_ids, given.role_names);
}

}  // namespace

void template_flags::add_flags(messages::go_flags& flags, const std::string& prefix) {
  const auto add = [&](const char* name, texts* into, const std::string& what) {
    flags.add(prefix + name, into, link_help(prefix, name, what + repeatable_flag));
  };
  add("templated-policy", &names, "Name of a templated policy to link. -var sets its variable.");
  add("templated-policy-file", &files,
      R"(HCL or JSON file with blocks such as TemplatedPolicy "builtin/service" { Name = "web" }.)");
}

messages::result<std::vector<json::object>> template_flags::load(const texts& variables) const {
  constexpr std::string_view variable = "name:";
  std::string name;
  for (const auto& each : variables) {
    if (!messages::folded(each).starts_with(variable))
      return messages::failure{messages::errc::bad_request,
                               fmt::format("invalid -var \"{}\": expected name:VALUE", each)};
    if (!name.empty() && name != each.substr(variable.size()))
      return messages::failure{
          messages::errc::bad_request,
          "-var has one value for all templated policies; for several, use -templated-policy-file"};
    name = each.substr(variable.size());
  }
  std::vector<json::object> all;
  all.reserve(names.size());
  for (const auto& each : names)
    all.push_back(templated_policy(each, name));
  for (const auto& each : files) {
    if (auto loaded = load_template_file(each, all); !loaded)
      return loaded.error();
  }
  return all;
}

void link_flags::add_flags(messages::go_flags& flags, bool with_roles, const std::string& prefix) {
  const auto add = [&](const char* name, texts* into, const std::string& what) {
    flags.add(prefix + name, into, link_help(prefix, name, what + repeatable_flag));
  };
  add("policy-id", &policy_ids, "ID or unique ID prefix of a policy to link.");
  add("policy-name", &policy_names, "Name of a policy to link.");
  add("service-identity", &services, "Service identity to link, as NAME or NAME:DC1,DC2.");
  add("node-identity", &nodes, "Node identity to link, as NAME:DATACENTER.");
  templates.add_flags(flags, prefix);
  if (!with_roles)
    return;
  add("role-id", &role_ids, "ID or unique ID prefix of a role to link.");
  add("role-name", &role_names, "Name of a role to link.");
}

bool link_flags::any() const {
  return templates.any() || !(policy_ids.empty() && policy_names.empty() && role_ids.empty() &&
                              role_names.empty() && services.empty() && nodes.empty());
}

void links_given::add_flags(messages::go_flags& flags, bool with_roles) {
  plain.add_flags(flags, with_roles, {});
  flags.add("var", &variables, "Variable for the templated policies, such as name:web.");
}

messages::result<void> links_given::apply_to(json::object& body, const acl_request& request) const {
  if (replacing.any() && appended.templates.any())
    return messages::failure{
        messages::errc::bad_request,
        "-replace-templated-policy and -append-templated-policy are mutually exclusive"};
  if (replacing.any())
    body.erase("TemplatedPolicies");
  for (const auto* given : {&plain.templates, &appended.templates, &replacing}) {
    auto loaded = given->load(variables);
    if (!loaded)
      return loaded.error();
    for (auto& each : *loaded)
      add_link(body, "TemplatedPolicies", std::move(each));
  }
  drop_service_identities(body, plain.services);
  drop_service_identities(body, appended.services);
  if (auto added = add_links(body, plain, request); !added)
    return added;
  return add_links(body, appended, request);
}

void clear_links(json::object& body) {
  for (const auto* field :
       {"Policies", "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies"})
    body.erase(field);
}

}  // namespace troupe::gateway::cli
