// A peer that nobody would want: it links to a server and sends it every message that may travel,
// filled from a seed with odd texts and numbers, whole and broken.
//   odd_peer PORT SEED MESSAGES
// Returns 0 once the server has answered MESSAGES of them, each within its time.
//
// It speaks Raft too, and for a moment at a time it leads: what its log holds is as odd as all
// else. But it keeps what Raft rests on, and what nobody could survive is not claimed: a term that
// leaves no room for another, two leaders in one term, an entry in place of a committed one, and
// commands that are whole but of a newer version, at which a server stops on purpose.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "actors/cluster/requests.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "actors/rpc/writes.hpp"
#include "storage/log_command.hpp"
#include "tests/messages/random_message.hpp"

namespace troupe::tests {
namespace {

using google::protobuf::Message;
namespace m = messages;
namespace link = actors::link;
using prng = std::mt19937_64;

constexpr auto answer_time = std::chrono::seconds{30};
constexpr int depth_max = 6;
constexpr auto own_id = "0dd0dd0d-0dd0-0dd0-0dd0-0dd0dd0dd0dd";

[[noreturn]] void give_up(const std::string& why) {
  std::fprintf(stderr, "%s\n", why.c_str());
  std::exit(1);
}

struct kind {
  const Message* empty;
  bool for_raft_peer;
};

template <class In, class Out>
const Message& input_of(caf::typed_mpi<caf::detail::type_list<In>, Out>) {
  return In::default_instance();
}

template <class... Signatures>
void add_kinds(std::vector<kind>& kinds, caf::detail::type_list<Signatures...>,
               bool for_raft_peer) {
  (kinds.push_back({&input_of(Signatures{}), for_raft_peer}), ...);
}

std::vector<kind> all_kinds() {
  std::vector<kind> kinds;
  for (const auto& type : actors::all_request_types())
    kinds.push_back({type->is.request, false});
  kinds.push_back({&m::CancelQuery::default_instance(), false});
  add_kinds(kinds, actors::distant_raft_peer_actor::signatures{}, true);
  // Only a write leaves something to be found again.
  kinds.insert(kinds.end(), kinds.size(), {&m::Propose::default_instance(), false});
  return kinds;
}

// -- the connection --------------------------------------------------------------------

class connection {
 public:
  explicit connection(int port) : port_(static_cast<std::uint16_t>(port)) { connect(); }

  const std::string& server() const { return server_; }

  // None: the server hung up, as it may on what is no message.
  std::optional<m::LinkAnswer> ask(const Message& content, std::string bytes, bool for_raft_peer) {
    if (ended_)
      connect();
    m::LinkFrame frame;
    auto& request = *frame.add_requests();
    request.set_ticket(++ticket_);
    request.set_kind(content.GetDescriptor()->name());
    request.set_content(std::move(bytes));
    request.set_for_raft_peer(for_raft_peer);
    frame.set_ping(true);  // with its answer comes that a message which has none was taken
    answer_.reset();
    channel_->send(frame);
    wait_for([this] { return ended_ || answer_; },
             request.kind() + " { " + content.ShortDebugString() + " }");
    return answer_;
  }

 private:
  template <class Condition>
  void wait_for(const Condition& is_met, const std::string& what) {
    while (!is_met()) {
      io_.restart();
      if (io_.run_one_for(answer_time) == 0)
        give_up("no answer to " + what);
    }
  }

  void connect() {
    channel_.reset();
    ended_ = false;
    link::dial_plan plan;
    plan.to = {"127.0.0.1", port_};
    plan.own.set_protocol(link::link_protocol);
    plan.own.set_node_id(own_id);
    plan.own.set_process(own_id);
    plan.own.set_datacenter("dc1");
    plan.own.set_server(true);
    plan.time = answer_time;
    std::optional<m::result<link::connected>> made;
    link::dial(io_, plan, [&](m::result<link::connected> done) { made.emplace(std::move(done)); });
    wait_for([&] { return made.has_value(); }, "a greeting");
    if (!*made)
      give_up("the server does not take a link: " + made->error().detail);
    server_ = (*made)->peer.node_id();
    channel_ = std::make_unique<link::frame_channel>(
        io_, std::move((*made)->stream), link::frame_limits{},
        link::frame_channel::needs{[this](const m::LinkFrame& frame) { on_frame(frame); },
                                   [this](const std::string&) { ended_ = true; }});
  }

  void on_frame(const m::LinkFrame& frame) {
    for (const auto& answer : frame.answers())
      if (answer.ticket() == ticket_)
        answer_ = answer;
  }

