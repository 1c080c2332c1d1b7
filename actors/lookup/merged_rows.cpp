#include "actors/lookup/merged_rows.hpp"

#include <map>
#include <set>

#include "messages/catalog/owned_tags.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::lookup {

namespace {

template <class Response>
const Response& rows_in(const source& one) {
  return one.shows_rows ? static_cast<const Response&>(*one.last.rows)
                        : Response::default_instance();
}

// A transaction can store a node without its datacenter.
template <class Row>
void name_origin(const source& from, Row& row) {
  if (m::peer_of_source(from.name).empty())
    row.set_datacenter(from.name);
}

void name_origin(const source& from, m::CheckServiceNode& row) {
  name_origin(from, *row.mutable_node());
}

constexpr const char* last_known_meta = "troupe-last-known";

void mark_last_known(const source& /*from*/, m::ServiceNode& row) {
  (*row.mutable_node_meta())[last_known_meta] = "true";
}

// Consul's clients read no header, but they compute health from the checks.
void mark_last_known(const source& from, m::CheckServiceNode& row) {
  (*row.mutable_node()->mutable_meta())[last_known_meta] = "true";
  auto& check = *row.add_checks();
  check.set_node(row.node().node());
  check.set_check_id("_last_known");
  check.set_name("Last Known State");
  check.set_status("warning");
  check.set_output(from.name +
                   " is unreachable, so this instance's health and tags may be outdated");
}

const m::NodeService& tagged_service(const m::CheckServiceNode& row) {
  return row.service();
}

m::NodeService tagged_service(const m::ServiceNode& row) {
  m::NodeService service;
  *service.mutable_tags() = row.service_tags();
  *service.mutable_meta() = row.service_meta();
  return service;
}

using tag_list = google::protobuf::RepeatedPtrField<std::string>;

bool owns_any(const m::NodeService& service, const tag_list& tags) {
  const auto owned = m::owned_tags(service);
  return std::ranges::any_of(
      tags, [&](const auto& tag) { return std::ranges::count(owned, m::folded(tag)) > 0; });
}

// Current rows come first.
template <class Response, class Rows>
void merge_rows(const std::vector<source>& sources, const Rows& (Response::*rows)() const,
                const tag_list& selected, Rows& all) {
  for (const auto& each : sources) {
    if (each.is_marked)
      continue;
    for (const auto& row : (rows_in<Response>(each).*rows)())
      name_origin(each, *all.Add() = row);
  }
  const bool has_current = !all.empty();
  for (const auto& each : sources) {
    if (!each.is_marked)
      continue;
    for (const auto& row : (rows_in<Response>(each).*rows)()) {
      // A current holder of a check-owned tag, such as "primary", overrules a last known one.
      if (has_current && owns_any(tagged_service(row), selected))
        continue;
      auto& added = *all.Add() = row;
      name_origin(each, added);
      mark_last_known(each, added);
    }
  }
}

}  // namespace

void narrow(m::ServicesQuery& request, const std::string& peer) {
  request.mutable_options()->set_peer(peer);
  request.clear_as_text();
}

void narrow(m::ServiceNodesQuery& request, const std::string& peer) {
  request.mutable_selection()->set_peer(peer);
}

void narrow(m::ServiceHealthQuery& request, const std::string& peer) {
  request.mutable_selection()->set_peer(peer);
  request.clear_or_elsewhere();
  request.set_needs_service_read(request.needs_service_read() && peer.empty());
}

void narrow(m::PreparedQueryExecute& request, const std::string& peer) {
  request.mutable_definition()->mutable_service()->set_peer(peer);
}

m::Services merge(const m::ServicesQuery& /*request*/, const std::vector<source>& sources) {
  std::map<std::string, std::set<std::string>> tags;
  for (const auto& each : sources) {
    for (const auto& [name, own] : rows_in<m::Services>(each).services())
      tags[name].insert(own.tags().begin(), own.tags().end());
  }
  m::Services all;
  for (const auto& [name, joined] : tags)
    (*all.mutable_services())[name].mutable_tags()->Assign(joined.begin(), joined.end());
  return all;
}

m::ServiceNodes merge(const m::ServiceNodesQuery& request, const std::vector<source>& sources) {
  m::ServiceNodes all;
  merge_rows(sources, &m::ServiceNodes::nodes, request.selection().tags(), *all.mutable_nodes());
  return all;
}

m::ServiceHealth merge(const m::ServiceHealthQuery& request, const std::vector<source>& sources) {
  m::ServiceHealth all;
  merge_rows(sources, &m::ServiceHealth::instances, request.selection().tags(),
             *all.mutable_instances());
  return all;
}

m::PreparedQueryResult merge(const m::PreparedQueryExecute& request,
                             const std::vector<source>& sources) {
  m::PreparedQueryResult all;
  merge_rows(sources, &m::PreparedQueryResult::instances, request.definition().service().tags(),
             *all.mutable_instances());
  all.set_known(true);
  all.set_datacenter("*");
  all.set_service(request.definition().service().service());
  *all.mutable_dns() = request.definition().dns();
  if (auto& rows = *all.mutable_instances(); request.limit() > 0 && rows.size() > request.limit())
    rows.erase(rows.begin() + request.limit(), rows.end());
  return all;
}

}  // namespace troupe::actors::lookup
