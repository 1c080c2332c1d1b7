// Intentions.
#include <array>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/rpc/consul/requests/mesh.hpp"
#include "messages/mesh/intention_commands.pb.h"
#include "messages/mesh/intention_queries.pb.h"
#include "messages/mesh/intention_rules.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors::consul {

namespace {

void decode_intentions(exchange& with, const value& list,
                       google::protobuf::RepeatedPtrField<m::Intention>& out) {
  if (list.is != value::kind::array && list.is != value::kind::nil)
    fail_closed(with, "the Consul server sent no list of intentions");
  for (const auto& fields : list.items) {
    auto& rule = *out.Add();
    decode_rules(with, fields, rule);
    rule.set_hash(fields["Hash"].bytes);
    if ((rule.source_ns() != "default" && rule.source_ns() != "*") ||
        !rule.source_sameness_group().empty())
      fail_closed(with, "an intention of the Consul servers names a namespace or sameness group");
  }
}

void match_intentions(exchange& with, const m::IntentionMatchQuery& request,
                      m::IntentionMatches& out) {
  std::vector<value> names;
  for (const auto& name : request.names())
    names.push_back(object({{"Name", name}}));
  const auto match =
      object({{"Type", request.by_source() ? "source" : "destination"}, {"Entries", array(names)}});
  const auto& lists =
      with.query("Intention.Match", object({{"Match", match}})).optional("Matches")->items;
  if (lists.size() != names.size())
    fail_closed(with, "the Consul server sent no list of intentions");
  for (const auto& list : lists)
    decode_intentions(with, list, *out.add_matches()->mutable_intentions());
}

void list_intentions(exchange& with, const m::IntentionsQuery& request, m::Intentions& out) {
  const auto found =
      request.id().empty() && request.destination().empty()
          ? with.query("Intention.List", object())
          : with.query("Intention.Get",
                       object({{"IntentionID", request.id()}, {"Exact", with.arguments()}}));
  decode_intentions(with, *found["Intentions"], *out.mutable_intentions());
}

// Consul's check needs only service:read, but knows neither peers nor default_intention_policy.
void check_intention(exchange& with, const m::IntentionCheckQuery& request,
                     m::IntentionCheck& out) {
  const auto parts = m::intentions::split_source_text(request.source());
  const auto source = parts.first;
  const auto peer = parts.second;
  if (!request.explain()) {
    const auto check = object({{"SourceName", source},
                               {"DestinationName", request.destination()},
                               {"SourceType", "consul"}});
    out.set_allowed(
        !with.read("Intention.Check", object({{"Check", check}}))["Allowed"]->is_zero());
    if (peer.empty() && request.by_default().setting() != "default_intention_policy")
      return;
  }
  m::IntentionMatchQuery match;
  match.add_names(request.destination());
  m::IntentionMatches found;
  match_intentions(with, match, found);
  if (!with.is_ok())
    return;
  auto& rules = *found.mutable_matches(0)->mutable_intentions();
  out.set_allowed(
      m::intentions::decide(rules, source, request.by_default().allowed(), peer).is_allowed);
  if (!request.explain())
    return;
  reads::keep_if(rules,
                 [&](const auto& each) { return m::intentions::applies_to(each, source, peer); });
  *out.mutable_intentions() = std::move(rules);
  *out.mutable_by_default() = request.by_default();
}

void write_intention(exchange& with, const m::IntentionWrite& command, m::CommandResult& out) {
  constexpr std::array verbs{"upsert", "delete", "create", "update", "delete"};
  const auto source = with.encode(command.source());
  const auto intention = object({{"ID", command.id()},
                                 {"DestinationName", command.destination()},
                                 {"SourceName", source["Name"]},
                                 {"SourcePeer", source["Peer"]},
                                 {"SourceType", source["Type"]},
                                 {"Action", source["Action"]},
                                 {"Permissions", source["Permissions"]},
                                 {"Description", source["Description"]},
                                 {"Meta", source["LegacyMeta"]}});
  const auto request = object({{"Op", verbs.at(command.verb())}, {"Intention", intention}});
  out.set_intention_id(with.write("Intention.Apply", request)->bytes);
  out.set_done(true);
}

}  // namespace

void add_intention_rows(request_table& table) {
  table.coded("by_source names", match_intentions);
  table.coded("id destination=DestinationName source=SourceName source_peer=SourcePeer",
              list_intentions);
  table.coded("source destination explain by_default", check_intention);
  table.coded("verb id destination source", write_intention);
}

}  // namespace troupe::actors::consul
