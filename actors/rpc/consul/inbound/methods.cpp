#include "actors/rpc/consul/inbound/methods.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include "actors/acl/consul_policies.hpp"
#include "actors/rpc/consul/inbound/agent_csr.hpp"
#include "actors/rpc/request_type.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/command.pb.h"
#include "messages/config_entry/gateway_services.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/gossip/event_names.hpp"
#include "messages/gossip/gossip.pb.h"
#include "messages/kv/kv.pb.h"
#include "messages/msgpack/fill_row.hpp"
#include "messages/prepared_query/query.pb.h"
#include "messages/proposal.pb.h"
#include "messages/session/session.pb.h"
#include "messages/text/utf8.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::actors::consul {

namespace {

using translation = m::result<translated_call>;
using served_method = std::function<translation(const value& arguments)>;

// Consul ignores the fields that it does not know.
value whole(const Message& from, const std::string& name = {}) {
  const auto keep = [](const FieldDescriptor&) { return extra_field::keep; };
  auto made = name.empty() ? consul_requests().encode(from, keep)
                           : consul_requests().encode(
                                 from, *from.GetDescriptor()->FindFieldByName(name), keep);
  m::ensure(made.has_value());
  return *std::move(made);
}

// `results` as in a request_table's row. Empty: the response has the struct's own names.
result_encoder members(std::string_view results) {
  return [results](const Message& response) -> m::result<value> {
    auto made = results.empty() ? whole(response) : object();
    for (const auto& [field, name] : parse_field_names(*response.GetDescriptor(), results)) {
      made.keys.push_back(name);
      // Consul tells "not found" by a nil list.
      auto member = whole(response, field->name());
      made.items.push_back(field->is_repeated() && member.items.empty() ? value()
                                                                        : std::move(member));
    }
    return made;
  };
}

template <class Response>
result_encoder typed(m::result<value> (*encode)(const Response&)) {
  return
      [encode](const Message& response) { return encode(static_cast<const Response&>(response)); };
}

translation request_named(std::string_view type, const value& fields, result_encoder encode) {
  std::unique_ptr<Message> request(find_request_type(type)->is.request->New());
  const auto filled = fill_row(fields, *request, {.skips_empty_structs = true});
  if (!filled)
    return filled.error();
  if (filled->is_enterprise)
    return m::failure{m::errc::bad_request, "namespaces and partitions are not supported"};
  return translated_call{std::move(request), std::move(encode)};
}

// The reverse of request_table::query().
served_method plain(std::string_view type, std::string_view fields, result_encoder encode) {
  return [type, encode = std::move(encode),
          names = parse_field_names(*find_request_type(type)->is.request->GetDescriptor(), fields)](
             const value& arguments) {
    auto renamed = object();
    for (const auto& [field, name] : names)
      set(renamed, field->name(), arguments[name]);
    return request_named(type, renamed, encode);
  };
}

// `result` names the field of CommandResult that Consul returns, if any.
translation proposal(std::string_view kind, value payload, std::string result) {
  return request_named("Propose", object({{"command", object({{kind, std::move(payload)}})}}),
                       [result = std::move(result)](const Message& response) -> m::result<value> {
                         const auto& outcome = static_cast<const m::CommandResult&>(response);
                         if (!outcome.error().empty())
                           return m::failure{m::errc::failed, outcome.error()};
                         if (result == "txn")
                           return members("results=Results errors=Errors")(outcome.txn());
                         return result.empty() ? object() : whole(outcome, result);
                       });
}

m::failure invalid_operation(const value& name) {
  return {m::errc::bad_request, "Invalid operation " + m::go_quote(name.bytes)};
}

// Consul's clients act on texts such as "Permission denied", so this has none of them.
m::failure unserved(std::string_view method) {
  const auto starts_with_any = [method](std::initializer_list<std::string_view> prefixes) {
    return std::ranges::any_of(prefixes, [method](auto each) { return method.starts_with(each); });
  };
  std::string advice = "send the request to a troupe agent of that datacenter";
  if (starts_with_any({"AutoConfig."}))
    advice = "use auto_encrypt or certificate files in place of auto_config";
  if (starts_with_any({"ConfigEntry.Resolve", "ConnectCA.Sign", "DiscoveryChain.",
                       "Intention.Match", "Internal.IntentionUpstreams"}))
    advice = "sidecars and gateways need a troupe agent";
  return {m::errc::unknown_request, "troupe's servers do not serve this " + m::go_quote(method) +
                                        " request to Consul's agents: " + advice};
}

// -- keys and sessions --------------------------------------------------------------------

translation serve_key_write(const value& arguments) {
  const auto* verb = std::ranges::find(kv_verbs, arguments["Op"].bytes);
  if (verb == kv_verbs.end())
    return invalid_operation(arguments["Op"]);
  auto made = proposal("kv", object({{"entry", arguments["DirEnt"]}}), "done");
  if (!made)
    return made;
  auto& write = *static_cast<m::Propose&>(*made->request).mutable_command()->mutable_kv();
  write.set_verb(static_cast<m::KvWrite::Verb>(verb - kv_verbs.begin()));
  return made;
}

translation serve_session_write(const value& arguments) {
  auto session = arguments["Session"];
  const auto id = session.take("ID");
  if (arguments["Op"].bytes == "create")
    return proposal("session_create", object({{"session", session}}), "session_id");
  if (arguments["Op"].bytes == "destroy")
    return proposal("session_destroy", object({{"id", id}}), "session_id");
  return invalid_operation(arguments["Op"]);
}

translation serve_transaction(const value& arguments, bool writes) {
  auto operations = arguments["Ops"];
  for (auto& operation : operations.items) {
    if (!operation["Session"].is_zero() || !operation["Intention"].is_zero())
      return m::failure{m::errc::bad_request, "unsupported operation in a transaction"};
    if (auto entry = operation["KV"]["DirEnt"]; entry.is == value::kind::map) {
      set(entry, "Verb", operation["KV"]["Verb"]);
      set(entry, "Index", entry["ModifyIndex"]);
      set(operation, "KV", std::move(entry));
    }
  }
  auto fields = object({{"ops", std::move(operations)}});
  if (writes)
    return proposal("txn", std::move(fields), "txn");
  return request_named("TxnRead", fields, typed(+[](const m::TxnReadReply& response) {
                         return members("results=Results errors=Errors")(response.outcome());
                       }));
}

// -- the catalog --------------------------------------------------------------------------

template <class Request>
translation serve_instances(const value& arguments, std::string_view results) {
  auto tags = arguments["ServiceTag"].is_zero() ? arguments["ServiceTags"]
                                                : array(std::array{arguments["ServiceTag"].bytes});
  const auto selection =
      object({{"service", arguments["ServiceName"]},
              {"at_address", arguments["ServiceAddress"]},
              {"tags", arguments["TagFilter"].is_zero() ? value() : std::move(tags)}});
  auto made = request_named(Request::descriptor()->name(), object({{"selection", selection}}),
                            members(results));
  for (const auto& [name, by] : {std::pair("Ingress", m::ServiceSelection::INGRESS),
                                 {"Connect", m::ServiceSelection::CONNECT}}) {
    if (made && !arguments[name].is_zero())
      static_cast<Request&>(*made->request).mutable_selection()->set_by(by);
  }
  return made;
}

m::result<value> encode_service_tags(const m::Services& response) {
  auto services = whole(response, "services");
  for (auto& each : services.items)
    each = array(each.items.empty() ? each.items : each.items.front().items);
  return object({{"Services", std::move(services)}});
}

template <bool IsList>
m::result<value> encode_node_services(const m::NodeServices& response) {
  if (!response.has_node())
    return object();
  auto services = whole(response, "services");
  if constexpr (!IsList) {
    services.is = value::kind::map;
    for (const auto& each : response.services())
      services.keys.push_back(each.id());
  }
  return object({{"NodeServices",
                  object({{"Node", whole(response.node())}, {"Services", std::move(services)}})}});
}

translation serve_service_dump(const value& arguments) {
  if (arguments["UseServiceKind"].is_zero())
    return request_named("AllHealthQuery", object(), members("instances=Nodes"));
  if (arguments["ServiceKind"].bytes != "mesh-gateway")
    return invalid_operation(arguments["ServiceKind"]);
  return request_named("MeshGatewaysQuery", object(), members("instances=Nodes"));
}

translation serve_coordinate(const value& arguments) {
  return request_named("UpdateCoordinate", object({{"entry", arguments}}), members({}));
}

// -- prepared queries -----------------------------------------------------------------------

m::failure query_not_found() {
  return {m::errc::not_found, "Query not found"};
}

m::result<value> encode_query_result(const m::PreparedQueryResult& response) {
  if (!response.refused().empty())
    return m::failure{m::errc::failed, response.refused()};
  if (!response.known())
    return query_not_found();
  return members(
      "service=Service instances=Nodes dns=DNS datacenter=Datacenter failovers=Failovers "
      "peer=PeerName")(response);
}

m::result<value> encode_one_query(const m::PreparedQueries& response) {
  return response.queries().empty() ? query_not_found() : members("queries=Queries")(response);
}

translation serve_query_execution(const value& arguments) {
  const auto& agent = arguments["Agent"];
  const bool is_agent_here = agent["Datacenter"].bytes == arguments["Datacenter"].bytes;
  return request_named("PreparedQueryExecute",
                       object({{"id_or_name", arguments["QueryIDOrName"]},
                               {"limit", arguments["Limit"]},
                               {"connect", arguments["Connect"]},
                               {"source_address", arguments["Source"]["Ip"]},
                               {"agent_node", is_agent_here ? agent["Node"] : value()}}),
                       typed(encode_query_result));
}

translation serve_query_write(const value& arguments) {
  const auto& operation = arguments["Op"].bytes;
  const auto& query = arguments["Query"];
  if (operation == "delete")
    return proposal("query_delete", object({{"id", query["ID"]}}), "query_id");
  if (operation != "update" && (operation != "create" || !query["ID"].is_zero()))
    return invalid_operation(arguments["Op"]);
  return proposal("query_set", object({{"query", query}, {"create", operation == "create"}}),
                  "query_id");
}

// -- tokens ---------------------------------------------------------------------------------

using rights_encoder =
    std::function<m::result<value>(const m::AclRights& rights, const m::AclPolicy& merged)>;

// The query by which troupe's clients resolve a token, so that both decide alike.
translation resolve_rights(const value& arguments, rights_encoder encode) {
  return request_named("AclRightsQuery", object(),
                       [encode = std::move(encode), datacenter = arguments["Datacenter"].bytes](
                           const Message& response) -> m::result<value> {
                         const auto& rights = static_cast<const m::AclRights&>(response);
                         if (!rights.settings().enabled())
                           return m::failure{m::errc::unauthorized, "ACL support disabled"};
                         if (!rights.known())
                           return m::failure{m::errc::forbidden, "ACL not found"};
                         return encode(rights, tokens::merged_policy(rights, datacenter));
                       });
}

// After this error a client drops the token from its cache, reads it again, and retries. It would
// cache an empty result for good.
m::failure outdated_token() {
  return {m::errc::forbidden, "Permission denied: the token's policies have changed"};
}

m::result<value> encode_own_token(const m::AclTokens& response) {
  return response.tokens().empty() ? object() : object({{"Token", whole(response.tokens(0))}});
}

// A client resolves tokens with stale reads. Any other is for /v1/acl/token/self.
translation serve_token_read(const value& arguments) {
  const auto& secret = arguments["TokenID"].bytes;
  if (arguments["TokenIDType"].bytes != "secret" || secret != arguments["Token"].bytes)
    return unserved("ACL.TokenRead");
  if (arguments["AllowStale"].is_zero())
    return request_named("AclTokenGet", object(), typed(encode_own_token));
  return resolve_rights(arguments, [secret](const auto& rights, const auto& merged) {
    m::AclTokens found;
    auto& token = *found.add_tokens();
    token.set_accessor_id(rights.accessor_id());
    token.set_secret_id(secret);
    token.set_expiration_time(rights.expiration_time());
    token.add_policies()->set_id(merged.id());
    token.mutable_policies(0)->set_name(merged.name());
    return encode_own_token(found);
  });
}

translation serve_policy_resolution(const value& arguments) {
  return resolve_rights(
      arguments, [ids = arguments["PolicyIDs"].items](const auto&, const auto& merged) {
        if (ids.size() != 1 || ids.front().bytes != merged.id())
          return m::result<value>(outdated_token());
        return m::result<value>(object({{"Policies", array(std::array{whole(merged)})}}));
      });
}

translation serve_login(const value& arguments) {
  return plain("AclLogin", "auth_method=AuthMethod bearer_token=BearerToken meta=Meta",
               typed(+[](const m::AclLoggedIn& response) -> m::result<value> {
                 return whole(response.token());
               }))(arguments["Auth"]);
}

m::result<value> encode_logout(const m::CommandResult& outcome) {
  if (outcome.acl().missing())
    return m::failure{m::errc::forbidden, "ACL not found"};
  if (!outcome.error().empty())
    return m::failure{m::errc::forbidden, outcome.error()};
  return value(literal(true));
}

translation serve_logout(const value& arguments) {
  auto propose = std::make_unique<m::Propose>();
  propose->mutable_command()->mutable_acl()->set_logout(arguments["Token"].bytes);
  return translated_call{std::move(propose), typed(encode_logout)};
}

// -- auto_encrypt ---------------------------------------------------------------------------

value encode_certificate(const m::Enrolled& issued, const std::string& node,
                         const tls_trust& trust) {
  // A client takes a renewed certificate only if its index is higher.
  const auto index = std::max(issued.meta().index(), trust.applied_index);
  return object({{"CertPEM", issued.certificate()},
                 {"Agent", node},
                 {"ValidAfter", go_time_bytes(issued.valid_after())},
                 {"ValidBefore", go_time_bytes(issued.valid_before())},
                 {"CreateIndex", index},
                 {"ModifyIndex", index}});
}

// A client renews with ConnectCA.Sign, by which it also requests the certificates of services.
translation serve_signing(const std::string& method, const value& arguments,
                          const trust_source& source) {
  auto request = read_agent_csr(arguments["CSR"].bytes, arguments["Datacenter"].bytes);
  if (!request)
    return request.error();
  if (request->node().empty())
    return unserved(method);
  const auto encode = [is_first = method == auto_encrypt_method, node = request->node(),
                       source](const Message& response) -> m::result<value> {
    const auto trust = source();
    auto issued = encode_certificate(static_cast<const m::Enrolled&>(response), node, trust);
    if (!is_first)
      return issued;
    auto roots = whole(trust.roots);
    set(roots, "Index", trust.roots.meta().index());
    return object({{"IssuedCert", std::move(issued)},
                   {"ConnectCARoots", std::move(roots)},
                   {"ManualCARoots", array(trust.manual_roots)},
                   {"VerifyServerHostname", trust.verifies_server_hostname}});
  };
  return translated_call{std::make_unique<m::EnrollRequest>(*std::move(request)), encode};
}

// -- gossip and Raft ------------------------------------------------------------------------

translation serve_keyring(const value& arguments) {
  const auto* operation = std::ranges::find(keyring_operations, arguments["Operation"].bytes);
  if (operation == keyring_operations.end())
    return invalid_operation(arguments["Operation"]);
  auto made =
      plain("OperateKeyrings",
            "key=Key relay_factor=RelayFactor local_only=LocalOnly by_another_datacenter=Forwarded",
            members("pools=Responses"))(arguments);
  if (made)
    static_cast<m::OperateKeyrings&>(*made->request)
        .set_operation(
            static_cast<m::KeyringRequest::Operation>(operation - keyring_operations.begin()));
  return made;
}

translation serve_event(const value& arguments) {
  return request_named(
      "FireUserEvent",
      object({{"name", std::string(m::event_pool_prefix) + arguments["Name"].bytes},
              {"payload", arguments["Payload"]}}),
      members({}));
}

m::result<value> encode_peers(const m::RaftStatus& response) {
  std::vector<std::string> addresses;
  for (const auto& server : response.configuration().servers())
    addresses.push_back(server.address());
  return array(addresses);
}

// For a result that is not a struct.
result_encoder only_field(std::string name) {
  return [name = std::move(name)](const Message& response) { return whole(response, name); };
}

using method_table = std::map<std::string_view, served_method>;

// The method, its request, and the names of its arguments and results.
constexpr std::array<std::string_view, 4> plain_methods[] = {
    {"KVS.Get", "KvGet", "key=Key", "entries=Entries"},
    {"KVS.List", "KvList", "prefix=Key", "entries=Entries"},
    {"KVS.ListKeys", "KvKeys", "prefix=Prefix separator=Seperator", "keys=Keys"},
    {"Session.Get", "SessionInfo", "id=SessionID", "sessions=Sessions"},
    {"Session.Renew", "SessionRenew", "id=SessionID", "sessions=Sessions"},
    {"Session.List", "SessionList", "", "sessions=Sessions"},
    {"Session.NodeSessions", "NodeSessions", "node=Node", "sessions=Sessions"},
    {"Catalog.ListNodes", "NodesQuery", "", "nodes=Nodes"},
    {"Health.NodeChecks", "NodeChecksQuery", "node=Node", "checks=HealthChecks"},
    {"Health.ServiceChecks", "ServiceChecksQuery", "service=ServiceName", "checks=HealthChecks"},
    {"Health.ChecksInState", "ChecksInStateQuery", "state=State", "checks=HealthChecks"},
    {"Coordinate.ListNodes", "CoordinatesQuery", "", "coordinates=Coordinates"},
    {"Coordinate.Node", "NodeCoordinatesQuery", "node=Node", "coordinates=Coordinates"},
    {"Internal.NodeDump", "NodesOverviewQuery", "", "nodes=Dump"},
    {"Internal.NodeInfo", "NodesOverviewQuery", "node=Node", "nodes=Dump"},
    {"PreparedQuery.List", "PreparedQueriesQuery", "", "queries=Queries"},
    {"ACL.ReplicationStatus", "AclReplicationQuery", "", ""},
    {"ConnectCA.Roots", "CaRootsQuery", "", ""},
    {"Operator.RaftGetConfiguration", "RaftServersQuery", "stale=AllowStale", ""},
};

method_table make_served_methods() {
  method_table all{
      {"KVS.Apply", serve_key_write},
      {"Session.Apply", serve_session_write},
      {"Txn.Apply", [](const value& given) { return serve_transaction(given, true); }},
      {"Txn.Read", [](const value& given) { return serve_transaction(given, false); }},
      {"Catalog.Register", [](const value& given) { return proposal("register", given, {}); }},
      {"Catalog.Deregister", [](const value& given) { return proposal("deregister", given, {}); }},
      {"Catalog.ListServices", plain("ServicesQuery", "", typed(encode_service_tags))},
      {"Catalog.NodeServices",
       plain("NodeServicesQuery", "node=Node", typed(&encode_node_services<false>))},
      {"Catalog.NodeServiceList",
       plain("NodeServicesQuery", "node=Node", typed(&encode_node_services<true>))},
      {"Catalog.ServiceNodes",
       [](const value& given) {
         return serve_instances<m::ServiceNodesQuery>(given, "nodes=ServiceNodes");
       }},
      {"Health.ServiceNodes",
       [](const value& given) {
         return serve_instances<m::ServiceHealthQuery>(given, "instances=Nodes");
       }},
      {"Internal.ServiceDump", serve_service_dump},
      {"Catalog.ListDatacenters", plain("DatacentersQuery", "", only_field("names"))},
      {"Coordinate.ListDatacenters", plain("DatacenterMapsQuery", "", only_field("maps"))},
      {"Coordinate.Update", serve_coordinate},
      {"ACL.TokenRead", serve_token_read},
      {"ACL.PolicyResolve", serve_policy_resolution},
      // Roles come only from Consul's servers, and from denial_on_failure().
      {"ACL.RoleResolve", [](const value&) -> translation { return outdated_token(); }},
      {"ACL.Login", serve_login},
      {"ACL.Logout", serve_logout},
      {"PreparedQuery.Apply", serve_query_write},
      {"PreparedQuery.Get", plain("PreparedQueryGet", "id=QueryID", typed(encode_one_query))},
      {"PreparedQuery.Execute", serve_query_execution},
      {"PreparedQuery.ExecuteRemote",
       plain("PreparedQueryExecute", "definition=Query limit=Limit connect=Connect",
             typed(encode_query_result))},
      {"Internal.KeyringOperation", serve_keyring},
      {"Internal.EventFire", serve_event},
      {"Status.Leader", plain("RaftStatusQuery", "", only_field("leader_address"))},
      {"Status.Peers", plain("RaftStatusQuery", "", typed(encode_peers))},
  };
  for (const auto& [method, type, fields, results] : plain_methods)
    all[method] = plain(type, fields, members(results));
  return all;
}

// A forwarded keyring operation still names the caller's datacenter.
m::result<void> add_common_arguments(const value& arguments, Message& request) {
  const auto wait_ns = arguments["MaxQueryTime"].bits;
  const auto& source = arguments["Source"];
  const bool is_source_here = source["Datacenter"].bytes == arguments["Datacenter"].bytes;
  const auto options = object({{"min_index", arguments["MinQueryIndex"]},
                               {"wait_ms", (wait_ns + 999'999) / 1'000'000},
                               {"filter", arguments["Filter"]},
                               {"near", is_source_here ? source["Node"] : value()},
                               {"node_meta", arguments["NodeMetaFilters"]},
                               {"merge_central_config", arguments["MergeCentralConfig"]}});
  const bool is_forwarded = !arguments["Forwarded"].is_zero();
  const auto context = object({{"token", arguments["Token"]},
                               {"datacenter", is_forwarded ? value() : arguments["Datacenter"]}});
  if (const auto filled = fill_row(object({{"context", context}, {"options", options}}), request);
      !filled)
    return filled.error();
  if (const auto* field = request.GetDescriptor()->FindFieldByName("options")) {
    auto& read =
        static_cast<m::ReadOptions&>(*request.GetReflection()->MutableMessage(&request, field));
    if (!arguments["AllowStale"].is_zero())
      read.set_consistency(m::STALE);
    if (!arguments["RequireConsistent"].is_zero())
      read.set_consistency(m::CONSISTENT);
  }
  return {};
}

}  // namespace

translation translate_call(const std::string& method, const value& arguments,
                           const trust_source& trust) {
  static const auto methods = make_served_methods();
  const auto found = methods.find(method);
  const auto is_scoped = [&](const char* name) {
    return !arguments[name].is_zero() && arguments[name].bytes != "default";
  };
  const bool signs = method == auto_encrypt_method || method == "ConnectCA.Sign";
  if ((found == methods.end() && !signs) || !arguments["PeerName"].is_zero() ||
      is_scoped("Namespace") || is_scoped("Partition"))
    return unserved(method);
  auto made = signs ? serve_signing(method, arguments, trust) : found->second(arguments);
  if (const auto added = made ? add_common_arguments(arguments, *made->request) : made.error();
      !added)
    return added.error();
  return made;
}

std::string syncing_node(const std::string& method, const value& arguments) {
  constexpr std::uint64_t sync_staleness_ns = 2'000'000'000;
  constexpr std::size_t name_bytes_max = 256;
  if (method != "Catalog.NodeServiceList" ||
      arguments["MaxStaleDuration"].bits != sync_staleness_ns)
    return {};
  const auto& node = arguments["Node"].bytes;
  return node.size() <= name_bytes_max && m::is_utf8(node) ? node : "";
}

std::optional<call_result> denial_on_failure(const std::string& method, const value& arguments,
                                             std::uint64_t unique) {
  if (method == "ACL.PolicyResolve" || method == "ACL.RoleResolve")
    return outdated_token();
  const auto& secret = arguments["TokenID"].bytes;
  if (method != "ACL.TokenRead" || arguments["AllowStale"].is_zero() ||
      arguments["TokenIDType"].bytes != "secret" || secret != arguments["Token"].bytes)
    return std::nullopt;
  // A token with only a role, which never resolves. It is a new one each time, since the client
  // would also cache a role as empty if that call were lost.
  const auto role = object({{"ID", "unresolved-" + std::to_string(unique)}});
  return to_bytes(
      object({{"Token", object({{"SecretID", secret}, {"Roles", array(std::array{role})}})}}));
}

call_result encode_result(const result_encoder& encode, const Message& response) {
  auto body = encode(response);
  if (!body)
    return body.error();
  const auto* field = response.GetDescriptor()->FindFieldByName("meta");
  if (field != nullptr && body->is == value::kind::map) {
    const auto& meta =
        static_cast<const m::QueryMeta&>(response.GetReflection()->GetMessage(response, field));
    set(*body, "Index", meta.index());
    set(*body, "KnownLeader", meta.known_leader());
    set(*body, "LastContact", meta.last_contact_ms() * 1'000'000);
    set(*body, "ResultsFilteredByACLs", meta.filtered());
  }
  return to_bytes(*body);
}

}  // namespace troupe::actors::consul
