#include "actors/rpc/consul/inbound/inbound_channel.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/write.hpp>

#include "actors/rpc/consul/inbound/plain_protocols.hpp"
#include "actors/rpc/consul/session_socket.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/transport/link_failure.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors::consul {

namespace {

// Consul pings too rarely for the listener's limit on silence.
constexpr auto consul_ping_interval =
    std::chrono::milliseconds(m::limits::link_inbound_silence_max) / 4;

struct open_call {
  std::uint32_t stream = 0;
  std::uint64_t sequence = 0;
  const Message* empty_response = nullptr;
  result_encoder encode = nullptr;
  std::optional<call_result> on_failure = std::nullopt;

  call_result failed(const m::failure& why) const { return on_failure.value_or(why); }

  call_result encode_body(const std::string& content) const {
    const std::unique_ptr<Message> parsed(empty_response->New());
    call_result body = std::string();
    if (!parsed->ParseFromString(content) ||
        !completes(fault_area::rpc, "a response to Consul",
                   [&] { body = encode_result(encode, *parsed); }))
      return failed(internal_error());
    return body;
  }
};

void pack_request(std::uint64_t ticket, const Message& request, m::LinkFrame& frame) {
  auto& added = *frame.add_requests();
  added.set_ticket(ticket);
  added.set_kind(request.GetDescriptor()->name());
  added.set_content(request.SerializeAsString());
}

struct inbound_caller {
  inbound_options options;
  std::string address;

  void note_unserved(const std::string& method) const {
    options.callers->note_unserved(address, method, steady_now());
  }

  // Adds the call's request to the frame, and returns its ticket.
  m::result<std::uint64_t> add_request(const value& parts, open_call& call,
                                       m::LinkFrame& frame) const {
    const auto& method = parts.items.at(0)["ServiceMethod"].bytes;
    auto made = translate_call(method, parts.items.at(1), options.trust);
    if (!made && made.error().code == m::errc::unknown_request)
      note_unserved(method);
    if (!made)
      return made.error();
    const auto& type = *find_request_type(std::string_view(made->request->GetDescriptor()->name()));
    const auto ticket = new_query_ticket();
    if (type.blocks(*made->request))
      type.mutable_context(*made->request).set_ticket(ticket);
    call.empty_response = type.is.response;
    call.encode = std::move(made->encode);
    pack_request(ticket, *made->request, frame);
    return ticket;
  }
};

class inbound_connection final : public session_socket {
 public:
  inbound_connection(io_thread& home, std::unique_ptr<net::byte_stream> stream,
                     inbound_caller caller)
      : session_socket(home.context(), std::move(stream), rpc_session::accepted(request_bytes_max)),
        home_(home),
        caller_(std::move(caller)) {
    caller_.options.callers->connect(caller_.address);
  }
  ~inbound_connection() override { caller_.options.callers->disconnect(caller_.address, node_); }
  inbound_connection(const inbound_connection&) = delete;
  inbound_connection& operator=(const inbound_connection&) = delete;

  void start() {
    read();
    keep_alive();
  }

  bool is_backlogged() { return session().unsent_bytes() > backlog_bytes; }

  void on_frame(m::LinkFrame& frame) {
    for (auto& response : *frame.mutable_answers())
      on_response(response);
    is_drained_ = is_drained_ || frame.drained();
    flush();
  }

  link::link_channel::needs handlers;

 private:
  static constexpr std::size_t request_bytes_max = std::size_t{16} << 20;
  static constexpr std::size_t backlog_bytes = std::size_t{16} << 20;
  static constexpr std::size_t inline_bytes = std::size_t{64} << 10;

  void keep_alive() {
    if (!is_open())
      return;
    ping();
    home_.post_after(consul_ping_interval, [this, alive = shared_from_this()] { keep_alive(); });
  }

  void on_events(rpc_session::events& events) override {
    m::LinkFrame frame;
    for (const auto& [stream, bytes] : events.requests)
      add_request(stream, bytes, frame);
    for (const auto stream : events.canceled) {
      if (const auto ticket = tickets_.extract(stream)) {
        calls_.erase(ticket.mapped());
        m::CancelQuery cancel;
        cancel.set_ticket(ticket.mapped());
        pack_request(0, cancel, frame);
      }
    }
    if (const auto deliver = handlers.on_frame)
      deliver(frame);
  }

