#include "actors/health_prober/probes/tls.hpp"

#include <utility>

#include <boost/asio/ssl/error.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "actors/net/tls_verify.hpp"
#include "actors/system/go_words.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

using tls_over_tcp = asio::ssl::stream<tcp::socket&>;

tls_session no_session(std::string error) {
  return {nullptr, "", std::move(error)};
}

bool offer(SSL* ssl, const std::vector<std::string>& protocols) {
  std::string list;
  for (const auto& protocol : protocols)
    list += static_cast<char>(protocol.size()) + protocol;
  return list.empty() ||
         SSL_set_alpn_protos(ssl, reinterpret_cast<const unsigned char*>(list.data()),
                             static_cast<unsigned>(list.size())) == 0;
}

std::string chosen_protocol(SSL* ssl) {
  const unsigned char* name = nullptr;
  unsigned bytes = 0;
  SSL_get0_alpn_selected(ssl, &name, &bytes);
  return {reinterpret_cast<const char*>(name), bytes};
}

std::string handshake_words(SSL* ssl, const error_code& error) {
  if (auto rejection = net::verification_error(ssl); !rejection.empty())
    return rejection;
  const auto reason = static_cast<unsigned long>(error.value());
  if (error.category() == asio::error::get_ssl_category() &&
      ERR_GET_REASON(reason) == SSL_R_WRONG_VERSION_NUMBER)
    return "tls: first record does not look like a TLS handshake";
  if (error == asio::error::eof || error == asio::ssl::error::stream_truncated)
    return "EOF";
  return error.category() == asio::error::get_ssl_category() ? "tls: " + go_words(error)
                                                             : go_words(error);
}

// `lower` lives as long as the run or `owner` does.
template <class Lower>
asio::awaitable<tls_session> shake_hands(std::shared_ptr<probe_run> run,
                                         std::shared_ptr<byte_stream> owner, Lower& lower,
                                         tls_options options) {
  struct owning_stream : layered_stream<asio::ssl::stream<Lower&>> {
    using layered_stream<asio::ssl::stream<Lower&>>::layered_stream;
    std::shared_ptr<byte_stream> outer;
    std::shared_ptr<const net::tls_context> context;
  };
  const auto context = run->environment().tls_context(options.verify);
  if (!context)
    co_return no_session(context.error().detail);
  ERR_clear_error();
  SSL* ssl = SSL_new((*context)->native());
  if (ssl == nullptr)
    co_return no_session("tls: out of memory");
  const auto made = std::make_shared<owning_stream>(lower, ssl);  // which frees it
  made->outer = std::move(owner);
  made->context = *context;
  if (!options.verify)
    SSL_set_verify(ssl, SSL_VERIFY_NONE, nullptr);
  // An empty name would accept any certificate of a trusted CA.
  const bool has_name = options.server_name.empty()
                            ? !options.verify
                            : net::expect_server_name(ssl, options.server_name);
  if (!has_name || !offer(ssl, options.protocols))
    co_return no_session("tls: invalid server name");
  error_code error;
  std::tie(error) =
      co_await made->layer().async_handshake(asio::ssl::stream_base::client, as_result);
  if (error)
    co_return no_session(handshake_words(ssl, error));
  tls_session session;
  session.stream = made;
  session.protocol = chosen_protocol(ssl);
  co_return session;
}

}  // namespace

asio::awaitable<tls_session> start_tls(std::shared_ptr<probe_run> run, tls_options options) {
  auto& socket = run->socket();
  return shake_hands(std::move(run), nullptr, socket, std::move(options));
}

asio::awaitable<tls_session> start_tls_inside(std::shared_ptr<probe_run> run,
                                              std::shared_ptr<byte_stream> outer,
                                              tls_options options) {
  auto& stream = dynamic_cast<layered_stream<tls_over_tcp>&>(*outer).layer();
  return shake_hands(std::move(run), std::move(outer), stream, std::move(options));
}

}  // namespace troupe::actors
