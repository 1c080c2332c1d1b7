#include "actors/problems/list_request.hpp"

#include <memory>
#include <optional>

#include <caf/typed_response_promise.hpp>

#include "actors/problems/list_actor.hpp"
#include "actors/problems/problem_list.hpp"
#include "actors/rpc/knowledge.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/cluster/raft.pb.h"
#include "messages/failure_text.hpp"

namespace troupe::actors::problems {

namespace {

// These keep tokens from being resolved, so everybody gets them, without the names of nodes.
std::optional<m::Problem> public_cause(const m::Problem& hidden) {
  const bool is_behind = hidden.kind() == "state_behind" && hidden.subject() == "restart";
  if (hidden.kind() != "cluster_refused" && hidden.kind() != "incomplete_logs" && !is_behind)
    return std::nullopt;
  auto shown = make_problem({.kind = hidden.kind(),
                             .severity = is_behind ? warning : critical,
                             .title = hidden.title(),
                             .remedy = hidden.remedy()});
  shown.set_since(hidden.since());
  if (hidden.kind() == "incomplete_logs")
    shown.set_next_step(
        "Stop all servers, and run `troupe data-dir recover -force` on the one that this agent's "
        "log names under incomplete_logs. See recovery.md#quorum-loss.");
  return shown;
}

class list_request : public std::enable_shared_from_this<list_request> {
 public:
  list_request(actor_of<problem_monitor_actor>& self, const monitor_settings& settings,
               m::ProblemsQuery query, own_view own)
      : self_(self),
        node_(self.own_node()),
        settings_(settings),
        query_(std::move(query)),
        own_(std::move(own)),
        response_(self.make_response_promise<m::ProblemList>()) {}

  caf::result<m::ProblemList> start() {
    const auto& asked = query_.context().datacenter();
    fetch(asked.empty() || wants_all() ? node_.datacenter : asked);
    return response_;
  }

 private:
  bool wants_all() const { return query_.context().datacenter() == "*"; }

  void fetch(const std::string& datacenter) {
    auto query = query_;
    query.mutable_context()->set_datacenter(datacenter);
    ++missing_;
    ask<m::ProblemList>(self_, caf::actor_cast<caf::actor>(node_.router), std::move(query),
                        [request = shared_from_this(), datacenter](const auto& found) {
                          if (!found && datacenter == request->node_.datacenter &&
                              found.error().reason == m::error_reason::servers_not_upgraded)
                            request->probe_servers(found.error());
                          else
                            request->on_result(datacenter, found);
                        });
  }

  // The link refuses without a round trip, so that says nothing about the servers or the token.
  void probe_servers(const m::failure& refusal) {
    ask<m::RaftStatus>(self_, caf::actor_cast<caf::actor>(node_.router), m::RaftStatusQuery{},
                       [this, alive = shared_from_this(), refusal](const auto& raft) {
                         lacks_leader_ = raft && raft->leader_address().empty();
                         if (raft && node_.access && !node_.access->find(query_.context()))
                           return resolve_caller(refusal);
                         on_result(node_.datacenter, raft ? refusal : raft.error());
                       });
  }

  void resolve_caller(const m::failure& refusal) {
    m::AclRightsQuery query;
    query.mutable_context()->set_token(query_.context().token());
    query.mutable_options()->set_consistency(lacks_leader_ ? m::STALE : m::LEADER);
    ask<m::AclRights>(self_, caf::actor_cast<caf::actor>(node_.router), std::move(query),
                      [this, alive = shared_from_this(), refusal](const auto& rights) {
                        if (!rights)
                          return on_result(node_.datacenter, rights.error());
                        if (!rights->known() && rights->bootstrapped())
                          return on_result(node_.datacenter, unknown_token(true));
                        caller_ = caller_with(*rights, node_.access->default_allow());
                        on_result(node_.datacenter, refusal);
                      });
  }

  void on_result(const std::string& datacenter, const m::result<m::ProblemList>& found) {
    const bool is_first = list_.sources().empty();
    if (!found && is_first && found.error().code == m::errc::forbidden &&
        is_conclusive(found.error())) {
      response_.deliver(to_caf(found.error()));
      return;
    }
    merge_list(found ? *found : without_servers(datacenter, found.error()), list_);
    if (found && datacenter == node_.datacenter)
      add_unreported();
    if (found && is_first && wants_all()) {
      for (const auto& other : found->datacenters()) {
        if (other != datacenter)
          fetch(other);
      }
    }
    if (--missing_ == 0)
      response_.deliver(std::move(list_));
  }

