#include "actors/cluster/upgrade/upgrade_survey.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <caf/typed_event_based_actor.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/upgrade/upgrade_status.hpp"

namespace troupe::actors::autopilot {

namespace {

constexpr std::chrono::seconds version_report_timeout{2};

class version_survey : public std::enable_shared_from_this<version_survey> {
 public:
  explicit version_survey(actor_of<autopilot_actor>* owner)
      : owner_(owner),
        node_(owner->own_node()),
        response_(owner->make_response_promise<m::UpgradeStatus>()) {}

  caf::result<m::UpgradeStatus> start() {
    const auto survey = shared_from_this();
    owner_->request(node_.raft_peer, caf::infinite, as_this_node<m::RaftStatusQuery>())
        .then([survey](const m::RaftStatus& own) { survey->ask_servers(own); },
              [survey](caf::error& why) { survey->response_.deliver(std::move(why)); });
    return response_;
  }

 private:
  void ask_servers(const m::RaftStatus& own) {
    const auto survey = shared_from_this();
    reports_[node_.id] = own;
    for (const auto& server : own.configuration().servers()) {
      const auto peer = server.id() == node_.id ? std::nullopt : node_.find_server(server.id());
      if (!peer)
        continue;
      ++missing_;
      owner_->request(*peer, version_report_timeout, as_this_node<m::RaftStatusQuery>())
          .then(
              [survey, id = server.id()](m::RaftStatus& report) {
                survey->reports_[id] = std::move(report);
                survey->on_server_done();
              },
              [survey](const caf::error&) { survey->on_server_done(); });
    }
    on_server_done();
  }

  void on_server_done() {
    if (--missing_ > 0)
      return;
    const auto survey = shared_from_this();
    owner_->request(node_.pool, caf::infinite, as_this_node<m::MembersQuery>())
        .then([survey](const m::Members& members) { survey->respond(members); },
              [survey](caf::error& why) { survey->response_.deliver(std::move(why)); });
  }

  void respond(const m::Members& members) {
    response_.deliver(upgrade_status(reports_.at(node_.id), reports_, members));
  }

  actor_of<autopilot_actor>* owner_;
  const node_context& node_;
  caf::typed_response_promise<m::UpgradeStatus> response_;
  std::map<std::string, m::RaftStatus> reports_;
  int missing_ = 1;  // at first, this server
};

}  // namespace

caf::result<m::UpgradeStatus> survey_versions(actor_of<autopilot_actor>* owner) {
  return std::make_shared<version_survey>(owner)->start();
}

}  // namespace troupe::actors::autopilot
