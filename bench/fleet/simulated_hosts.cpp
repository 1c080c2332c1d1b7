// A simulated host is a member of the mock pool and a simulated_agent.
#include <algorithm>
#include <deque>
#include <map>
#include <thread>

#include <boost/asio/post.hpp>

#include "bench/fleet/hosts.hpp"
#include "bench/fleet/mock_pool.hpp"
#include "bench/fleet/simulated_agent.hpp"

namespace troupe::bench {
namespace {

class simulated_hosts final : public hosts {
 public:
  explicit simulated_hosts(fleet& all)
      : all_(all),
        pool_(gossip_io_,
              {all.servers[0].gossip_port, all.servers[1].gossip_port, all.servers[2].gossip_port},
              all.gossip_key),
        gossip_thread_([this] { gossip_io_.run(); }) {
    for (int number = 0; number < all_.size.agents; ++number)
      add(number);
  }
  simulated_hosts(const simulated_hosts&) = delete;
  simulated_hosts& operator=(const simulated_hosts&) = delete;
  ~simulated_hosts() override {
    gossip_io_.stop();
    gossip_thread_.join();
  }

  void join_all() override {
    boost::asio::post(gossip_io_, [this] { pool_.populate(all_.size.agents, [] {}); });
  }
  void register_all() override { sync_from(0); }
  void watch_all() override { for_each_agent(&simulated_agent::watch_services); }
  void drop_connections() override { for_each_agent(&simulated_agent::drop_connections); }

  void start(int number) override {
    boost::asio::post(gossip_io_, [this, number] {
      pool_.join_through_servers(number, [this, number] {
        boost::asio::post(all_.io, [this, number] { add(number).sync_and_watch(); });
      });
    });
  }
  void leave(int number) override { stop(number, &mock_pool::leave); }
  void kill(int number) override { stop(number, &mock_pool::fail); }
  int refutations() const override { return pool_.refutations(); }

 private:
  simulated_agent& add(int number) {
    return *(latest_[number] = &agents_.emplace_back(all_, number));
  }

  void stop(int number, void (mock_pool::*how)(int)) {
    boost::asio::post(gossip_io_, [this, number, how] { (pool_.*how)(number); });
    boost::asio::post(all_.io, [this, number] { latest_.at(number)->stop(); });
  }

  // Real agents act in parallel: one that starts must not keep the others from their sockets.
  void sync_from(std::size_t first) {
    boost::asio::post(all_.io, [this, first] {
      const auto end = std::min(first + 100, agents_.size());
      for (auto n = first; n < end; ++n)
        agents_[n].sync();
      if (end < agents_.size())
        sync_from(end);
    });
  }

  void for_each_agent(void (simulated_agent::*action)()) {
    all_.run_and_wait([this, action] { std::ranges::for_each(agents_, action); });
  }

  fleet& all_;
  std::deque<simulated_agent> agents_;  // also those that have stopped, to which timers still point
  std::map<int, simulated_agent*> latest_;
  // Its own thread, so that pings are answered during a burst of TLS handshakes.
  boost::asio::io_context gossip_io_{1};
  mock_pool pool_;
  std::thread gossip_thread_;
};

}  // namespace

std::unique_ptr<hosts> make_simulated_hosts(fleet& all) {
  return std::make_unique<simulated_hosts>(all);
}

}  // namespace troupe::bench