  void add_request(std::uint32_t stream, std::string_view bytes, m::LinkFrame& frame) {
    const auto parts = parse_values(bytes);
    if (!parts)
      return respond({stream}, parts.error());
    const auto& head = parts->items.at(0);
    open_call call{stream, head["Seq"].bits};
    const auto& method = head["ServiceMethod"].bytes;
    if (method == "Status.Ping")
      return respond(call, to_bytes(object()));
    if (const auto node = syncing_node(method, parts->items.at(1)); !node.empty())
      caller_.options.callers->rename(caller_.address, std::exchange(node_, node), node);
    call.on_failure = denial_on_failure(method, parts->items.at(1), new_query_ticket());
    const auto ticket = caller_.add_request(*parts, call, frame);
    if (!ticket)
      return respond(call, call.failed(ticket.error()));
    tickets_[stream] = *ticket;
    calls_[*ticket] = std::move(call);
  }

  void on_response(m::LinkAnswer& response) {
    const auto ended = calls_.extract(response.ticket());
    if (!ended)
      return;
    const auto& call = ended.mapped();
    tickets_.erase(call.stream);
    if (response.has_failure())
      return respond(call, call.failed(link::decode_failure(response.failure())));
    const auto body = std::make_shared<call_result>(std::move(*response.mutable_content()));
    const auto work = [call, body] { *body = call.encode_body(**body); };
    const auto done = [this, alive = shared_from_this(), call, body] { respond(call, *body); };
    if ((*body)->size() > inline_bytes)
      return home_.run_beside(work, done);
    work();
    done();
  }

  void respond(const open_call& call, const call_result& outcome) {
    session().respond(call.stream, encode_response(call.sequence, outcome));
    was_backlogged_ = was_backlogged_ || is_backlogged();
    flush();
  }

  void on_written() override {
    if (is_drained_ && session().unsent_bytes() == 0)
      return end({m::errc::not_sent, "the server is shutting down"});
    if (!is_backlogged() && std::exchange(was_backlogged_, false))
      handlers.on_drained();
  }

  void on_end(const m::failure& why) override {
    if (const auto report = handlers.on_end)
      report(why.detail);
  }

  io_thread& home_;
  inbound_caller caller_;
  std::string node_;                                // empty until its first full sync
  std::map<std::uint64_t, open_call> calls_;        // by ticket
  std::map<std::uint32_t, std::uint64_t> tickets_;  // by stream
  bool was_backlogged_ = false;
  bool is_drained_ = false;
};

// The connection of an agent that has no certificate yet. It carries one call.
class first_certificate_call final : public plain_protocol {
 public:
  explicit first_certificate_call(inbound_caller caller) : caller_(std::move(caller)) {}

  bool receive(std::string_view bytes, m::LinkFrame& frame) override {
    if (call_)
      return bytes.empty();
    received_.append(bytes);
    const auto size = scanner_.scan(received_, call_bytes_max);
    if (!size || *size == 0)
      return size.has_value();
    const auto parts = parse_values(std::string_view(received_).substr(0, *size));
    if (!parts)
      return false;
    const auto& head = parts->items.at(0);
    const auto& method = head["ServiceMethod"].bytes;
    call_ = open_call{.sequence = head["Seq"].bits};
    if (method != auto_encrypt_method && !method.starts_with("AutoConfig."))
      respond(m::failure{m::errc::forbidden, "this connection may only call AutoEncrypt.Sign"});
    else if (const auto ticket = caller_.add_request(*parts, *call_, frame); !ticket)
      respond(ticket.error());
    return true;
  }

  void on_response(m::LinkAnswer& response) override {
    respond(response.has_failure() ? call_result(link::decode_failure(response.failure()))
                                   : call_->encode_body(response.content()));
  }

  bool is_over() const override { return is_over_; }

 private:
  static constexpr std::size_t call_bytes_max = std::size_t{64} << 10;

  void respond(const call_result& outcome) {
    output = encode_response(call_->sequence, outcome);
    is_over_ = true;
  }

  inbound_caller caller_;
  std::string received_;
  value_scanner scanner_{2};
  std::optional<open_call> call_;
  bool is_over_ = false;
};

class plain_connection : public std::enable_shared_from_this<plain_connection> {
 public:
  plain_connection(io_thread& home, std::unique_ptr<net::byte_stream> stream,
                   std::unique_ptr<plain_protocol> protocol, const link::consul_opening& opening)
      : home_(home),
        stream_(home.context(), std::move(stream)),
        protocol_(std::move(protocol)),
        received_(opening.received),
        is_anonymous_(opening.type == link::consul_connection_type::auto_encrypt) {}

  void start() {
    read();
    keep_alive();
  }
  void close() { stream_.close(); }
  bool is_backlogged() const { return false; }

