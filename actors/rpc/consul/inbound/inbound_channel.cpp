#include "actors/rpc/consul/inbound/inbound_channel.hpp"

#include <map>
#include <utility>

#include "actors/rpc/consul/inbound/methods.hpp"
#include "actors/rpc/consul/session_socket.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/transport/link_failure.hpp"
#include "actors/runtime/isolation.hpp"

namespace troupe::actors::consul {

namespace {

class inbound_connection final : public session_socket {
 public:
  inbound_connection(io_thread& home, std::unique_ptr<net::byte_stream> stream)
      : session_socket(home.context(), std::move(stream), rpc_session::accepted(request_bytes_max)),
        home_(home) {}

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

  struct open_call {
    std::uint32_t stream = 0;
    std::uint64_t sequence = 0;
    const Message* empty_response = nullptr;
    result_encoder encode = nullptr;
  };

  // Consul pings too rarely for the listener's limit on silence.
  void keep_alive() {
    if (!is_open())
      return;
    ping();
    home_.post_after(m::limits::link_inbound_silence_max / 4,
                     [this, alive = shared_from_this()] { keep_alive(); });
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
        pack(0, cancel, frame);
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
    if (head["ServiceMethod"].bytes == "Status.Ping")
      return respond(call, to_bytes(object()));
    auto made = translate_call(head["ServiceMethod"].bytes, parts->items.at(1));
    if (!made)
      return respond(call, made.error());
    const auto& type = *find_request_type(std::string_view(made->request->GetDescriptor()->name()));
    const auto ticket = tickets_[stream] = new_query_ticket();
    if (type.blocks(*made->request))
      type.mutable_context(*made->request).set_ticket(ticket);
    call.empty_response = type.is.response;
    call.encode = std::move(made->encode);
    calls_[ticket] = std::move(call);
    pack(ticket, *made->request, frame);
  }

  static void pack(std::uint64_t ticket, const Message& request, m::LinkFrame& frame) {
    auto& added = *frame.add_requests();
    added.set_ticket(ticket);
    added.set_kind(request.GetDescriptor()->name());
    added.set_content(request.SerializeAsString());
  }

  void on_response(m::LinkAnswer& response) {
    const auto ended = calls_.extract(response.ticket());
    if (!ended)
      return;
    const auto& call = ended.mapped();
    tickets_.erase(call.stream);
    if (response.has_failure())
      return respond(call, link::decode_failure(response.failure()));
    const auto body = std::make_shared<call_result>(std::move(*response.mutable_content()));
    const auto work = [call, body] {
      const std::unique_ptr<Message> parsed(call.empty_response->New());
      if (!parsed->ParseFromString(**body) ||
          !completes(fault_area::rpc, "a response to Consul",
                     [&] { *body = encode_result(call.encode, *parsed); }))
        *body = internal_error();
    };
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
  std::map<std::uint64_t, open_call> calls_;        // by ticket
  std::map<std::uint32_t, std::uint64_t> tickets_;  // by stream
  bool was_backlogged_ = false;
  bool is_drained_ = false;
};

class inbound_channel final : public link::link_channel {
 public:
  explicit inbound_channel(std::shared_ptr<inbound_connection> state) : state_(std::move(state)) {}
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
  std::shared_ptr<inbound_connection> state_;
};

}  // namespace

std::unique_ptr<link::link_channel> make_inbound_channel(io_thread& home,
                                                         std::unique_ptr<net::byte_stream> stream) {
  auto state = std::make_shared<inbound_connection>(home, std::move(stream));
  state->start();
  return std::make_unique<inbound_channel>(std::move(state));
}

}  // namespace troupe::actors::consul
