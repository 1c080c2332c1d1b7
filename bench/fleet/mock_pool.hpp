// The gossip of many client agents, as their servers receive it. All members share one view, one
// socket and one thread, so gossip among them is a model: see bench/README.md.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>

#include "actors/gossip_member/serf/payload_queue.hpp"
#include "actors/gossip_member/wire/packet_reader.hpp"
#include "actors/gossip_member/wire/packet_writer.hpp"
#include "actors/gossip_member/wire/push_pull.hpp"

namespace troupe::bench {

struct host_identity {
  std::string name;
  std::string id;
  std::string address;  // its own, on loopback
};
host_identity identity_of_host(int number);

// Call it only on the thread that runs `io`.
class mock_pool {
 public:
  using handler = std::function<void()>;

  // `servers` are gossip ports on 127.0.0.1. An empty `key` turns encryption off.
  mock_pool(boost::asio::io_context& io, std::vector<std::uint16_t> servers,
            const std::string& key);

  // Members 0 to count - 1 appear at once, by one push/pull with each server.
  void populate(int count, const handler& done);
  // Through another member, so the servers only get the gossip.
  void join(int number);
  // With a push/pull to each server, as an agent whose retry_join lists them.
  void join_through_servers(int number, const handler& done);
  void leave(int number);
  void fail(int number);
  // Ends all pending gossip. The servers' own leaves with their acks, or it would last for minutes.
  void drain(const handler& done);

  // Of running members that a server accused. Any thread may read it.
  int refutations() const { return refutations_; }

 private:
  enum class status : std::uint8_t { running, silent, failed, left };
  struct member {
    actors::gossip::endpoint where;
    std::string tags;
    std::string coordinate;
    std::uint32_t incarnation = 0;
    std::uint64_t status_time = 0;  // Serf's Lamport time
    status state = status::running;
  };
  using member_map = std::map<std::string, member, std::less<>>;
  using entry = member_map::value_type;
  using seconds = std::chrono::duration<double>;
  struct stream;

  entry& start(int number);
  entry* find_running(std::string_view name);
  void after(seconds delay, handler work);
  void gossip(const actors::gossip::wire::packet_message& message, seconds delay = {});
  void gossip_alive(const entry& who);
  int retransmits() const;

  void send(const actors::gossip::wire::packet_message& message,
            const boost::asio::ip::udp::endpoint& to);
  void send_gossip();
  void send_probes();
  void receive();
  void on_message(const actors::gossip::wire::packet_message& message, bool is_alone);
  void on_accusation(std::string_view name, std::uint32_t incarnation);

  std::string view(const std::vector<const entry*>& members, bool is_join) const;
  std::string whole_view(bool is_join) const;
  void schedule_push_pull(double share_of_interval);
  void push_pull(const std::string& message, const std::function<void(bool)>& done);
  void accept();
  void read_request(const std::shared_ptr<stream>& from);
  void respond(const std::shared_ptr<stream>& to);

  boost::asio::io_context& io_;
  std::vector<std::uint16_t> servers_;
  std::unique_ptr<actors::gossip::keyring> keys_;  // null: no encryption
  actors::gossip::wire::packet_reader reader_;
  actors::gossip::wire::packet_writer writer_;
  boost::asio::ip::udp::socket socket_;
  boost::asio::ip::tcp::acceptor listener_;
  std::array<char, 65'536> buffer_{};
  boost::asio::ip::udp::endpoint sender_;

  member_map members_;
  std::size_t size_ = 0;  // the servers, and members that have neither failed nor left
  std::uint64_t clock_ = 0;
  actors::gossip::serf::payload_queue queue_;
  std::size_t draining_ = 0;  // servers
  handler drained_;
  std::atomic<int> refutations_{0};
};

}  // namespace troupe::bench
