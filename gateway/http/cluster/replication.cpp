#include "gateway/http/cluster/replication.hpp"

#include <charconv>
#include <cstdint>
#include <string_view>

#include "messages/cluster/cluster_id.hpp"
#include "messages/command.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

m::result<m::ReplicationStatusQuery> replication_status::parse(api_request& http) {
  auto query = read_query<m::ReplicationStatusQuery>(http);
  if (query)
    query->clear_options();  // it never blocks, and only the leader knows
  return query;
}

api_response replication_status::render(m::ReplicationStatus& answer, const api_request& http) {
  return array_response(answer.replicators(), http);
}

m::result<m::Propose> replication_accept_source::parse(api_request& http) {
  const auto datacenter = required_tail(http, "Missing source datacenter");
  if (!datacenter)
    return datacenter.error();
  const std::string_view text = http.value("cluster-id");
  constexpr int hexadecimal = 16;
  std::uint64_t id = 0;
  std::from_chars(text.data(), text.data() + text.size(), id, hexadecimal);
  if (m::cluster_id_text(id) != text)
    return m::failure{
        m::errc::bad_request,
        "?cluster-id must be the SourceClusterID that /v1/operator/replication shows"};
  auto propose = write_request<m::Propose>(http);
  if (!propose)
    return propose;
  auto& set = *propose->mutable_command()->mutable_replication_source();
  set.mutable_source()->set_datacenter(m::folded(*datacenter));
  set.mutable_source()->set_cluster_id(id);
  set.set_replace(true);
  return propose;
}

api_response replication_accept_source::render(m::CommandResult& answer,
                                               const api_request& /*http*/) {
  return answer.error().empty() ? json_text_response("true") : text_response(404, answer.error());
}

}  // namespace troupe::gateway