  may_read caller_access() const {
    if (caller_)
      return read_access_of(caller_);
    const auto who =
        node_.access ? node_.access->find(query_.context()) : m::result<caller_ptr>(nullptr);
    return who ? read_access_of(*who) : may_read([](auto, auto) { return false; });
  }

  // The leader may not have this agent's report, or there may be no leader.
  void add_unreported() {
    const auto may = caller_access();
    const auto is_listed = [this](const std::string& id) {
      return std::ranges::count(list_.problems(), id, &m::Problem::id) > 0;
    };
    problem_set found;
    for (const auto& each : own_.problems) {
      // Only the servers know every cause.
      if (is_listed(each.id()) || std::ranges::any_of(each.caused_by(), is_listed) ||
          (own_.is_reported && !each.caused_by().empty()))
        continue;
      if (is_visible(each, may))
        found.push_back(each);
      else if (list_.status() == "ok")
        found.push_back(hidden_problems());
    }
    if (own_.is_reported && list_.omitted() > 0)
      return;
    if (found.empty() || list_.sources().empty())
      return;
    auto own = make_list(root_causes(std::move(found)), list_.sources(0));
    own.clear_sources();
    merge_list(own, list_);
  }

  std::string_view remedy_for(const m::failure& why) const {
    if (!own_.knows_live_server)
      return "join";
    return why.reason == m::error_reason::certificate_unverified ||
                   why.reason == m::error_reason::handshake_failed
               ? "tls"
               : "";
  }

  m::ProblemList without_servers(const std::string& datacenter, const m::failure& why) const {
    m::ProblemSource source;
    source.set_datacenter(datacenter);
    source.set_checked_at(node_.unix_now_ns());
    const bool is_unsupported = why.reason == m::error_reason::servers_not_upgraded;
    const auto reason = why.code == m::errc::unknown_request && !is_unsupported
                            ? "Its servers predate 0.12.0"
                            : m::text_of(why);
    if (datacenter != node_.datacenter) {
      auto notice = unchecked("datacenter " + datacenter, reason);
      if (why.code == m::errc::no_path)
        notice.set_next_step("Compare its name with `troupe catalog datacenters`.");
      else if (why.code == m::errc::forbidden && is_conclusive(why))
        notice.set_next_step("Use a global token: a local one is valid in one datacenter.");
      return make_list({std::move(notice)}, source);
    }

    const auto may = caller_access();
    if (may(resource::node, node_.name))
      source.set_node(node_.name);
    problem_set found;
    for (const auto& each : own_.problems) {
      if (is_visible(each, may))
        found.push_back(each);
      else if (auto cause = public_cause(each))
        found.push_back(*std::move(cause));
      else if (is_unsupported)
        found.push_back(hidden_problems());
    }
    found.push_back(unchecked(wants_all() ? "any datacenter" : "datacenter " + datacenter, reason));
    if (is_unsupported) {
      found.back().set_impact(
          "Failing health checks, and problems of the servers and of other agents, are not listed");
      found.back().set_next_step(
          "Keep your monitoring of these until the servers run troupe. See migration.md.");
    }
    const bool has_responded =
        is_conclusive(why) || why.code == m::errc::forbidden || why.code == m::errc::overloaded;
    if (node_.leads != nullptr && !node_.leads->leader_known())
      found.push_back(no_leader(node_, settings_));
    else if (lacks_leader_)
      found.push_back(make_problem({.kind = "no_leader",
                                    .severity = critical,
                                    .title = "This agent's server sees no leader in " + datacenter,
                                    .remedy = "consul_quorum"}));
    else if (node_.leads == nullptr && !has_responded)
      found.push_back(
          make_problem({.kind = "servers_unreachable",
                        .severity = critical,
                        .title = "This agent reaches no working server of " + datacenter,
                        .remedy = remedy_for(why)}));
    if (own_.is_in_grace && found.back().severity() == critical)
      found.back().set_severity(std::string(warning));
    found.back().set_since(own_.cut_off_since.count());
    return make_list(root_causes(std::move(found)), source);
  }

  actor_of<problem_monitor_actor>& self_;
  const node_context& node_;
  const monitor_settings& settings_;
  m::ProblemsQuery query_;
  own_view own_;
  caf::typed_response_promise<m::ProblemList> response_;
  m::ProblemList list_;
  int missing_ = 0;
  // From probe_servers().
  bool lacks_leader_ = false;
  caller_ptr caller_;
};

}  // namespace

caf::result<m::ProblemList> fetch_list(actor_of<problem_monitor_actor>& self,
                                       const monitor_settings& settings, m::ProblemsQuery query,
                                       own_view own) {
  return std::make_shared<list_request>(self, settings, std::move(query), std::move(own))->start();
}

}  // namespace troupe::actors::problems
