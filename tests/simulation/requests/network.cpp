#include "tests/simulation/requests/network.hpp"

#include <algorithm>
#include <deque>
#include <string>

#include <boost/asio/error.hpp>
#include <sys/eventfd.h>

#include "actors/rpc/transport/peer_links_actor.hpp"
#include "messages/error_reason.hpp"

namespace troupe::simulation {

using namespace std::chrono_literals;
using actors::link::connected;

// Side 0 has dialed. An empty segment is a FIN.
struct network::connection {
  struct segment {
    virtual_time arrives;
    std::string bytes;
  };
  struct end {
    host at;
    process* running;
    int readable = -1;  // an eventfd; -1: closed
    std::string received = {};
    bool has_ended = false;
    std::deque<segment> sent = {};

    void notify() const {
      if (readable >= 0)
        ::eventfd_write(readable, 1);
    }
  };
  std::array<end, 2> ends;
  bool is_lost = false;  // nothing passes any more
};

struct network::attempt {
  host from;
  host to;
  process* running;
  actors::link::dial_plan plan;
  dial_handler done;  // null: it has been called
  bool is_connected = false;
};

namespace {

constexpr duration first_retransmission = 200ms;

class memory_stream final : public actors::net::byte_stream {
 public:
  memory_stream(network& over, std::shared_ptr<network::connection> connection, std::size_t side)
      : byte_stream(actors::net::connected_socket(
            ::eventfd(0, EFD_NONBLOCK),
            {.address = std::to_string(connection->ends[1 - side].at)})),
        network_(over),
        connection_(std::move(connection)),
        side_(side) {
    connection_->ends[side].readable = descriptor();
  }
  ~memory_stream() override {
    connection_->ends[side_].readable = -1;
    network_.send(connection_, side_, {});
  }

  step read(std::span<char> into) override {
    auto& own = connection_->ends[side_];
    const auto size = own.received.copy(into.data(), into.size());
    own.received.erase(0, size);
    if (eventfd_t ignored = 0; own.received.empty() && !own.has_ended)
      ::eventfd_read(descriptor(), &ignored);
    if (size > 0)
      return {outcome::done, size};
    return own.has_ended ? step{outcome::ended, 0, boost::asio::error::eof}
                         : step{outcome::wants_read};
  }
  step write(std::span<const std::string_view> pieces) override {
    std::string all;
    for (const auto piece : pieces)
      all += piece;
    const auto size = all.size();
    if (size > 0)
      network_.send(connection_, side_, std::move(all));
    return {outcome::done, size};
  }
  void end_writing() override { network_.send(connection_, side_, {}); }
  bool holds_unread() const override {
    const auto& own = connection_->ends[side_];
    return !own.received.empty() || own.has_ended;
  }

