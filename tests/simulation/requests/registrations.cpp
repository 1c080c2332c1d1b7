#include "tests/simulation/requests/registrations.hpp"

#include <fmt/core.h>

#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"

namespace troupe::simulation {

using namespace std::chrono_literals;

registrations::registrations(universe& world, cluster& agents, std::string token)
    : world_(world), agents_(agents), token_(std::move(token)) {
  for (host at = 0; at < nodes_.size(); ++at)
    keep_changing(at);
}

registrations::node& registrations::node_at(host at) {
  if (auto& running = agents_[at]; nodes_[at].run != &running) {
    nodes_[at] = {&running};
    running.start_registry(token_);
  }
  return nodes_[at];
}

void registrations::keep_changing(host at) {
  world_.after(between(world_.random(), 0s, 4s), [this, at] {
    if (is_ending_)
      return;
    if (!agents_[at].running.is_dead())
      change(at);
    keep_changing(at);
  });
}

void registrations::change(host at) {
  auto& expected = node_at(at);
  const auto name = fmt::format("service-{}", below(world_.random(), 3));
  if (!expected.changing.insert(name).second)
    return;
  const auto then_expect = [&expected, name](std::optional<int> port) {
    return [&expected, name, port](bool is_accepted) {
      expected.changing.erase(name);
      if (is_accepted && port)
        expected.registered[name] = *port;
      else if (is_accepted)
        expected.registered.erase(name);
    };
  };
  if (expected.registered.contains(name) && chance(world_.random(), 0.5)) {
    world_.trace(fmt::format("deregister {} at {}", name, name_of(at)));
    messages::DeregisterService removal;
    removal.mutable_context()->set_token(token_);
    removal.set_service_id(name);
    return agents_[at].change_registry(std::move(removal), then_expect(std::nullopt));
  }
  world_.trace(fmt::format("register {} at {}", name, name_of(at)));
  messages::RegisterService request;
  request.mutable_context()->set_token(token_);
  request.mutable_service()->set_name(name);
  request.mutable_service()->set_port(++changes_);
  agents_[at].change_registry(std::move(request), then_expect(changes_));
}

std::optional<registrations::ports_by_service> registrations::in_catalog(host at) {
  auto query = actors::as_this_node<messages::NodeServicesQuery>();
  query.set_node(name_of(at));
  std::optional<messages::result<messages::NodeServices>> found;
  agents_[0].request(0, std::move(query), [&found](auto outcome) { found = std::move(outcome); });
  for (const auto end = world_.now() + 30s; !found && world_.step(end);) {
  }
  if (!found)
    world_.fail("a catalog read got no response");
  if (!*found)
    return std::nullopt;
  ports_by_service ports;
  for (const auto& service : (*found)->services())
    ports[service.id()] = service.port();
  return ports;
}

void registrations::finish() {
  is_ending_ = true;
  const auto deadline = world_.now() + 2 * recovery_time;
  for (host at = 0; at < nodes_.size(); ++at) {
    while (in_catalog(at) != node_at(at).registered || !node_at(at).changing.empty()) {
      if (world_.now() > deadline)
        world_.fail("anti-entropy: the catalog differs from the registry of " + name_of(at));
      for (const auto end = world_.now() + 200ms; world_.step(end);) {
      }
    }
  }
}

}  // namespace troupe::simulation
