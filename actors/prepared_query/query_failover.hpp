// A prepared query on its way: its own datacenter answers it, or else the first of the datacenters
// and peers that it names for that case. Lives on its router's io_thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/typed_response_promise.hpp>

#include "actors/prepared_query/requests.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/rpc/router/failover_order.hpp"
#include "actors/runtime/errors.hpp"

namespace troupe::actors::router {

// `known`: the other datacenters, nearest first. A target with both fields means its peer.
inline std::vector<m::QueryFailoverTarget> failover_targets(const m::QueryFailover& wanted,
                                                            std::vector<std::string> known) {
  std::vector<m::QueryFailoverTarget> targets;
  if (wanted.targets().empty()) {
    for (const auto& datacenter : failover_order(wanted, known))
      targets.emplace_back().set_datacenter(datacenter);
  }
  for (const auto& target : wanted.targets()) {
    if (!target.peer().empty() || std::erase(known, target.datacenter()) > 0)
      targets.push_back(target);
  }
  return targets;
}

template <class Router>
class query_failover : public std::enable_shared_from_this<query_failover<Router>> {
 public:
  using promise = caf::typed_response_promise<m::PreparedQueryResult>;

  // The router outlives it: `keep`.
  query_failover(Router& router, caf::strong_actor_ptr keep, std::string datacenter,
                 m::PreparedQueryExecute request, promise answer)
      : router_(router),
        keep_(std::move(keep)),
        datacenter_(std::move(datacenter)),
        request_(std::move(request)),
        promise_(std::move(answer)) {}

  // `datacenters`: this one, then the nearest first; unset: there are no others.
  void ask_here(const state_reader_actor& reader,
                std::function<std::vector<std::string>()> datacenters) {
    router_.request(reader, caf::infinite, request_)
        .then([self = this->shared_from_this(), datacenters = std::move(datacenters)](
                  m::PreparedQueryResult& answer) { self->on_own_answer(answer, datacenters); },
              [self = this->shared_from_this()](const caf::error& why) {
                self->promise_.deliver(why);
              });
  }

 private:
  void on_own_answer(m::PreparedQueryResult& answer,
                     const std::function<std::vector<std::string>()>& datacenters) {
    if (!answer.definition().service().datacenters().empty())
      return ask_all(*answer.mutable_definition());
    answer_.Swap(&answer);
    if (answer_.peer().empty())
      answer_.set_datacenter(datacenter_);
    // Whoever was asked by another datacenter leaves the choice to that.
    if (answer_.has_definition() && !request_.has_definition()) {
      auto known = datacenters ? datacenters() : std::vector{datacenter_};
      has_failed_ = names_unknown_datacenter(answer_.definition().service().failover(), known);
      std::erase(known, datacenter_);
      left_ = failover_targets(answer_.definition().service().failover(), std::move(known));
      request_.mutable_definition()->Swap(answer_.mutable_definition());
    }
    answer_.clear_definition();
    ask_next();
  }

  void ask_all(m::PreparedQuery& definition) {
    request_.mutable_options()->mutable_lookup()->mutable_sources()->Swap(
        definition.mutable_service()->mutable_datacenters());
    request_.mutable_options()->clear_min_index();
    request_.mutable_definition()->Swap(&definition);
    request_.clear_datacenters();
    router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, request_)
        .then([self = this->shared_from_this()](
                  m::PreparedQueryResult& all) { self->promise_.deliver(std::move(all)); },
              [self = this->shared_from_this()](const caf::error& why) {
                self->promise_.deliver(why);
              });
  }

  void ask_next() {
    if (next_ >= left_.size()) {
      answer_.mutable_meta()->set_failover_failed(has_failed_ && answer_.instances().empty());
      promise_.deliver(std::move(answer_));
      return;
    }
    const auto& target = left_[next_++];
    request_.mutable_definition()->mutable_service()->set_peer(target.peer());
    request_.mutable_context()->set_datacenter(target.peer().empty() ? target.datacenter()
                                                                     : datacenter_);
    router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, request_)
        .then(
            [self = this->shared_from_this()](m::PreparedQueryResult& answer) {
              self->has_failed_ |= answer.meta().peer_synced_until() != 0;
              self->answer_.Swap(&answer);
              self->answer_.set_failovers(static_cast<std::int32_t>(self->next_));
              if (!self->answer_.instances().empty())
                self->left_.clear();
              self->ask_next();
            },
            // One that cannot be reached is passed over.
            [self = this->shared_from_this()](const caf::error& why) {
              self->has_failed_ |= from_caf(why).code != m::errc::forbidden;
              self->answer_.set_failovers(static_cast<std::int32_t>(self->next_));
              self->ask_next();
            });
  }

  Router& router_;
  caf::strong_actor_ptr keep_;
  std::string datacenter_;  // this one
  m::PreparedQueryExecute request_;
  promise promise_;
  m::PreparedQueryResult answer_;  // the latest
  std::vector<m::QueryFailoverTarget> left_;
  std::size_t next_ = 0;
  bool has_failed_ = false;  // a target may have instances that the caller could see
};

}  // namespace troupe::actors::router
