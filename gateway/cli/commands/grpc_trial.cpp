// One trial connection to a gRPC listener, as far as the server's first HTTP/2 frame.
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <memory>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include "actors/net/tls_verify.hpp"
#include "gateway/cli/commands/grpc_listener.hpp"
#include "gateway/cli/commands/trial_socket.hpp"

namespace troupe::gateway::cli {

namespace {

using namespace std::string_view_literals;

// With an empty SETTINGS frame.
constexpr auto http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"sv;
using frame_header = std::array<char, 9>;

bool is_settings_frame(const frame_header& header) {
  return header[0] == 0 && header[3] == 4;
}

messages::failure trial_unreachable(int number) {
  return {messages::errc::unavailable, std::strerror(number)};
}

messages::result<void> try_plaintext(const xds::bootstrap_address& address) {
  const trial_socket socket(address);
  if (socket.error() != 0)
    return trial_unreachable(socket.error());
  frame_header header{};
  ::send(socket.descriptor(), http2_preface.data(), http2_preface.size(), MSG_NOSIGNAL);
  if (::recv(socket.descriptor(), header.data(), header.size(), MSG_WAITALL) < 0 && errno == EAGAIN)
    return trial_unreachable(ETIMEDOUT);
  if (is_settings_frame(header))
    return {};
  return messages::failure{messages::errc::failed, "it does not speak gRPC. Is it the HTTP port?"};
}

// errc::forbidden: the server speaks TLS, and one side rejected the other's certificate.
messages::failure tls_trial_failure(const SSL* connection, int returned) {
  const int kind = SSL_get_error(connection, returned);
  if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE)
    return trial_unreachable(ETIMEDOUT);
  if (const auto why = actors::net::verification_error(connection); !why.empty())
    return {messages::errc::forbidden,
            fmt::format("its certificate was rejected: {}. Check -grpc-ca-file and "
                        "-grpc-tls-server-name.",
                        why)};
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  const std::string why = reason != nullptr ? reason : "connection closed";
  if (SSL_get0_peer_certificate(connection) != nullptr)
    return {
        messages::errc::forbidden,
        fmt::format("it ended the TLS connection ({}). If the agent has verify_incoming for "
                    "gRPC, set -grpc-client-cert and -grpc-client-key to a certificate of its CA.",
                    why)};
  return {messages::errc::failed, "the TLS handshake failed: " + why};
}

messages::result<void> try_tls(const xds::bootstrap_address& address,
                               const actors::net::tls_settings& settings, const std::string& name) {
  const auto context = actors::net::tls_context::make(settings, actors::net::tls_side::dials);
  if (!context)
    return messages::failure{messages::errc::forbidden, context.error().detail};
  const trial_socket socket(address);
  if (socket.error() != 0)
    return trial_unreachable(socket.error());
  const std::unique_ptr<SSL, decltype(&SSL_free)> connection(SSL_new((*context)->native()),
                                                             SSL_free);
  constexpr std::array<unsigned char, 3> alpn{2, 'h', '2'};
  if (!connection || SSL_set_fd(connection.get(), socket.descriptor()) != 1 ||
      SSL_set_alpn_protos(connection.get(), alpn.data(), alpn.size()) != 0 ||
      (!name.empty() && !actors::net::expect_server_name(connection.get(), name)))
    return messages::failure{messages::errc::forbidden, "cannot set up TLS for the name " + name};
  ERR_clear_error();
  if (const int done = SSL_connect(connection.get()); done != 1)
    return tls_trial_failure(connection.get(), done);
  // TLS 1.3 reports a rejected client certificate only now.
  SSL_write(connection.get(), http2_preface.data(), http2_preface.size());
  frame_header header{};
  if (const int done = SSL_read(connection.get(), header.data(), header.size()); done <= 0)
    return tls_trial_failure(connection.get(), done);
  if (is_settings_frame(header))
    return {};
  return messages::failure{messages::errc::failed, "it does not speak gRPC. Is it the HTTPS port?"};
}

messages::result<void> try_as_configured(const grpc_target& target) {
  if (!target.tls)
    return try_plaintext(target.address);
  actors::net::tls_settings settings;
  settings.more_authorities = target.tls->ca_pem;
  settings.system_roots = actors::net::system_trust::never;
  settings.cert_file = target.tls->cert_file;
  settings.key_file = target.tls->key_file;
  const auto& names = target.tls->names;
  auto first = try_tls(target.address, settings, names.empty() ? "" : names.front());
  for (std::size_t i = 1; !first && i < names.size(); ++i) {
    if (first.error().code == messages::errc::forbidden &&
        try_tls(target.address, settings, names[i]))
      return {};
  }
  return first;
}

// Why the listener failed, if it does respond the other way.
std::string wrong_transport(const grpc_target& target) {
  if (target.tls)
    return try_plaintext(target.address)
               ? "it is plaintext. Use http://, or the agent's ports.grpc_tls."
               : "";
  actors::net::tls_settings anybody;
  anybody.believes_anybody = true;  // nothing is sent but the preface
  const auto tried = try_tls(target.address, anybody, "");
  return tried || tried.error().code == messages::errc::forbidden
             ? "it expects TLS. Use https:// and -grpc-ca-file, or the agent's ports.grpc."
             : "";
}

}  // namespace

messages::result<void> try_grpc_listener(const grpc_target& target) {
  const auto previous = std::signal(SIGPIPE, SIG_IGN);
  const auto tried = try_as_configured(target);
  const bool is_unexplained = !tried && tried.error().code == messages::errc::failed;
  const auto cause = is_unexplained ? wrong_transport(target) : "";
  std::signal(SIGPIPE, previous);
  if (tried)
    return {};
  const bool is_unreachable = tried.error().code == messages::errc::unavailable;
  return messages::failure{
      is_unreachable ? messages::errc::unavailable : messages::errc::bad_request,
      fmt::format("Cannot use the gRPC listener at {}: {}", target.url,
                  cause.empty() ? tried.error().detail : cause)};
}

}  // namespace troupe::gateway::cli