  void on_frame(m::LinkFrame& frame) {
    for (auto& response : *frame.mutable_answers())
      protocol_->on_response(response);
    is_ending_ = is_ending_ || frame.drained();
    flush();
  }

  link::link_channel::needs handlers;

 private:
  static constexpr std::size_t unsent_bytes_max = std::size_t{1} << 20;

  void keep_alive() {
    home_.post_after(consul_ping_interval, [weak = weak_from_this()] {
      if (const auto self = weak.lock(); self && self->stream_.is_open()) {
        self->protocol_->ping();
        self->flush();
        self->keep_alive();
      }
    });
  }

  void read() {
    stream_.wait_to_read([this, alive = shared_from_this()](const boost::system::error_code& why) {
      if (why || !stream_.is_open())
        return end();
      thread_local std::vector<char> buffer(std::size_t{16} << 10);
      const auto step = stream_.read(buffer);
      received_.append(buffer.data(), step.bytes);
      if (!completes(fault_area::rpc, "a Consul connection", [this] { deliver(); }))
        return end();
      // A peer that has only half-closed still gets its response.
      const bool has_ended = step.what == net::byte_stream::outcome::ended;
      is_ending_ = is_ending_ || (has_ended && !is_waiting_);
      flush();
      if (stream_.is_open() && !has_ended)
        read();
    });
  }

  void deliver() {
    m::LinkFrame frame;
    if (!protocol_->receive(std::exchange(received_, {}), frame))
      return end();
    is_waiting_ = is_waiting_ || !frame.requests().empty();
    // Every frame extends the connection's life, which a peer without a certificate must not.
    if (const auto on_frame = handlers.on_frame;
        on_frame && !(is_anonymous_ && frame.requests().empty()))
      on_frame(frame);
  }

  void flush() {
    if (protocol_->output.size() > unsent_bytes_max)
      return end_later();
    if (!stream_.is_open() || !writing_.empty())
      return;
    writing_.swap(protocol_->output);
    if (writing_.empty())
      return is_ending_ || protocol_->is_over() ? end_later() : void();
    boost::asio::async_write(
        stream_, boost::asio::buffer(writing_),
        [this, alive = shared_from_this()](const boost::system::error_code& why, std::size_t) {
          writing_.clear();
          why ? end() : flush();
        });
  }

  // The dispatcher must not lose a connection while it sends on it.
  void end_later() {
    home_.post([this, alive = shared_from_this()] { end(); });
  }

  void end() {
    close();
    if (const auto report = std::exchange(handlers.on_end, nullptr))
      report("EOF");
  }

  io_thread& home_;
  net::async_stream stream_;
  std::unique_ptr<plain_protocol> protocol_;
  std::string received_;
  std::string writing_;
  bool is_anonymous_;
  bool is_waiting_ = false;  // for a response
  bool is_ending_ = false;
};

template <class Connection>
class inbound_channel final : public link::link_channel {
 public:
  explicit inbound_channel(std::shared_ptr<Connection> state) : state_(std::move(state)) {
    state_->start();
  }
  ~inbound_channel() override {
    state_->close();
    state_->handlers = {};
  }
  inbound_channel(const inbound_channel&) = delete;
  inbound_channel& operator=(const inbound_channel&) = delete;

  void set_handlers(needs what) override { state_->handlers = std::move(what); }
  void send(m::LinkFrame& frame) override { state_->on_frame(frame); }
  bool is_backlogged() const override { return state_->is_backlogged(); }

 private:
  std::shared_ptr<Connection> state_;
};

std::unique_ptr<plain_protocol> protocol_for(link::consul_connection_type type,
                                             const inbound_caller& caller) {
  if (type == link::consul_connection_type::auto_encrypt)
    return std::make_unique<first_certificate_call>(caller);
  const auto note = [caller](const std::string& method) { caller.note_unserved(method); };
  return type == link::consul_connection_type::grpc ? refuse_grpc_calls(note)
                                                    : refuse_snapshot(note);
}

}  // namespace

std::unique_ptr<link::link_channel> make_inbound_channel(io_thread& home,
                                                         std::unique_ptr<net::byte_stream> stream,
                                                         const link::consul_opening& opening,
                                                         const inbound_options& options) {
  const inbound_caller caller{options, stream->peer().address};
  if (opening.type == link::consul_connection_type::yamux)
    return std::make_unique<inbound_channel<inbound_connection>>(
        std::make_shared<inbound_connection>(home, std::move(stream), caller));
  return std::make_unique<inbound_channel<plain_connection>>(std::make_shared<plain_connection>(
      home, std::move(stream), protocol_for(opening.type, caller), opening));
}

}  // namespace troupe::actors::consul
