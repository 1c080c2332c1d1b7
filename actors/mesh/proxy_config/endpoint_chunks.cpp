#include "actors/mesh/proxy_config/endpoint_chunks.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::actors::proxy_config {

namespace {

// One in 32, by its address, so that an insertion moves no other boundary.
bool ends_chunk(const messages::ProxyEndpoint& endpoint) {
  const std::uint64_t key =
      std::hash<std::string>()(endpoint.address()) + static_cast<std::uint32_t>(endpoint.port());
  return (key * 0x9e3779b97f4a7c15ULL) >> 59 == 0;
}

}  // namespace

void split_last_target(messages::MeshEndpoints& response) {
  auto* row = &*response.mutable_targets()->rbegin();
  std::vector<messages::ProxyEndpoint*> endpoints(static_cast<std::size_t>(row->endpoints_size()));
  row->mutable_endpoints()->ExtractSubrange(0, row->endpoints_size(), endpoints.data());
  for (auto* endpoint : endpoints) {
    row->mutable_endpoints()->AddAllocated(endpoint);
    if (endpoint != endpoints.back() && ends_chunk(*endpoint)) {
      row = response.add_targets();
      row->set_is_continuation(true);
    }
  }
}

void append_chunk(const messages::MeshTargetEndpoints& row, messages::MeshEndpoints& joined) {
  if (row.is_continuation() && !joined.targets().empty())
    joined.mutable_targets()->rbegin()->mutable_endpoints()->MergeFrom(row.endpoints());
  else
    *joined.add_targets() = row;
}

}  // namespace troupe::actors::proxy_config
