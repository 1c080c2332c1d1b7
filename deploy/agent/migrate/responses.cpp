#include "deploy/agent/migrate/responses.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/text/hex.hpp"
#include "storage/lmdb/key.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;
namespace json = boost::json;
using messages::errc;
using messages::failure;
using messages::result;

constexpr std::string_view all_keys = "/v1/kv/";

// Null: the datacenter has no such thing, as with ACLs or the mesh turned off.
result<json::value> read_route(const cli::api_client& client, const std::string& path) {
  cli::api_client::parameters query;
  if (path == all_keys)
    query.emplace_back("recurse", "");
  const auto response = client.request("GET", path, query);
  if (!response)
    return response.error();
  const auto status = response->status;
  const bool is_optional = path.starts_with("/v1/config/") || path == "/v1/connect/ca/roots" ||
                           path == "/v1/connect/intentions";
  if (status == 404 || status == 401 || (is_optional && (status == 400 || status == 500)))
    return json::value();
  if (status != 200 || response->is_filtered)
    return failure{errc::failed, fmt::format("GET {}: {}", path,
                                             status == 200 ? "ACLs hide results from the token"
                                                           : response->body)};
  auto body = cli::parse_json(response->body);
  if (!body || path != all_keys || !body->is_array())
    return body;
  for (auto& each : body->get_array()) {
    if (auto* entry = each.if_object()) {
      const auto digest = storage::sha256(cli::text_at(*entry, "Value"));
      (*entry)["Value"] = messages::to_hex(std::string(digest.begin(), digest.end()));
    }
  }
  return body;
}

class response_reader {
 public:
  explicit response_reader(const cli::api_client& client) : client_(client.quiet()) {}

  result<json::object> run() {
    read("/v1/catalog/nodes");
    read("/v1/operator/autopilot/configuration");
    read_mesh_and_services();
    for (const auto* kind : {"tokens", "roles", "binding-rules"})
      read(fmt::format("/v1/acl/{}", kind));
    for (const auto& id : names_in(read("/v1/acl/policies"), "ID"))
      read("/v1/acl/policy/" + id);
    for (const auto& name : names_in(read("/v1/acl/auth-methods"), "Name"))
      read("/v1/acl/auth-method/" + name);
    read("/v1/query");
    // Last, because they change most often.
    read("/v1/session/list");
    read(std::string(all_keys));
    return failure_ ? result<json::object>(*failure_) : std::move(all_);
  }

 private:
  const json::value& read(const std::string& path) {
    auto body = failure_ ? json::value() : read_route(client_, path);
    if (!body)
      failure_ = body.error();
    return all_[path] = body ? *std::move(body) : json::value();
  }

  static std::vector<std::string> names_in(const json::value& list, const char* member) {
    std::vector<std::string> names;
    for (const auto& each : cli::objects_in({{"List", list}}, "List"))
      names.push_back(cli::escape(cli::text_at(each, member), false));
    return names;
  }

  void read_mesh_and_services() {
    const bool has_mesh = read("/v1/connect/ca/roots").is_object();
    std::set<std::string> services;
    for (const auto listed = read("/v1/catalog/services");
         const auto& each : listed.is_object() ? listed.get_object() : json::object())
      services.insert(cli::escape(each.key(), false));
    services.erase("consul");  // the servers register themselves anew
    read("/v1/connect/intentions");
    for (const auto& kind : messages::config_entries::stored_kinds()) {
      const auto names = names_in(read(fmt::format("/v1/config/{}", kind.name)), "Name");
      if (kind.name != "ingress-gateway" && kind.name != "terminating-gateway")
        continue;
      for (const auto& name : names)
        read("/v1/catalog/gateway-services/" + name);
    }
    for (const auto& name : services) {
      read("/v1/health/service/" + name);
      if (!has_mesh)
        continue;
      for (const auto* view : {"health/connect", "health/ingress", "discovery-chain"})
        read(fmt::format("/v1/{}/{}", view, name));
    }
  }

  cli::api_client client_;
  json::object all_;
  std::optional<failure> failure_;
};

// What tells an item from the others of its list. Empty: only its position does.
std::string identity_in_list(const json::value& item) {
  const auto* fields = item.if_object();
  if (fields == nullptr)
    return {};
  const auto text = [&](const char* name) { return cli::text_at(*fields, name); };
  const auto inner = [&](const char* part, const char* name) {
    return cli::text_at(cli::object_at(*fields, part), name);
  };
  if (fields->contains("Gateway"))
    return inner("Service", "Name") + ":" + cli::number_at(*fields, "Port");
  if (!inner("Service", "ID").empty())
    return inner("Node", "Node") + "/" + inner("Service", "ID");
  if (fields->contains("SourceName"))
    return text("SourcePeer") + text("SourceName") + " => " + text("DestinationName");
  if (fields->contains("TaggedAddresses"))
    return text("Node");
  for (const auto* name : {"Key", "AccessorID", "CheckID", "ID"}) {
    if (!text(name).empty())
      return text(name);
  }
  return fields->contains("Kind") || fields->contains("Type") ? text("Name") : "";
}

std::map<std::string, const json::value*> items_of(const json::value& list) {
  std::map<std::string, const json::value*> items;
  static const json::array none;
  for (const auto& each : list.is_array() ? list.get_array() : none) {
    const auto identity = identity_in_list(each);
    if (identity.empty() || !items.emplace(identity, &each).second)
      items.emplace(fmt::format("{}#{}", identity, items.size()), &each);
  }
  return items;
}

