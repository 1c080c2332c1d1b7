#include "gateway/xds/ads/catalog_records.hpp"

#include <algorithm>

#include "gateway/xds/resources/resource_set.hpp"
#include "messages/catalog/locality.hpp"

namespace troupe::gateway::xds {

namespace {

record_ptr record_in(const std::map<std::string, record_ptr>& records, const std::string& id) {
  const auto found = records.find(id);
  return found == records.end() ? nullptr : found->second;
}

}  // namespace

void catalog_records::subscribe(const std::string& node, const std::string& proxy_id,
                                stream_id stream) {
  const auto [at, is_new] = nodes_.try_emplace(node);
  at->second.proxy_ids[stream] = proxy_id;
  if (is_new)
    query(node, at->second, 0);
}

void catalog_records::unsubscribe(const std::string& node, stream_id stream) {
  const auto found = nodes_.find(node);
  if (found == nodes_.end())
    return;
  found->second.proxy_ids.erase(stream);
  if (!found->second.proxy_ids.empty())
    return;
  if (found->second.ticket != 0)
    cancelled_.push_back(found->second.ticket);
  nodes_.erase(found);
}

bool catalog_records::knows(const std::string& node) const {
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second.is_known;
}

record_ptr catalog_records::find(const std::string& node, const std::string& proxy_id) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? nullptr : record_in(found->second.records, proxy_id);
}

std::vector<stream_id> catalog_records::on_response(const std::string& node, std::uint64_t ticket,
                                                    messages::NodeServices response) {
  const auto found = nodes_.find(node);
  if (found == nodes_.end() || found->second.ticket != ticket)
    return {};
  auto& entry = found->second;
  const auto before = std::exchange(entry.records, {});
  for (auto& service : *response.mutable_services()) {
    if (service.kind().empty())
      continue;
    // By content: an index may grow without a change, and go back after a restore.
    service.clear_create_index();
    service.clear_modify_index();
    if (!messages::is_located(service.locality()) && response.node().has_locality())
      *service.mutable_locality() = response.node().locality();
    auto record = record_in(before, service.id());
    if (!record || serialized(*record) != serialized(service))
      record = std::make_shared<const messages::NodeService>(std::move(service));
    entry.records[record->id()] = record;
  }
  entry.is_known = true;
  entry.seen = actors::position_of(response.meta());
  query(node, entry, std::max<std::uint64_t>(response.meta().index(), 1));
  std::vector<stream_id> affected;
  for (const auto& [stream, proxy_id] : entry.proxy_ids) {
    if (record_in(before, proxy_id) != record_in(entry.records, proxy_id))
      affected.push_back(stream);
  }
  return affected;
}

void catalog_records::on_failure(const std::string& node, std::uint64_t ticket) {
  if (const auto found = nodes_.find(node); found != nodes_.end() && found->second.ticket == ticket)
    found->second.ticket = 0;
}

void catalog_records::retry_failed() {
  for (auto& [node, entry] : nodes_) {
    if (entry.ticket == 0)
      query(node, entry, 0);
  }
}

// As this node: the stream's token is checked against the record, and needs no node:read.
void catalog_records::query(const std::string& node, watched_node& entry, std::uint64_t min_index) {
  entry.ticket = ++last_ticket_;
  auto& added = queries_.emplace_back();
  added.set_node(node);
  added.mutable_context()->set_this_node(true);
  added.mutable_context()->set_ticket(entry.ticket);
  actors::set_position(*added.mutable_context()->mutable_seen(), entry.seen);
  added.mutable_options()->set_consistency(messages::STALE);
  added.mutable_options()->set_merge_central_config(true);
  added.mutable_options()->set_min_index(min_index);
}

}  // namespace troupe::gateway::xds
