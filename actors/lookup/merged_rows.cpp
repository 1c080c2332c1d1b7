#include "actors/lookup/merged_rows.hpp"

#include <map>
#include <set>

namespace troupe::actors::lookup {

namespace {

template <class Response>
const Response& rows_in(const source& one) {
  return one.last.rows ? static_cast<const Response&>(*one.last.rows)
                       : Response::default_instance();
}

// A transaction can store a node without its datacenter.
template <class Row>
void name_origin(const source& from, Row& row) {
  if (m::peer_of_source(from.name).empty())
    row.set_datacenter(from.name);
}

template <class Response>
Response merge_instances(const std::vector<source>& sources) {
  Response all;
  for (const auto& each : sources) {
    for (const auto& row : rows_in<Response>(each).instances())
      name_origin(each, *(*all.add_instances() = row).mutable_node());
  }
  return all;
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

m::ServiceNodes merge(const m::ServiceNodesQuery& /*request*/, const std::vector<source>& sources) {
  m::ServiceNodes all;
  for (const auto& each : sources) {
    for (const auto& row : rows_in<m::ServiceNodes>(each).nodes())
      name_origin(each, *all.add_nodes() = row);
  }
  return all;
}

m::ServiceHealth merge(const m::ServiceHealthQuery& /*request*/,
                       const std::vector<source>& sources) {
  return merge_instances<m::ServiceHealth>(sources);
}

m::PreparedQueryResult merge(const m::PreparedQueryExecute& request,
                             const std::vector<source>& sources) {
  auto all = merge_instances<m::PreparedQueryResult>(sources);
  all.set_known(true);
  all.set_datacenter("*");
  all.set_service(request.definition().service().service());
  *all.mutable_dns() = request.definition().dns();
  if (auto& rows = *all.mutable_instances(); request.limit() > 0 && rows.size() > request.limit())
    rows.erase(rows.begin() + request.limit(), rows.end());
  return all;
}

}  // namespace troupe::actors::lookup
