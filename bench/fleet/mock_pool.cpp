#include "bench/fleet/mock_pool.hpp"

#include <bit>
#include <cmath>
#include <utility>

#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <sys/socket.h>

#include "actors/gossip_member/swim/suspicion_timers.hpp"
#include "actors/gossip_member/swim/swim_settings.hpp"
#include "actors/gossip_member/wire/serf_messages.hpp"
#include "actors/gossip_member/wire/stream_frame.hpp"
#include "bench/gossip_scale/agent_words.hpp"
#include "bench/support/child_process.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

namespace asio = boost::asio;
namespace wire = actors::gossip::wire;
using asio::ip::tcp;
using asio::ip::udp;
using boost::system::error_code;

namespace {

const actors::gossip::swim::swim_settings lan = actors::gossip::swim::swim_settings::lan();
constexpr wire::versions client_versions{1, 5, 2, 2, 5, 4};
constexpr std::uint32_t probe_sequence = 1;
constexpr std::uint32_t drain_sequence = 2;

// A member receives as many gossip packets as it sends.
std::chrono::duration<double> packet_interval() {
  return lan.gossip_interval / lan.gossip_nodes;
}

wire::tag_map tags_of_host(int number) {
  return gossip_scale::agent_tags(static_cast<std::uint32_t>(number),
                                  gossip_scale::agent_release::today);
}

std::unique_ptr<actors::gossip::keyring> keyring_of(const std::string& key) {
  if (key.empty())
    return nullptr;
  return std::make_unique<actors::gossip::keyring>(*actors::gossip::keyring::make({key}));
}

// The wildcard address serves all members, and the device keeps it off other networks.
template <class Socket>
void bind_to_all_of_loopback(Socket& socket, std::uint16_t port) {
  if (setsockopt(socket.native_handle(), SOL_SOCKET, SO_BINDTODEVICE, "lo", 2) != 0)
    give_up("failed to bind the mock pool to the loopback device");
  socket.bind({asio::ip::address_v4::any(), port});
}

}  // namespace

