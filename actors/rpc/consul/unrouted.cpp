#include "actors/rpc/consul/unrouted.hpp"

#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/consul/exchange.hpp"
#include "actors/rpc/consul/transfers.hpp"
#include "storage/consul_snapshot/verify.hpp"

namespace troupe::actors::consul {

namespace {

bool follows_consul(seen_state& seen, const std::string& datacenter) {
  return seen.with_core(datacenter, [](const auto& core) {
    return core.known().followed.cluster == consul_cluster_id;
  });
}

// The checksums of a troupe snapshot would pass, and a server that cannot apply a snapshot panics.
m::result<void> check_restorable(const std::string& path) {
  const auto facts = storage::consul::verify_any_archive(path);
  if (!facts)
    return facts.error();
  return facts->format().empty() ? m::result<void>() : unsupported("a troupe snapshot");
}

// An unknown datacenter or a denial takes precedence over a bad file. A server checks both before
// it reads the file, so it gets the request without one.
m::failure refuse_restore(const transfer_server& server, m::RestoreArchive request,
                          const m::failure& bad_file) {
  request.clear_path();
  const auto sent = restore_snapshot(server, request);
  const bool precedes =
      !sent && (sent.error().code == m::errc::no_path || sent.error().code == m::errc::forbidden);
  return precedes ? sent.error() : bad_file;
}

}  // namespace

m::result<void> check_storable(seen_state& seen, const link::link_directory& servers,
                               const std::string& datacenter, const Message& row) {
  if (!follows_consul(seen, datacenter))
    return {};
  for (const auto all = servers.all(); const auto& [id, known] : *all) {
    if (!known.server.runs_consul() || known.server.datacenter() != datacenter)
      continue;
    const auto encoded =
        consul_requests().encode(row, {}, servers_version(known.server.consul_version()));
    return encoded ? m::result<void>() : encoded.error();
  }
  return {};  // anti-entropy finds out, once a server is known
}

std::optional<m::result<void>> upload_snapshot(seen_state& seen, link::peer_link_needs link,
                                               const link::link_directory& servers,
                                               const m::RestoreArchive& request) {
  if (!follows_consul(seen, link.own.datacenter()))
    return std::nullopt;
  const auto restorable = check_restorable(request.path());
  std::optional<m::result<void>> outcome;
  for (const auto all = servers.all(); const auto& [id, known] : *all) {
    if (!known.server.runs_consul())
      continue;
    link.server = known.server;
    const transfer_server server{link.plan(), link.options.stream_to != nullptr};
    if (!restorable)
      return request.context().datacenter().empty()
                 ? restorable.error()
                 : refuse_restore(server, request, restorable.error());
    outcome = restore_snapshot(server, request);
    if (*outcome || outcome->error().code != m::errc::not_sent)
      break;
  }
  return outcome;
}

}  // namespace troupe::actors::consul