 private:
  network& network_;
  std::shared_ptr<network::connection> connection_;
  std::size_t side_;
};

}  // namespace

void network::attach(host at, process& running, actors::link::peer_links& acceptor) {
  hosts_.at(at) = {&running, &acceptor};
}

duration network::latency(host from, host to) {
  const duration base = from == remote || to == remote ? 10ms : 0ms;
  return base + between(world_.random(), 100us, 600us) + delay[from] + delay[to];
}

void network::dial(host from, const actors::link::dial_plan& plan, dial_handler done) {
  const auto dialing = std::make_shared<attempt>(from, static_cast<host>(plan.to.port - first_port),
                                                 hosts_[from].running, plan, std::move(done));
  const messages::failure timeout{messages::errc::io, "i/o timeout",
                                  messages::error_reason::server_silent};
  world_.after(std::min(plan.time, plan.connect_time), [=, this] {
    if (!dialing->is_connected)
      finish(*dialing, timeout);
  });
  world_.after(plan.time, [=, this] { finish(*dialing, timeout); });
  send_syn(dialing);
}

void network::send_syn(const std::shared_ptr<attempt>& dialing) {
  if (!dialing->done)
    return;
  if (cut.contains({dialing->from, dialing->to}))
    return world_.after(1s, [=, this] { send_syn(dialing); });
  const auto round_trip = latency(dialing->from, dialing->to) + latency(dialing->to, dialing->from);
  world_.after(round_trip, [=, this] {
    if (hosts_[dialing->to].running->is_dead())
      return finish(*dialing, messages::failure{messages::errc::io, "connect: connection refused"});
    if (!dialing->done || dialing->running->is_dead())
      return;
    dialing->is_connected = true;
    dialing->plan.on_connected(round_trip);
    world_.after(latency(dialing->from, dialing->to), [=, this] { greet(dialing); });
  });
}

// The listening process must run for this, unlike for the TCP handshake.
void network::greet(const std::shared_ptr<attempt>& dialing) {
  const auto listener = hosts_[dialing->to];
  listener.running->control_thread().post([=, this] {
    if (!dialing->done || cut.contains({dialing->from, dialing->to}))
      return;
    const auto verdict =
        listener.acceptor->judge(dialing->plan.own, {.address = std::to_string(dialing->from)});
    if (!verdict.accepted())
      world_.fail("a handshake was refused: " + verdict.reason());
    const auto made = std::make_shared<connection>(
        connection{{{{dialing->from, dialing->running}, {dialing->to, listener.running}}}});
    connections_.push_back(made);
    listener.acceptor->on_connected(
        {std::make_unique<memory_stream>(*this, made, 1), dialing->plan.own});
    world_.after(latency(dialing->to, dialing->from), [=, this] {
      finish(*dialing, connected{std::make_unique<memory_stream>(*this, made, 0), verdict.from()});
    });
  });
  listener.running->run();
}

void network::finish(attempt& dialing, messages::result<connected> outcome) {
  if (!dialing.done || dialing.running->is_dead())
    return;
  dialing.running->control_thread().post(
      [done = std::exchange(dialing.done, nullptr),
       held = std::make_shared<decltype(outcome)>(std::move(outcome))] { done(std::move(*held)); });
  dialing.running->run();
}

void network::send(const std::shared_ptr<connection>& over, std::size_t side, std::string bytes) {
  auto& own = over->ends[side];
  const auto time = latency(own.at, over->ends[1 - side].at);
  own.sent.push_back({world_.now() + time, std::move(bytes)});
  if (own.sent.size() == 1)
    world_.after(time, [=, this] { deliver(over, side, first_retransmission); });
}

void network::deliver(const std::shared_ptr<connection>& over, std::size_t side,
                      duration retransmit) {
  if (over->is_lost)
    return;
  if (cut.contains({over->ends[0].at, over->ends[1].at}))
    return world_.after(retransmit, [=, this] { deliver(over, side, 2 * retransmit); });
  auto& sent = over->ends[side].sent;
  auto& receiver = over->ends[1 - side];
  for (; !sent.empty() && sent.front().arrives <= world_.now(); sent.pop_front()) {
    receiver.has_ended = receiver.has_ended || sent.front().bytes.empty();
    receiver.received += sent.front().bytes;
  }
  if (!sent.empty())
    world_.after(sent.front().arrives - world_.now(),
                 [=, this] { deliver(over, side, first_retransmission); });
  receiver.notify();
  receiver.running->run();
}

void network::close_all(host of) {
  for (const auto& weak : connections_) {
    const auto each = weak.lock();
    for (std::size_t side = 0; each && side < 2; ++side) {
      if (each->ends[side].running == hosts_[of].running)
        send(each, side, {});
    }
  }
}

void network::reset_dialed(host by) {
  for (const auto& weak : connections_) {
    if (const auto each = weak.lock(); each && each->ends[0].at == by) {
      each->is_lost = each->ends[0].has_ended = true;
      each->ends[0].notify();
    }
  }
  hosts_[by].running->run();
}

}  // namespace troupe::simulation
