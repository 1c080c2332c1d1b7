// Whose an address is: a node's, or else that of services. The catalog tells which nodes have it,
// then which services, then their instances. A server of 0.9.1 has no index by address and names
// all services: they are asked a few at a time, up to the first that has it.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/catalog/requests.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"
#include "gateway/dns/findings.hpp"
#include "gateway/dns/names.hpp"

namespace troupe::gateway::dns {

// Self: the actor that asks. It outlives the search, for its continuations end with it.
template <class Self>
class pointer_search : public std::enable_shared_from_this<pointer_search<Self>> {
 public:
  // The meta has only the servers' greatest lag.
  using done = std::function<void(messages::result<findings>, const messages::QueryMeta&)>;

  // `like`: who asks, of where, and how new an answer must be.
  pointer_search(Self& self, actors::router_actor router, messages::NodesQuery like,
                 const named_address& address)
      : self_(self), router_(std::move(router)), like_(std::move(like)), address_(address) {}

  // `tell` is called once, unless the actor ends before.
  void run(done tell) {
    tell_ = std::move(tell);
    ask<messages::NodesQuery, messages::Nodes>(
        make<messages::NodesQuery>("Address"),
        [](pointer_search& it, const messages::Nodes& rows) { it.on_nodes(rows); });
  }

 private:
  static constexpr std::size_t asked_at_once = 16;

  template <class Query>
  Query make_like() const {
    Query query;
    *query.mutable_context() = like_.context();
    *query.mutable_options() = like_.options();
    if constexpr (requires { query.selection(); })
      query.mutable_selection()->set_at_address(address_text(address_));
    else
      query.set_at_address(address_text(address_));
    return query;
  }

  // IPv6 addresses have several spellings: rows with these are compared here.
  template <class Query>
  Query make(const std::string& field) const {
    auto query = make_like<Query>();
    if (address_.length == 4)
      query.mutable_options()->set_filter(field + " == \"" + address_text(address_) + "\"");
    return query;
  }

  template <class Query, class Reply, class Take>
  void ask(Query query, Take take) {
    self_.request(router_, caf::infinite, std::move(query))
        .then(
            [it = this->shared_from_this(), take](const Reply& rows) {
              it->meta_.set_last_contact_ms(
                  std::max(it->meta_.last_contact_ms(), rows.meta().last_contact_ms()));
              if (!actors::completes(actors::fault_area::dns, "a reverse lookup",
                                     [&] { take(*it, rows); }))
                it->end(actors::internal_error());
            },
            [it = this->shared_from_this()](const caf::error& why) {
              it->end(actors::from_caf(why));
            });
  }

  bool is_at(const std::string& address) const { return parse_address(address) == address_; }

  void on_nodes(const messages::Nodes& rows) {
    findings found;
    for (const auto& node : rows.nodes()) {
      if (!is_at(node.address()))
        continue;
      if (auto name = pointer_to(node); !name.empty())
        found.pointers.push_back(std::move(name));
    }
    if (!found.pointers.empty())
      return end(std::move(found));
    ask<messages::ServicesQuery, messages::Services>(
        make_like<messages::ServicesQuery>(),
        [](pointer_search& it, const messages::Services& names) { it.on_services(names); });
  }

  void on_services(const messages::Services& rows) {
    for (const auto& [name, tags] : rows.services())
      services_.push_back(name);
    for (std::size_t i = 0; i < asked_at_once; ++i)
      ask_next();
    end_if_nothing_is_left();
  }

  void ask_next() {
    if (next_ >= services_.size())
      return;
    auto query = make<messages::ServiceNodesQuery>("ServiceAddress");
    query.mutable_selection()->set_service(services_[next_++]);
    ++under_way_;
    ask<messages::ServiceNodesQuery, messages::ServiceNodes>(
        std::move(query),
        [](pointer_search& it, const messages::ServiceNodes& rows) { it.on_instances(rows); });
  }

  void on_instances(const messages::ServiceNodes& rows) {
    --under_way_;
    for (const auto& row : rows.nodes()) {
      if (!is_at(row.service_address()))
        continue;
      findings found;
      found.pointers.push_back(pointer_to_service(row.service_name(), row.datacenter()));
      if (!found.pointers.front().empty())
        return end(std::move(found));
    }
    if (tell_)
      ask_next();
    end_if_nothing_is_left();
  }

  void end_if_nothing_is_left() {
    if (under_way_ == 0)
      end(findings{});
  }

  void end(messages::result<findings> outcome) {
    if (auto tell = std::exchange(tell_, nullptr))
      tell(std::move(outcome), meta_);
  }

  Self& self_;
  actors::router_actor router_;
  messages::NodesQuery like_;
  named_address address_;
  done tell_;
  messages::QueryMeta meta_;
  std::vector<std::string> services_;
  std::size_t next_ = 0;
  std::size_t under_way_ = 0;
};

}  // namespace troupe::gateway::dns
