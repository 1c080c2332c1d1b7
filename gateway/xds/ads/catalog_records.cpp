#include "gateway/xds/ads/catalog_records.hpp"

#include "gateway/xds/resources/resource_set.hpp"
#include "messages/catalog/locality.hpp"

namespace troupe::gateway::xds {

namespace {

record_ptr record_in(const std::map<std::string, record_ptr>* records, const std::string& id) {
  return records != nullptr && records->contains(id) ? records->at(id) : nullptr;
}

}  // namespace

void catalog_records::subscribe(const std::string& node, const std::string& proxy_id,
                                stream_id stream) {
  auto* found = nodes_.find(node);
  (found != nullptr ? *found : nodes_.add(node, {})).proxy_ids[stream] = proxy_id;
}

void catalog_records::unsubscribe(const std::string& node, stream_id stream) {
  auto* found = nodes_.find(node);
  if (found == nullptr)
    return;
  found->proxy_ids.erase(stream);
  if (const auto ticket = found->proxy_ids.empty() ? nodes_.erase(node) : 0; ticket != 0)
    cancelled_.push_back(ticket);
}

bool catalog_records::knows(const std::string& node) const {
  const auto* found = nodes_.find(node);
  return found != nullptr && found->value() != nullptr;
}

record_ptr catalog_records::find(const std::string& node, const std::string& proxy_id) const {
  const auto* found = nodes_.find(node);
  return found == nullptr ? nullptr : record_in(found->value(), proxy_id);
}

std::vector<stream_id> catalog_records::on_response(const std::string& node, std::uint64_t ticket,
                                                    messages::NodeServices response) {
  std::vector<stream_id> affected;
  nodes_.finish(node, ticket, [&](watched_node& entry) {
    records current;
    for (auto& service : *response.mutable_services()) {
      if (service.kind().empty())
        continue;
      // By content: an index may grow without a change, and go back after a restore.
      service.clear_create_index();
      service.clear_modify_index();
      if (!messages::is_located(service.locality()) && response.node().has_locality())
        *service.mutable_locality() = response.node().locality();
      auto record = record_in(entry.value(), service.id());
      if (!record || serialized(*record) != serialized(service))
        record = std::make_shared<const messages::NodeService>(std::move(service));
      current[record->id()] = record;
    }
    for (const auto& [stream, proxy_id] : entry.proxy_ids) {
      if (record_in(entry.value(), proxy_id) != record_in(&current, proxy_id))
        affected.push_back(stream);
    }
    entry.on_response(actors::position_of(response.meta()), std::move(current));
  });
  return affected;
}

void catalog_records::on_failure(const std::string& node, std::uint64_t ticket,
                                 messages::failure why, time_point now) {
  nodes_.finish(node, ticket, [&](watched_node& entry) { entry.on_failure(std::move(why), now); });
}

// As this node: the stream's token is checked against the record, and needs no node:read.
std::vector<messages::NodeServicesQuery> catalog_records::take_queries(time_point now) {
  std::vector<messages::NodeServicesQuery> queries;
  nodes_.start_due(now, [&](const std::string& node, watched_node& entry) {
    auto& added = queries.emplace_back();
    added.set_node(node);
    added.mutable_context()->set_this_node(true);
    added.mutable_options()->set_consistency(messages::STALE);
    added.mutable_options()->set_merge_central_config(true);
    entry.start(added);
  });
  return queries;
}

}  // namespace troupe::gateway::xds
