#include "gateway/grpc/server.hpp"

#include <algorithm>
#include <filesystem>
#include <latch>
#include <utility>

#include <sys/resource.h>
#include <sys/un.h>

#include "actors/net/listener.hpp"
#include "gateway/grpc/connection.hpp"
#include "gateway/grpc/limits.hpp"
#include "messages/limit_reached.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::grpc {

namespace {

using messages::result;

constexpr std::string_view unix_scheme = "unix://";

// The other half is left to the HTTP API, checks and Raft.
std::size_t connections_allowed() {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  return std::clamp<std::size_t>(files.rlim_cur / 2, 1, limits::grpc_connections_max);
}

messages::failure cannot_listen(const std::string& where, const std::string& why) {
  return {messages::errc::io, "cannot listen on " + where + ": " + why};
}

// A listener, and its socket file, if it has one.
struct bound_address {
  bound_address(boost::asio::io_context& io, actors::net::listener_settings settings)
      : listener(io, std::move(settings)) {}
  bound_address(const bound_address&) = delete;
  bound_address& operator=(const bound_address&) = delete;
  ~bound_address() {
    std::error_code ignored;
    if (!socket_file.empty())
      std::filesystem::remove(socket_file, ignored);
  }

  result<void> open_tcp(const std::string& address, std::uint16_t port) {
    boost::system::error_code why;
    const auto ip = boost::asio::ip::make_address(address, why);
    if (!why)
      why = listener.open({ip, port});
    if (why)
      return cannot_listen(messages::host_port(address, std::to_string(port)), why.message());
    return {};
  }

  result<void> open_unix(const std::string& address, const socket_file_rights& rights) {
    const auto path = address.substr(unix_scheme.size());
    if (path.empty() || path.size() >= sizeof(sockaddr_un::sun_path))
      return cannot_listen(address, "the path is empty or too long");
    std::error_code ignored;
    if (std::filesystem::is_socket(path, ignored))
      std::filesystem::remove(path, ignored);
    result<void> has_rights;
    const auto why = listener.open(path, [&] {
      socket_file = path;
      has_rights = give_rights(path, rights);
      return has_rights.has_value();
    });
    if (why)
      return cannot_listen(address, has_rights ? why.message() : has_rights.error().detail);
    return {};
  }

  actors::net::listener listener;
  std::string socket_file;
};

// Carries a socket from the listener to where its protocol is decided.
class undecided_stream final : public actors::net::byte_stream {
 public:
  using byte_stream::byte_stream;
  actors::net::connected_socket take_socket() { return std::move(socket_); }

  step read(std::span<char> /*into*/) override { return {.what = outcome::ended}; }
  step write(std::span<const std::string_view> /*pieces*/) override {
    return {.what = outcome::ended};
  }
  void end_writing() override {}
  bool holds_unread() const override { return false; }
};

connection_context make_connection_context(actors::io_thread& thread,
                                           keepalive_settings keepalive) {
  auto& metrics = actors::process_metrics();
  auto& open =
      metrics.gauge({"grpc.server.connections"}, "Open connections to the gRPC listeners.");
  session_context sessions;
  sessions.streams = &metrics.gauge({"grpc.server.streams"}, "Open gRPC calls.");
  sessions.calls = &metrics.counter({"grpc.server.request.count"}, "gRPC calls received.");
  return {thread.context(), keepalive, std::move(sessions), open};
}

}  // namespace

struct server::parts {
  parts(actors::io_thread& thread, keepalive_settings keepalive, socket_file_rights of_files)
      : home(thread),
        rights(std::move(of_files)),
        context(make_connection_context(thread, keepalive)) {}

  actors::net::listener_settings settings_of(const actors::net::stream_maker& make_stream) {
    return {.connections_max = connections_allowed(),
            .connections_per_client_max = static_cast<int>(limits::grpc_connections_per_client_max),
            .counts = counts,
            .make_stream = make_stream,
            .on_connected =
                [this](std::unique_ptr<actors::net::byte_stream> stream) {
                  std::make_shared<connection>(context, std::move(stream))->start();
                },
            .on_crowd =
                [this](actors::net::byte_stream& /*refused*/) {
                  if (context.open.size() >= connections_allowed())
                    messages::limit_reached<"grpc_connections_max">();
                  else
                    messages::limit_reached<"grpc_connections_per_client_max">();
                }};
  }

  actors::net::listener_settings shared_settings_of(const actors::net::stream_maker& make_stream,
                                                    const actors::net::socket_claim& claim) {
    auto settings = settings_of(make_stream);
    const auto decide = [serve = settings.on_connected, make_stream, claim, open = is_listening](
                            actors::net::connected_socket socket,
                            const actors::net::first_bytes& first) {
      if (!*open || claim(socket, first))
        return;
      if (auto stream = make_stream(std::move(socket)))
        serve(std::move(stream));
    };
    settings.make_stream = [](actors::net::connected_socket socket) {
      return std::make_unique<undecided_stream>(std::move(socket));
    };
    settings.on_connected = [this, decide](std::unique_ptr<actors::net::byte_stream> stream) {
      peek_first_bytes(context.io, static_cast<undecided_stream&>(*stream).take_socket(),
                       limits::grpc_handshake_timeout, decide);
    };
    return settings;
  }

  void close_listeners() {
    *is_listening = false;
    addresses.clear();
  }

  void run_at_home(const std::function<void()>& work) {
    std::latch done(1);
    home.post([&] {
      work();
      done.count_down();
    });
    done.wait();
  }

  actors::io_thread& home;
  socket_file_rights rights;
  connection_context context;
  std::shared_ptr<actors::net::client_counts> counts =
      std::make_shared<actors::net::client_counts>();
  std::vector<std::unique_ptr<bound_address>> addresses;
  // Undecided connections may outlive the server.
  std::shared_ptr<bool> is_listening = std::make_shared<bool>(true);
};

server::server(actors::io_thread& home, keepalive_settings keepalive, socket_file_rights rights)
    : parts_(std::make_unique<parts>(home, keepalive, std::move(rights))) {}

server::~server() {
  parts_->run_at_home([this] {
    parts_->close_listeners();
    auto& context = parts_->context;
    for (const auto& each : std::exchange(context.open, {}))
      each->shut_down();
    context.sessions.methods.clear();
  });
}

result<void> server::listen(const std::vector<std::string>& addresses, std::uint16_t port,
                            const actors::net::stream_maker& make_stream,
                            const actors::net::socket_claim& claim) {
  std::vector<std::unique_ptr<bound_address>> opened;
  for (const auto& address : addresses) {
    auto& made = *opened.emplace_back(std::make_unique<bound_address>(
        parts_->context.io,
        claim ? parts_->shared_settings_of(make_stream, claim) : parts_->settings_of(make_stream)));
    auto done = address.starts_with(unix_scheme) ? made.open_unix(address, parts_->rights)
                                                 : made.open_tcp(address, port);
    if (!done)
      return done;
  }
  std::ranges::move(opened, std::back_inserter(parts_->addresses));
  return {};
}

void server::start(method_table methods) {
  parts_->run_at_home([&] {
    parts_->context.sessions.methods = std::move(methods);
    for (const auto& each : parts_->addresses)
      each->listener.start();
  });
}

void server::stop_listening() {
  parts_->run_at_home([this] { parts_->close_listeners(); });
}

}  // namespace troupe::gateway::grpc
