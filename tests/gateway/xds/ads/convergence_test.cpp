// A model of Envoy converges to the store, whatever the order of changes, delays and reconnects.
#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <random>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "gateway/xds/ads/stream_core.hpp"

namespace troupe::gateway::xds {
namespace {

bool is_invalid(const resource_ptr& each) {
  return each->bytes.starts_with("invalid");
}

bool is_parent(resource_type type) {
  return type == resource_type::cluster || type == resource_type::listener;
}

// It drops a whole response for one invalid resource. A changed cluster warms until its endpoints
// arrive, and meanwhile no cluster request leaves.
class model_client {
 public:
  explicit model_client(protocol_variant variant) : is_delta_(variant == protocol_variant::delta) {
    names[resource_type::secret] = names[resource_type::extension] = {"0", "1", "2"};
    reconnect();
  }

  void reconnect() {
    outbox.clear();
    held_.clear();
    for (const auto type : all_resource_types) {
      auto request = request_for(type);
      request.subscribe.assign(names[type].begin(), names[type].end());
      for (const auto& [name, each] : has[type])
        request.initial_versions.emplace_back(name, each->version);
      send(std::move(request));
    }
  }

  void receive(const discovery_response& response) {
    const auto type = response.type;
    const bool rejects = std::ranges::any_of(response.resources, is_invalid);
    if (!rejects)
      apply(response);
    auto request = request_for(type);
    request.nonce = response.nonce;
    if (rejects)
      request.error = "invalid";
    send(std::move(request));
  }

  // Envoy's initial_fetch_timeout. Only a removed cluster may need it.
  void time_out_removed(const resource_store& store) {
    std::erase_if(warming,
                  [&](const auto& name) { return !store.has(resource_type::cluster, name); });
    release();
  }

  std::map<resource_type, std::map<std::string, resource_ptr>> has;
  std::map<resource_type, std::set<std::string>> names;
  std::set<std::string> warming;
  std::deque<discovery_request> outbox;

 private:
  discovery_request request_for(resource_type type) {
    discovery_request request;
    request.type = type;
    if (!is_delta_)
      request.subscribe.assign(names[type].begin(), names[type].end());
    return request;
  }

  void send(discovery_request request) {
    (request.type == resource_type::cluster ? held_ : outbox).push_back(std::move(request));
    release();
  }

  void release() {
    for (; warming.empty() && !held_.empty(); held_.pop_front())
      outbox.push_back(held_.front());
  }

  void apply(const discovery_response& response) {
    const auto type = response.type;
    const auto before = has[type];
    if (!is_delta_ && is_parent(type))
      has[type].clear();
    for (const auto& name : response.removed) {
      has[type].erase(name);
      if (type == resource_type::endpoints)
        warming.erase(name);
    }
    for (const auto& each : response.resources) {
      if (!is_parent(type) && !names[type].contains(each->name))
        continue;
      has[type][each->name] = each;
      if (type == resource_type::endpoints)
        warming.erase(each->name);
      if (type == resource_type::cluster &&
          (!before.contains(each->name) || before.at(each->name)->bytes != each->bytes))
        warming.insert(each->name);
    }
    if (is_parent(type))
      follow(type,
             type == resource_type::cluster ? resource_type::endpoints : resource_type::route);
  }

  void follow(resource_type parent, resource_type child) {
    const auto before = std::exchange(names[child], {});
    for (const auto& [name, each] : has[parent])
      names[child].insert(name);
    std::erase_if(has[child], [&](const auto& each) { return !names[child].contains(each.first); });
    std::erase_if(warming,
                  [&](const auto& name) { return !has[resource_type::cluster].contains(name); });
    auto request = request_for(child);
    if (is_delta_) {
      std::ranges::set_difference(names[child], before, std::back_inserter(request.subscribe));
      std::ranges::set_difference(before, names[child], std::back_inserter(request.unsubscribe));
    }
    if (before != names[child])
      send(std::move(request));
  }

  bool is_delta_;
  std::deque<discovery_request> held_;
};

class convergence_run {
 public:
  convergence_run(protocol_variant variant, unsigned seed)
      : core_(variant), client_(variant), random_(seed) {}

  void step() {
    const auto choice = random_() % 20;
    if (choice < 4)
      change();
    else if (choice < 10)
      deliver_request();
    else if (choice < 15)
      deliver_response();
    else if (choice < 18)
      flush();
    else if (choice == 18)
      now_ += std::chrono::seconds{3};
    else if (random_() % 3 == 0)
      reconnect();
  }

