// Gathers a report from each server of the Raft configuration. A server that does not respond in
// time is reported as unreachable.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/server_facts.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/mesh/topology/requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/version.hpp"

namespace troupe::actors {

namespace {

constexpr std::chrono::seconds server_report_timeout{2};

std::int64_t as_unix_ns(std::int64_t unix_s) {
  // Certificates may last beyond 2262, where nanoseconds end.
  constexpr auto latest_s =
      std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds::max());
  return std::chrono::nanoseconds(std::min(std::chrono::seconds(unix_s), latest_s)).count();
}

void add_own_facts(const node_context& node, m::ServerReport& report) {
  const auto& facts = *node.facts;
  const std::chrono::duration<double> interval =
      std::chrono::nanoseconds(facts.snapshot_interval_ns.load());
  report.set_state("ok");
  report.set_leader(node.leads == nullptr || node.leads->leads());
  report.set_version(std::string(m::troupe_version));
  report.set_certificate_expires(as_unix_ns(facts.certificate_expires));
  report.set_snapshot_interval_seconds(interval.count());
  report.set_last_snapshot(as_unix_ns(facts.last_snapshot));
  report.set_last_snapshot_failure(as_unix_ns(facts.last_snapshot_failure));
}

class status_flow : public std::enable_shared_from_this<status_flow> {
 public:
  status_flow(router::router_state& router, m::DatacenterStatusQuery query)
      : router_(router),
        query_(std::move(query)),
        response_(router.make_response_promise<m::DatacenterStatus>()) {}

  void start() {
    const auto& needs = router_.needs();
    const auto& node = router_.own_node();
    query_.set_of_this_server(true);
    status_.set_datacenter(node.datacenter);
    status_.set_primary_datacenter(needs.primary_datacenter.empty() ? node.datacenter
                                                                    : needs.primary_datacenter);
    status_.set_now(node.unix_now_ns());
    status_.set_mesh_enabled(needs.connect_enabled);
    router_.request(node.raft_peer, caf::infinite, as_this_node<m::RaftStatusQuery>())
        .then([flow = shared_from_this()](const m::RaftStatus& raft) { flow->on_raft(raft); },
              [flow = shared_from_this()](caf::error& why) {
                flow->response_.deliver(std::move(why));
              });
  }

 private:
  void on_raft(const m::RaftStatus& raft) {
    read_roots();
    for (const auto& server : raft.configuration().servers()) {
      auto& report = *status_.add_servers();
      report.set_id(server.id());
      report.set_node(server.node());
      report.set_address(server.address());
      report.set_voter(!server.non_voter());
      report.set_state("unreachable");
      if (server.id() == router_.own_node().id)
        add_own_facts(router_.own_node(), report);
      else
        ask_server(report, server.id() == raft.leader_id());
    }
    router_.after(server_report_timeout, [weak = weak_from_this()] {
      if (const auto flow = weak.lock(); flow && !flow->router_.has_exited())
        flow->respond();
    });
  }

  void read_roots() {
    auto query = as_this_node<m::CaRootsQuery>();
    query.mutable_options()->set_consistency(m::STALE);
    ++missing_;
    router_
        .request(caf::actor_cast<caf::actor>(router_.needs().state_reader), caf::infinite,
                 std::move(query))
        .then([flow = shared_from_this()](const m::CaRoots& roots) { flow->on_roots(roots); },
              [flow = shared_from_this()](const caf::error&) { flow->on_one(); });
  }

  void on_roots(const m::CaRoots& roots) {
    for (const auto& root : roots.roots()) {
      if (!root.active())
        continue;
      status_.set_root_expires(root.not_after());
      status_.set_signing_expires(as_unix_ns(m::certificates::signing_end_unix_s(root)));
    }
    on_one();
  }

  // `report` is in status_, which outlives the request.
  void ask_server(m::ServerReport& report, bool is_known_leader) {
    const auto& find = router_.needs().others.find;
    const auto server = find ? find(report.id()) : std::nullopt;
    if (!server)
      return;
    ++missing_;
    router_.request(caf::actor_cast<caf::actor>(*server), caf::infinite, query_)
        .then(
            [flow = shared_from_this(), &report](const m::DatacenterStatus& own) {
              if (own.servers_size() == 1)
                report.MergeFrom(own.servers(0));
              flow->on_one();
            },
            [flow = shared_from_this(), &report, is_known_leader](const caf::error& error) {
              const auto why = from_caf(error);
              if (why.code == m::errc::unknown_request || why.code == m::errc::forbidden) {
                report.set_state("unknown");
                report.set_leader(is_known_leader);
              }
              report.set_error(why.detail);
              flow->on_one();
            });
  }

  void on_one() {
    if (--missing_ == 0)
      respond();
  }

  void respond() {
    if (!std::exchange(has_responded_, true))
      response_.deliver(status_);
  }

  router::router_state& router_;
  m::DatacenterStatusQuery query_;
  caf::typed_response_promise<m::DatacenterStatus> response_;
  m::DatacenterStatus status_;
  std::size_t missing_ = 0;
  bool has_responded_ = false;
};

}  // namespace

bool rule<m::DatacenterStatusQuery>::route(m::DatacenterStatusQuery& request,
                                           router::router_state& router) {
  if (request.of_this_server()) {
    m::DatacenterStatus own;
    add_own_facts(router.own_node(), *own.add_servers());
    router.response(std::move(own));
  } else {
    std::make_shared<status_flow>(router, std::move(request))->start();
  }
  return true;
}

}  // namespace troupe::actors