// Versions differ in which empty members they leave out.
bool is_blank(const json::value& value) {
  if (const auto* fields = value.if_object())
    return std::ranges::all_of(*fields, [](const auto& each) { return is_blank(each.value()); });
  return value.is_null() || value == "" || value == false || value == 0 || value == "0s" ||
         (value.is_array() && value.get_array().empty());
}

// The path of the first member that differs, without any value. Unset: none does.
std::optional<std::string> find_difference(const json::value& consul, const json::value& troupe) {
  static const json::value absent;
  if (consul.is_object() && (troupe.is_object() || troupe.is_null())) {
    const auto member = [&](std::string_view name) -> const json::value& {
      const auto* found = troupe.is_object() ? troupe.get_object().if_contains(name) : nullptr;
      return found != nullptr ? *found : absent;
    };
    if (const auto* index = consul.get_object().if_contains("ModifyIndex");
        index != nullptr && !troupe.is_null() && *index != member("ModifyIndex"))
      return std::nullopt;
    for (const auto& [name, value] : consul.get_object()) {
      if (name == "Hash" || name == "Datacenter")  // a restore may rename it
        continue;
      if (const auto inner = find_difference(value, member(name)))
        return fmt::format(".{}{}", std::string_view(name), *inner);
    }
    return std::nullopt;
  }
  if (consul.is_array() && troupe.is_array()) {
    const auto ours = items_of(troupe);
    for (const auto& [identity, item] : items_of(consul)) {
      const auto found = ours.find(identity);
      if (auto inner = find_difference(*item, found == ours.end() ? absent : *found->second))
        return inner;
    }
    return std::nullopt;
  }
  return consul == troupe || (is_blank(consul) && is_blank(troupe))
             ? std::nullopt
             : std::optional<std::string>("");
}

// These may rightly end or be replaced, which compare() tells from a loss.
bool is_left_to_records(const json::value& item) {
  const auto* fields = item.if_object();
  return fields != nullptr &&
         (fields->contains("ExpirationTime") || fields->contains("TemplatedPolicies") ||
          cli::text_at(*fields, "ID").starts_with("00000000-0000-0000-0000-"));
}

// Only what the programs share, and what no agent changes by starting.
json::value comparable_part(const std::string& path, json::value body) {
  auto* fields = body.if_object();
  if (fields != nullptr && path == "/v1/connect/ca/roots")
    return json::object{{"ActiveRootID", (*fields)["ActiveRootID"]},
                        {"TrustDomain", (*fields)["TrustDomain"]}};
  if (fields == nullptr || path != "/v1/catalog/services")
    return body;
  json::array names;
  for (const auto& each : *fields)
    names.push_back(json::object{{"ID", each.key()}});
  return names;
}

class response_comparison {
 public:
  response_comparison(bool is_consul_before, std::uint64_t listed_max)
      : is_consul_before_(is_consul_before), listed_max_(listed_max) {}

  void add(const std::string& path, const json::value& before, const json::value& after) {
    if (!before.is_array())
      return add_item(path, before, after.is_null() ? nullptr : &after);
    const auto now = items_of(after);
    // The ID of a session or a query grants access to it.
    const auto shown = path == "/v1/session/list" || path == "/v1/query" ? 8 : std::string::npos;
    for (const auto& [identity, item] : items_of(before)) {
      const auto found = now.find(identity);
      add_item(path + " " + identity.substr(0, shown), *item,
               found == now.end() ? nullptr : found->second);
    }
  }

  kind_comparison found;

 private:
  void add_item(const std::string& name, const json::value& before, const json::value* after) {
    if (is_left_to_records(before))
      return;
    std::optional<std::string> member;
    if (after != nullptr)
      member =
          is_consul_before_ ? find_difference(before, *after) : find_difference(*after, before);
    const std::string change = after == nullptr ? "missing" : (member ? "changed" : "same");
    if (++found.counts[change] <= listed_max_ && change != "same")
      found.listed.push_back({name, change, member && !member->empty() ? member->substr(1) : ""});
  }

  bool is_consul_before_;
  std::uint64_t listed_max_;
};

}  // namespace

result<json::object> read_responses(const cli::api_client& client) {
  return response_reader(client).run();
}

result<kind_comparison> compare_responses(const response_sides& sides, std::uint64_t listed_max) {
  response_comparison all(sides.is_consul_before, listed_max);
  const auto client = sides.after.quiet();
  const auto acls = client.request("GET", "/v1/acl/policies");
  const bool lacks_acls = acls && acls->status == 401;  // as a drill does
  for (const auto& each : sides.before) {
    if (is_blank(each.value()) && !each.value().is_object())
      continue;
    const std::string path(each.key());
    if (sides.is_renamed && path.starts_with("/v1/discovery-chain/"))  // its IDs have the name
      continue;
    if (lacks_acls && path.starts_with("/v1/acl/")) {
      if (++all.found.counts["expected"] <= listed_max)
        all.found.listed.push_back({path, "expected", "ACLs are off"});
      continue;
    }
    auto after = read_route(client, path);
    if (!after)
      return after.error();
    all.add(path, comparable_part(path, each.value()), comparable_part(path, *std::move(after)));
  }
  return std::move(all.found);
}

}  // namespace troupe::agent::migrate