  void settle_and_check() {
    core_.set_store(resource_store(wanted_, pool_));
    for (int round = 0;; ++round) {
      client_.time_out_removed(core_.store());
      flush();
      if (inbox_.empty() && client_.outbox.empty() && !core_.is_waiting())
        break;
      ASSERT_LT(round, 200) << "updates are sent in a loop";
      if (inbox_.empty() && client_.outbox.empty())
        now_ += stream_core::ack_timeout;
      while (!inbox_.empty() || !client_.outbox.empty()) {
        deliver_response();
        deliver_request();
      }
    }
    for (const auto type : all_resource_types)
      check(type);
    if (!has_invalid(resource_type::cluster)) {
      for (const auto& each : core_.store().of(resource_type::cluster))
        EXPECT_FALSE(client_.warming.contains(each->name)) << each->name;
    }
    if (std::ranges::none_of(all_resource_types, [this](auto type) { return has_invalid(type); })) {
      EXPECT_TRUE(core_.is_in_sync());
    }
  }

 private:
  bool has_invalid(resource_type type) const {
    return std::ranges::any_of(core_.store().of(type), is_invalid);
  }

  void check(resource_type type) {
    SCOPED_TRACE(name_of(type));
    const bool holds_clusters =
        has_invalid(resource_type::listener) || has_invalid(resource_type::route);
    // Such a response has all resources of its type, with those that are held back.
    if (core_.variant() == protocol_variant::sotw && is_parent(type) &&
        (has_invalid(type) || (type == resource_type::cluster && holds_clusters)))
      return;
    auto& has = client_.has[type];
    for (const auto& each : core_.store().of(type)) {
      if (!is_invalid(each) && (is_parent(type) || client_.names[type].contains(each->name))) {
        EXPECT_EQ(has.contains(each->name) ? has[each->name]->bytes : "nothing", each->bytes);
      }
    }
    if (type == resource_type::listener || (type == resource_type::cluster && !holds_clusters)) {
      for (const auto& [name, each] : has)
        EXPECT_TRUE(core_.store().has(type, name)) << name;
    }
  }

  void change() {
    const auto type = all_resource_types[random_() % resource_types];
    const auto name = std::to_string(random_() % 3);
    const auto child =
        type == resource_type::cluster ? resource_type::endpoints : resource_type::route;
    const bool is_valid = type == resource_type::endpoints || random_() % 8 != 0;
    const auto bytes = (is_valid ? "valid" : "invalid") + name + std::to_string(random_() % 3);
    if (!is_parent(type)) {
      wanted_.of(type)[name] = {bytes, {}};
    } else if (random_() % 3 == 0) {
      wanted_.of(type).erase(name);
      if (type == resource_type::listener || core_.variant() == protocol_variant::delta)
        wanted_.of(child).erase(name);
    } else {
      wanted_.of(type)[name] = {bytes, {name}};
      wanted_.of(child).try_emplace(name, resource{"valid" + name, {}});
    }
    core_.set_store(resource_store(wanted_, pool_));
  }

  void flush() {
    while (auto response = core_.next_response(now_))
      inbox_.push_back(*std::move(response));
  }

  void deliver_request() {
    if (client_.outbox.empty())
      return;
    EXPECT_TRUE(core_.on_request(std::move(client_.outbox.front()), 0));
    client_.outbox.pop_front();
  }

  void deliver_response() {
    if (inbox_.empty())
      return;
    client_.receive(inbox_.front());
    inbox_.pop_front();
  }

  void reconnect() {
    core_ = stream_core(core_.variant());
    inbox_.clear();
    client_.reconnect();
  }

  stream_core core_;
  model_client client_;
  std::minstd_rand random_;
  resource_pool pool_;
  resource_set wanted_;
  std::deque<discovery_response> inbox_;
  stream_core::time_point now_;
};

TEST(stream_core_property, a_client_converges_to_the_store) {
  for (unsigned seed = 1; seed <= 600 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    convergence_run run(seed % 2 == 0 ? protocol_variant::delta : protocol_variant::sotw, seed);
    for (int step = 1; step <= 400 && !HasFailure(); ++step) {
      run.step();
      if (step % 100 == 0)
        run.settle_and_check();
    }
  }
}

}  // namespace
}  // namespace troupe::gateway::xds