  boost::asio::io_context io_;
  std::uint16_t port_;
  std::string server_;
  std::unique_ptr<link::frame_channel> channel_;
  bool ended_ = false;
  std::uint64_t ticket_ = 0;
  std::optional<m::LinkAnswer> answer_;
};

// -- what is sent ------------------------------------------------------------------------

bool one_in(prng& random, std::uint64_t n) {
  return random() % n == 0;
}

// A read that waits for a change is answered late on purpose; and most have to be for this
// datacenter, since there is no other one.
void ask_here_and_now(Message& message, prng& random) {
  const auto* field = message.GetDescriptor()->FindFieldByName("options");
  if (field == nullptr)
    return;
  auto& options = *message.GetReflection()->MutableMessage(&message, field);
  std::vector<const char*> unwanted{"min_index"};
  if (!one_in(random, 8))
    unwanted.push_back("datacenter");
  for (const auto* name : unwanted)
    if (const auto* found = options.GetDescriptor()->FindFieldByName(name))
      options.GetReflection()->ClearField(&options, found);
}

std::string cut(std::string bytes, prng& random) {
  if (!bytes.empty() && one_in(random, 8))
    bytes.resize(random() % bytes.size());
  return bytes;
}

std::string spoiled(std::string bytes, prng& random) {
  if (!bytes.empty() && one_in(random, 8))
    bytes[random() % bytes.size()] = static_cast<char>(random());
  return cut(std::move(bytes), random);
}

void send_any(connection& server, const kind& what, prng& random) {
  const std::unique_ptr<Message> message(what.empty->New());
  fill_at_random(*message, random, depth_max, contents::odd);
  auto bytes = spoiled(message->SerializeAsString(), random);
  if (message->ParseFromString(bytes)) {
    ask_here_and_now(*message, random);
    bytes = message->SerializeAsString();
  }
  server.ask(*message, std::move(bytes), what.for_raft_peer);
}

// -- Raft ----------------------------------------------------------------------------------

m::RaftStatus status_of(connection& server) {
  m::RaftStatus status;
  const auto answer = server.ask(m::RaftStatusQuery{}, "", true);
  if (!answer || !status.ParseFromString(answer->content()))
    give_up("the server does not say how it is");
  return status;
}

std::string random_command(prng& random) {
  for (;;) {
    m::Command command;
    fill_at_random(command, random, depth_max, contents::odd);
    if (auto data = storage::to_log(command))
      return cut(*std::move(data), random);
  }
}

m::LogEntry random_entry(const m::RaftStatus& server, prng& random) {
  m::LogEntry entry;
  entry.set_kind(static_cast<m::LogEntry::Kind>(random() % m::LogEntry::Kind_ARRAYSIZE));
  if (entry.kind() == m::LogEntry::CONFIGURATION)
    entry.set_data(server.configuration().SerializeAsString() + (one_in(random, 2) ? "\xff" : ""));
  else
    entry.set_data(random_command(random));
  return entry;
}

// As from a leader whose log goes on where the server's ends.
void lead(m::AppendEntries& request, const m::RaftStatus& server, prng& random) {
  request.set_prev_log_index(server.last_log_index());
  request.set_prev_log_term(server.last_log_term());
  request.clear_entries();
  // The log of one that leads itself may have grown since it was asked.
  if (server.is_leader())
    return;
  for (auto left = random() % 4; left > 0; --left) {
    auto& entry = *request.add_entries();
    entry = random_entry(server, random);
    entry.set_index(server.last_log_index() + static_cast<std::uint64_t>(request.entries_size()));
    entry.set_term(one_in(random, 20) ? random() : request.term());
  }
}

void send_raft(connection& server, const m::RaftStatus& status, m::RaftMessage message,
               prng& random) {
  message.set_from(own_id);
  message.set_to(server.server());
  const auto& reflection = *message.GetReflection();
  const auto* body =
      reflection.GetOneofFieldDescriptor(message, message.GetDescriptor()->oneof_decl(0));
  if (body != nullptr) {
    auto& inner = *reflection.MutableMessage(&message, body);
    const auto* term = inner.GetDescriptor()->FindFieldByName("term");
    inner.GetReflection()->SetUInt64(&inner, term, status.term() + random() % 2);
  }
  if (message.has_append_entries())
    lead(*message.mutable_append_entries(), status, random);
  // No byte is changed: it might be one of the term.
  server.ask(message, cut(message.SerializeAsString(), random), true);
}

// Ends with the server leading again.
void speak_raft(connection& server, prng& random) {
  for (auto left = random() % 10; left > 0; --left) {
    m::RaftMessage message;
    fill_at_random(message, random, depth_max, contents::odd);
    send_raft(server, status_of(server), std::move(message), random);
  }
  const auto until = std::chrono::steady_clock::now() + answer_time;
  for (auto status = status_of(server); !status.is_leader(); status = status_of(server)) {
    if (std::chrono::steady_clock::now() > until)
      give_up("the server does not lead again");
    m::RaftMessage message;
    message.set_from(own_id);
    message.set_to(server.server());
    auto& request = *message.mutable_timeout_now();
    request.set_term(status.term());
    request.set_last_log_index(status.last_log_index());
    request.set_last_log_term(status.last_log_term());
    server.ask(message, message.SerializeAsString(), true);
  }
}

}  // namespace
}  // namespace troupe::tests

int main(int count, char** words) {
  using namespace troupe::tests;
  if (count != 4)
    give_up("odd_peer PORT SEED MESSAGES");
  prng random(std::strtoull(words[2], nullptr, 10));
  connection server(std::atoi(words[1]));
  const auto kinds = all_kinds();
  for (auto left = std::atoi(words[3]); left > 0; --left) {
    const auto& what = kinds[random() % kinds.size()];
    prng own(random());  // how many numbers one message takes may depend on the server's answers
    if (what.empty->GetDescriptor() == troupe::messages::RaftMessage::descriptor())
      speak_raft(server, own);
    else
      send_any(server, what, own);
  }
  return 0;
}