host_identity identity_of_host(int number) {
  return {"node-" + std::to_string(number), tags_of_host(number).at("id"),
          "127." + std::to_string(number / 62'500 + 1) + "." + std::to_string(number / 250 % 250) +
              "." + std::to_string(number % 250 + 1)};
}

struct mock_pool::stream {
  tcp::socket socket;
  wire::stream_reader request;
  std::string bytes = {};
};

mock_pool::mock_pool(asio::io_context& io, std::vector<std::uint16_t> servers,
                     const std::string& key)
    : io_(io),
      servers_(std::move(servers)),
      keys_(keyring_of(key)),
      reader_({}, keys_.get()),
      writer_({}, keys_.get()),
      socket_(io, udp::v4()),
      listener_(io, tcp::v4()),
      size_(servers_.size()) {
  const auto port = static_cast<std::uint16_t>(free_port());
  bind_to_all_of_loopback(socket_, port);
  bind_to_all_of_loopback(listener_, port);
  socket_.set_option(udp::socket::receive_buffer_size(4 << 20));
  listener_.listen();
  receive();
  accept();
}

// -- members -----------------------------------------------------------------------------

mock_pool::entry& mock_pool::start(int number) {
  const auto host = identity_of_host(number);
  auto& started = *members_.try_emplace(host.name).first;
  started.second = {
      .where = {*actors::gossip::ip_address::parse(host.address), socket_.local_endpoint().port()},
      .tags = wire::encode_tags(tags_of_host(number)),
      .coordinate = gossip_scale::agent_coordinate(static_cast<std::uint32_t>(number)),
      .incarnation = started.second.incarnation + 1,
      .status_time = clock_ += 2,  // a push/pull dates a leave one later than its intent
      .state = status::running};
  ++size_;
  return started;
}

mock_pool::entry* mock_pool::find_running(std::string_view name) {
  const auto found = members_.find(name);
  return found != members_.end() && found->second.state == status::running ? &*found : nullptr;
}

void mock_pool::populate(int count, const handler& done) {
  for (int number = 0; number < count; ++number)
    start(number);
  push_pull(whole_view(true), [this, done](bool is_done) {
    if (!is_done)
      give_up("a server did not respond to the mock pool's push/pull");
    send_gossip();
    send_probes();
    schedule_push_pull(0.5);
    drain(done);
  });
}

void mock_pool::join(int number) {
  const auto& who = start(number);
  gossip_alive(who);
  gossip(wire::user{wire::encode(wire::join_intent{who.second.status_time, who.first})});
}

void mock_pool::join_through_servers(int number, const handler& done) {
  join(number);
  // After a failure, the gossip stands in for the agent's next attempt.
  push_pull(view({find_running(identity_of_host(number).name)}, true), [done](bool) { done(); });
}

// The dead message follows when the member has sent its intent often enough.
void mock_pool::leave(int number) {
  auto& [name, who] = *find_running(identity_of_host(number).name);
  who.state = status::left;
  who.status_time = clock_ += 2;
  --size_;
  gossip(wire::user{wire::encode(wire::leave_intent{who.status_time, name, false})});
  gossip(wire::dead{who.incarnation, name, name}, retransmits() * packet_interval());
}

// On average one member probes it in each interval, and suspects it at the end of that interval.
void mock_pool::fail(int number) {
  auto& [name, who] = *find_running(identity_of_host(number).name);
  who.state = status::silent;
  const auto accuser = [number](int n) { return identity_of_host(number + 1 + n).name; };
  for (int n = 0; n <= lan.confirmations_wanted(); ++n)
    gossip(wire::suspect{who.incarnation, name, accuser(n)}, (2 + n) * lan.probe_interval);
  const auto declared =
      2 * lan.probe_interval +
      actors::gossip::swim::suspicion_min(lan.suspicion_multiplier,
                                          static_cast<std::uint32_t>(size_), lan.probe_interval);
  gossip(wire::dead{who.incarnation, name, accuser(0)}, declared);
  after(declared, [this, &state = who.state] {
    state = status::failed;
    --size_;
  });
}

// -- gossip ------------------------------------------------------------------------------

void mock_pool::after(seconds delay, handler work) {
  auto timer = std::make_shared<asio::steady_timer>(
      io_, std::chrono::duration_cast<std::chrono::nanoseconds>(delay));
  timer->async_wait([timer, work = std::move(work)](const error_code&) { work(); });
}

int mock_pool::retransmits() const {
  return actors::gossip::serf::retransmit_limit(lan.retransmit_multiplier, size_);
}

// An epidemic reaches half of the pool after ln(size) packet intervals.
void mock_pool::gossip(const wire::packet_message& message, seconds delay) {
  std::string bytes;
  wire::encode(message, bytes);
  after(delay + std::log(static_cast<double>(size_)) * packet_interval(),
        [this, bytes] { queue_.push(bytes); });
}

void mock_pool::gossip_alive(const entry& who) {
  const auto& [name, facts] = who;
  gossip(wire::alive{facts.incarnation, name, facts.where, facts.tags, client_versions});
}

void mock_pool::send(const wire::packet_message& message, const udp::endpoint& to) {
  writer_.start();
  writer_.add(message);
  error_code lost;
  socket_.send_to(asio::buffer(writer_.finish({.checksum = true})), to, 0, lost);
}

// Every member sends an update retransmits() times, so every server receives it that often.
void mock_pool::send_gossip() {
  after(packet_interval(), [this] { send_gossip(); });
  if (queue_.empty())
    return;
  writer_.start();
  std::vector<std::string> updates;
  queue_.take(writer_.room(), wire::piggyback_overhead_bytes, retransmits(), updates);
  for (const std::string_view each : updates)
    writer_.add(*wire::decode(static_cast<wire::message_type>(each.front()), each.substr(1)));
  const auto packet = asio::buffer(writer_.finish({.checksum = true}));
  error_code lost;
  for (const auto port : servers_)
    socket_.send_to(packet, {asio::ip::address_v4::loopback(), port}, 0, lost);
}

void mock_pool::send_probes() {
  after(lan.probe_interval, [this] { send_probes(); });
  for (const auto port : servers_)
    send(wire::ping{.sequence_number = probe_sequence}, {asio::ip::address_v4::loopback(), port});
}

void mock_pool::drain(const handler& done) {
  queue_.cut_to(0);
  drained_ = done;
  draining_ = servers_.size();
  for (const auto port : servers_)
    send(wire::ping{.sequence_number = drain_sequence}, {asio::ip::address_v4::loopback(), port});
}

void mock_pool::receive() {
  socket_.async_receive_from(
      asio::buffer(buffer_), sender_, [this](const error_code& failed, std::size_t bytes) {
        const auto packet = failed ? wire::packet{} : reader_.read({buffer_.data(), bytes});
        for (const auto& message : packet.messages)
          on_message(message, packet.messages.size() == 1);
        receive();
      });
}

void mock_pool::on_message(const wire::packet_message& message, bool is_alone) {
  if (const auto* ping = std::get_if<wire::ping>(&message)) {
    if (const auto* target = find_running(ping->node))
      send(wire::ack{ping->sequence_number, target->second.coordinate}, sender_);
  } else if (const auto* indirect = std::get_if<wire::indirect_ping>(&message)) {
    if (find_running(indirect->node) != nullptr)
      send(wire::ack{indirect->sequence_number, {}}, sender_);
    else if (indirect->wants_nack)
      send(wire::nack{indirect->sequence_number}, sender_);
  } else if (const auto* suspect = std::get_if<wire::suspect>(&message)) {
    on_accusation(suspect->node, suspect->incarnation);
  } else if (const auto* dead = std::get_if<wire::dead>(&message)) {
    on_accusation(dead->node, dead->incarnation);
  } else if (const auto* ack = std::get_if<wire::ack>(&message);
             ack != nullptr && ack->sequence_number == drain_sequence) {
    if (!is_alone)
      send(wire::ping{.sequence_number = drain_sequence}, sender_);
    else if (--draining_ == 0)
      std::exchange(drained_, {})();
  }
}

void mock_pool::on_accusation(std::string_view name, std::uint32_t incarnation) {
  auto* accused = find_running(name);
  if (accused == nullptr || incarnation < accused->second.incarnation)
    return;
  accused->second.incarnation = incarnation + 1;
  ++refutations_;
  gossip_alive(*accused);
}

// -- push/pull ---------------------------------------------------------------------------

std::string mock_pool::view(const std::vector<const entry*>& members, bool is_join) const {
  wire::push_pull_state serf{.ltime = clock_ + 1, .event_ltime = 1, .query_ltime = 1};
  std::vector<wire::push_pull_node> nodes;
  for (const auto* each : members) {
    const auto& [name, who] = *each;
    serf.status_ltimes.emplace_back(name, who.status_time);
    if (who.state == status::left)
      serf.left_members.emplace_back(name);
    else if (who.state != status::failed)
      nodes.push_back(
          {name, who.where, who.tags, who.incarnation, wire::node_state::alive, client_versions});
  }
  const auto state = wire::encode(serf);
  wire::push_pull_writer writer({is_join, nodes.size(), state.size()});
  for (const auto& node : nodes)
    writer.add(node);
  return std::move(writer).finish(state);
}

std::string mock_pool::whole_view(bool is_join) const {
  std::vector<const entry*> all;
  all.reserve(members_.size());
  for (const auto& each : members_)
    all.push_back(&each);
  return view(all, is_join);
}

// Every member starts one in each interval, which grows with each doubling of the pool beyond 32.
void mock_pool::schedule_push_pull(double share_of_interval) {
  const auto scale = std::max(1, static_cast<int>(std::bit_width(size_ - 1)) - 4);
  after(share_of_interval * scale * lan.push_pull_interval, [this] {
    push_pull(whole_view(false), [](bool) {});
    schedule_push_pull(1);
  });
}

// With each server. The responses are not decoded, which would take the servers' CPU.
void mock_pool::push_pull(const std::string& message, const std::function<void(bool)>& done) {
  const auto request = std::make_shared<std::string>(
      *wire::encode_stream({}, keys_.get(), wire::stream_side::dialler, message));
  const auto outcomes = std::make_shared<std::vector<bool>>();
  const auto finish = [this, outcomes, done](bool has_response) {
    outcomes->push_back(has_response);
    if (outcomes->size() == servers_.size())
      done(std::ranges::count(*outcomes, false) == 0);
  };
  for (const auto port : servers_) {
    const auto to = std::make_shared<stream>(
        tcp::socket(io_), wire::stream_reader({}, keys_.get(), wire::stream_side::answerer));
    const auto read = [to, request, finish](const error_code&, std::size_t) {
      asio::async_read(to->socket, asio::dynamic_buffer(to->bytes),
                       [to, finish](const error_code& end, std::size_t bytes) {
                         finish(end == asio::error::eof && bytes > 0);
                       });
    };
    to->socket.async_connect({asio::ip::address_v4::loopback(), port},
                             [to, request, read](const error_code&) {
                               asio::async_write(to->socket, asio::buffer(*request), read);
                             });
  }
}

void mock_pool::accept() {
  listener_.async_accept([this](const error_code& failed, tcp::socket socket) {
    if (!failed)
      read_request(std::make_shared<stream>(
          std::move(socket), wire::stream_reader({}, keys_.get(), wire::stream_side::dialler)));
    accept();
  });
}

void mock_pool::read_request(const std::shared_ptr<stream>& from) {
  from->bytes.resize(buffer_.size());
  from->socket.async_read_some(asio::buffer(from->bytes), [this, from](const error_code& failed,
                                                                       std::size_t bytes) {
    using progress = wire::stream_reader::progress;
    const auto state = failed ? progress::failed : from->request.feed({from->bytes.data(), bytes});
    if (state == progress::more)
      read_request(from);
    else if (state == progress::whole)
      respond(from);
  });
}

void mock_pool::respond(const std::shared_ptr<stream>& to) {
  error_code closed;
  const auto address = to->socket.local_endpoint(closed).address().to_string();
  const auto asked = actors::gossip::ip_address::parse(address);
  if (!asked || std::ranges::none_of(members_, [&](const entry& each) {
        return each.second.state == status::running && each.second.where.address == *asked;
      }))
    return;
  std::string message;
  const auto body = to->request.body();
  if (to->request.type() == wire::message_type::push_pull)
    message = whole_view(wire::push_pull_reader::open(body)->is_join());
  else if (to->request.type() == wire::message_type::ping)
    wire::encode(wire::ack{wire::decode_ping(body)->sequence_number, {}}, message);
  else
    return;
  to->bytes = *wire::encode_stream({}, keys_.get(), wire::stream_side::answerer, message);
  asio::async_write(to->socket, asio::buffer(to->bytes), [to](const error_code&, std::size_t) {});
}

}  // namespace troupe::bench
