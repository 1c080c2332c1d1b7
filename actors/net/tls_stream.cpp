#include "actors/net/tls_stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <boost/asio/error.hpp>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include "actors/net/tls_verify.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors::net {

namespace {

using boost::system::error_code;

// Of a record: more are written one by one.
constexpr std::size_t gathered_bytes_max = 16'384;
constexpr std::size_t discarded_bytes_max = 131'072;  // twice HTTP/2's initial window
constexpr char first_byte_of_tls = 0x16;
constexpr const char* unknown_ca_remedy =
    "; the client does not trust this agent's CA: update its CA file (Envoy: -grpc-ca-file) and "
    "restart it. The built-in CA's roots are at /v1/connect/ca/roots?pem=true";

// Why a peer is not believed, or what it said that is no TLS.
class tls_errors final : public boost::system::error_category {
 public:
  static constexpr int of_certificates = 1 << 16;

  const char* name() const noexcept override { return "tls"; }
  std::string message(int value) const override {
    if (value >= of_certificates)
      return verification_summary(value - of_certificates);
    if (value == SSL_R_WRONG_VERSION_NUMBER)
      return "tls: first record does not look like a TLS handshake";
    const auto* text =
        ERR_reason_error_string(ERR_PACK(ERR_LIB_SSL, 0, static_cast<unsigned long>(value)));
    return std::string("tls: ") + (text == nullptr ? "protocol error" : text);
  }
};
const tls_errors tls_category;

log_limit handshakes_told;
log_limit plain_told;

class tls_stream final : public byte_stream {
 public:
  tls_stream(connected_socket socket, std::shared_ptr<const tls_context> context, tls_side side,
             std::function<bool()> refuses_plain)
      : byte_stream(std::move(socket)),
        context_(std::move(context)),
        ssl_(context_ ? SSL_new(context_->native()) : nullptr),
        side_(side),
        refuses_plain_(std::move(refuses_plain)) {
    if (ssl_ == nullptr)
      return;
    SSL_set_fd(ssl_, descriptor());
    if (side == tls_side::accepts)
      SSL_set_accept_state(ssl_);
    else
      SSL_set_connect_state(ssl_);
  }
  ~tls_stream() override { SSL_free(ssl_); }

  // A name that cannot be sent as SNI is still required of the certificate.
  void expect_server(const std::string& name, rejection_handler on_rejection) {
    on_rejection_ = std::move(on_rejection);
    if (ssl_ != nullptr && !name.empty())
      expect_server_name(ssl_, name);
  }

  // Saves 34 kB while it is idle, for an allocation with each read and write.
  void release_idle_buffers() {
    if (ssl_ != nullptr)
      SSL_set_mode(ssl_, SSL_MODE_RELEASE_BUFFERS);
  }

  // OpenSSL decodes the client's certificate a second time to make a ticket.
  void issue_no_ticket() {
    if (ssl_ != nullptr)
      SSL_set_num_tickets(ssl_, 0);
  }

  step read(std::span<char> into) override {
    if (const auto begun = begin(); begun.what != outcome::done)
      return begun;
    if (is_plain_)
      return judge_plain(::recv(descriptor(), into.data(), into.size(), 0), !into.empty(),
                         outcome::wants_read);
    ERR_clear_error();
    std::size_t bytes = 0;
    if (SSL_read_ex(ssl_, into.data(), into.size(), &bytes) == 1) {
      lacks_more_ = false;
      return {.bytes = bytes};
    }
    const auto why = judge(SSL_get_error(ssl_, 0));
    lacks_more_ = why.what == outcome::wants_read;
    return why;
  }

  step write(std::span<const std::string_view> pieces) override {
    if (const auto begun = begin(); begun.what != outcome::done)
      return begun;
    if (is_plain_)
      return write_plain(pieces);
    gather(pieces);
    if (gathered_.empty())
      return {};
    ERR_clear_error();
    std::size_t bytes = 0;
    if (SSL_write_ex(ssl_, gathered_.data(), gathered_.size(), &bytes) != 1)
      return judge(SSL_get_error(ssl_, 0));
    gathered_.clear();
    if ((SSL_get_mode(ssl_) & SSL_MODE_RELEASE_BUFFERS) != 0)
      gathered_.shrink_to_fit();
    return {.bytes = bytes};
  }

  void end_writing() override {
    if (ssl_ != nullptr && is_shaken_ && !is_plain_ && !has_failed_) {
      ERR_clear_error();
      SSL_shutdown(ssl_);
    }
    ::shutdown(descriptor(), SHUT_WR);
  }
  // Half a record is of no use before the rest has come.
  bool holds_unread() const override {
    return ssl_ != nullptr && !lacks_more_ && !rejected_for_ && SSL_has_pending(ssl_) == 1;
  }
  bool is_http2() const override {
    const unsigned char* name = nullptr;
    unsigned size = 0;
    if (ssl_ != nullptr)
      SSL_get0_alpn_selected(ssl_, &name, &size);
    return std::string_view(reinterpret_cast<const char*>(name), size) == "h2";
  }

 private:
  static step ended(error_code why) { return {.what = outcome::ended, .why = why}; }

  // Up to where bytes may travel: what kind of stream it is, and the handshake.
  step begin() {
    if (is_shaken_)
      return {};
    if (rejected_for_)
      return await_close();
    if (refuses_plain_ && !is_decided_) {
      if (const auto decided = decide(); decided.what != outcome::done)
        return decided;
      if (is_plain_)
        return {};
    }
    if (ssl_ == nullptr)
      return ended(boost::asio::error::no_memory);
    ERR_clear_error();
    BIO* output = SSL_get_wbio(ssl_);
    if (side_ == tls_side::accepts && output != nullptr) {
      BIO_set_callback_arg(output, reinterpret_cast<char*>(this));
      BIO_set_callback_ex(output, delay_alert);
    }
    const int status = SSL_do_handshake(ssl_);
    if (output != nullptr)
      BIO_set_callback_ex(output, nullptr);
    if (status != 1) {
      const auto failed = judge_handshake(SSL_get_error(ssl_, 0));
      if (!delays_alert_ || failed.what != outcome::ended)
        return failed;
      rejected_for_ = failed.why;
      return await_close();
    }
    is_shaken_ = true;
    learn_names();
    return {};
  }

  // With TLS 1.3 a client has finished its handshake when its certificate is rejected. Go's HTTP/2
  // client reports the alert only if it has sent its request by then, so the kernel holds the alert
  // back for 200 ms.
  static long delay_alert(BIO* output, int operation, const char*, std::size_t, int, long,
                          int status, std::size_t*) {
    auto& self = *reinterpret_cast<tls_stream*>(BIO_get_callback_arg(output));
    if (operation == BIO_CB_WRITE && ERR_peek_error() != 0 && self.is_http2()) {
      const int on = 1;
      self.delays_alert_ =
          ::setsockopt(self.descriptor(), IPPROTO_TCP, TCP_CORK, &on, sizeof on) == 0;
    }
    return status;
  }

  // Closing first would reset the connection, and lose the alert. The handshake timeout still runs.
  step await_close() {
    std::array<char, 4096> discarded{};
    while (discarded_bytes_ < discarded_bytes_max) {
      const auto read = judge_plain(::recv(descriptor(), discarded.data(), discarded.size(), 0),
                                    true, outcome::wants_read);
      if (read.what == outcome::wants_read)
        return read;
      if (read.what == outcome::ended)
        break;
      discarded_bytes_ += read.bytes;
    }
    return ended(rejected_for_);
  }

  step decide() {
    char first = 0;
    const auto bytes = ::recv(descriptor(), &first, 1, MSG_PEEK);
    if (bytes <= 0)
      return judge_plain(bytes, true, outcome::wants_read);
    is_decided_ = true;
    if (first == first_byte_of_tls)
      return {};
    if (refuses_plain_()) {
      if (plain_told.may_tell())
        log::warn(
            "tls: rejected non-TLS connection from {}: verify_incoming is set; enable "
            "verify_outgoing on that agent",
            peer().text());
      return ended(boost::asio::error::connection_refused);
    }
    is_plain_ = is_shaken_ = true;
    return {};
  }

  step judge_handshake(int what) {
    const auto verified = SSL_get_verify_result(ssl_);
    const auto reason = ERR_GET_REASON(ERR_peek_error());
    auto outcome_of_it = judge(what);
    if (outcome_of_it.what != outcome::ended)
      return outcome_of_it;
    const auto rejection = verification_error(ssl_);
    if (!rejection.empty() && on_rejection_)
      std::exchange(on_rejection_, nullptr)(peer(), rejection);
    if (!rejection.empty())
      outcome_of_it.why = {static_cast<int>(verified) + tls_errors::of_certificates, tls_category};
    if (side_ == tls_side::accepts && outcome_of_it.why != boost::asio::error::eof &&
        handshakes_told.may_tell())
      log::warn("tls: handshake with {} failed: {}{}", peer().text(),
                rejection.empty() ? outcome_of_it.why.message() : rejection,
                reason == SSL_R_TLSV1_ALERT_UNKNOWN_CA ? unknown_ca_remedy : "");
    if (side_ == tls_side::accepts && reason == SSL_R_HTTP_REQUEST) {
      constexpr std::string_view answer =
          "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
      ::send(descriptor(), answer.data(), answer.size(), MSG_NOSIGNAL);
    }
    return outcome_of_it;
  }

  step judge(int what) {
    has_failed_ = has_failed_ || what == SSL_ERROR_SYSCALL || what == SSL_ERROR_SSL;
    switch (what) {
      case SSL_ERROR_WANT_READ:
        return {.what = outcome::wants_read};
      case SSL_ERROR_WANT_WRITE:
        return {.what = outcome::wants_write};
      case SSL_ERROR_ZERO_RETURN:
        return ended(boost::asio::error::eof);
      case SSL_ERROR_SYSCALL:
        if (errno != 0)
          return ended({errno, boost::system::system_category()});
        return ended(boost::asio::error::eof);
      default:
        return ended({ERR_GET_REASON(ERR_peek_error()), tls_category});
    }
  }

  static step judge_plain(ssize_t bytes, bool wanted_some, outcome otherwise) {
    if (bytes == 0 && wanted_some)
      return ended(boost::asio::error::eof);
    if (bytes >= 0)
      return {.bytes = static_cast<std::size_t>(bytes)};
    if (errno == EAGAIN || errno == EINTR)
      return {.what = otherwise};
    return ended({errno, boost::system::system_category()});
  }

  step write_plain(std::span<const std::string_view> pieces) {
    const auto first = std::ranges::find_if(pieces, [](auto each) { return !each.empty(); });
    if (first == pieces.end())
      return {};
    return judge_plain(::send(descriptor(), first->data(), first->size(), MSG_NOSIGNAL), false,
                       outcome::wants_write);
  }

  // One record for a head and its body. What was not taken is tried again as it was, for a part of
  // it may be on its way.
  void gather(std::span<const std::string_view> pieces) {
    if (!gathered_.empty())
      return;
    for (const auto piece : pieces) {
      gathered_.append(piece.substr(0, gathered_bytes_max - gathered_.size()));
      if (gathered_.size() == gathered_bytes_max)
        return;
    }
  }

  void learn_names() {
    socket_.peer.is_sealed = true;
    X509* certificate = SSL_get0_peer_certificate(ssl_);
    if (certificate == nullptr || SSL_get_verify_result(ssl_) != X509_V_OK)
      return;
    socket_.peer.has_certificate = true;
    auto* names = static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
    for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
      const auto* name = sk_GENERAL_NAME_value(names, i);
      if (name->type != GEN_DNS && name->type != GEN_URI)
        continue;
      std::string text(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.ia5)),
                       static_cast<std::size_t>(ASN1_STRING_length(name->d.ia5)));
      // Both kinds share one list, so neither may pose as the other.
      if ((name->type == GEN_URI) == (text.find(':') != std::string::npos))
        socket_.peer.names.push_back(std::move(text));
    }
    GENERAL_NAMES_free(names);
  }

  std::shared_ptr<const tls_context> context_;
  SSL* ssl_;
  tls_side side_;
  std::function<bool()> refuses_plain_;  // unset: it is sealed in any case
  rejection_handler on_rejection_;
  bool has_failed_ = false;  // OpenSSL forbids a shutdown after that
  bool is_decided_ = false;
  bool is_plain_ = false;
  bool is_shaken_ = false;
  bool lacks_more_ = false;  // the last read found no whole record
  bool delays_alert_ = false;
  error_code rejected_for_;
  std::size_t discarded_bytes_ = 0;
  std::string gathered_;
};

}  // namespace

stream_maker accept_tls(current_tls context) {
  return [context = std::move(context)](connected_socket socket) {
    return std::make_unique<tls_stream>(std::move(socket), context->load(), tls_side::accepts,
                                        nullptr);
  };
}

stream_maker accept_tls_or_plain(current_tls context, std::function<bool()> refuses_plain) {
  return [context = std::move(context),
          refuses_plain = std::move(refuses_plain)](connected_socket socket) {
    auto stream = std::make_unique<tls_stream>(std::move(socket), context->load(),
                                               tls_side::accepts, refuses_plain);
    stream->release_idle_buffers();  // the RPC port has a connection from every agent
    stream->issue_no_ticket();       // dial_tls resumes no session
    return stream;
  };
}

stream_maker dial_tls(current_tls context, std::string server_name,
                      rejection_handler on_rejection) {
  return [context = std::move(context), server_name = std::move(server_name),
          on_rejection = std::move(on_rejection)](connected_socket socket) {
    auto stream =
        std::make_unique<tls_stream>(std::move(socket), context->load(), tls_side::dials, nullptr);
    stream->expect_server(server_name, on_rejection);
    return stream;
  };
}

messages::error_reason handshake_reason(const error_code& why) {
  using enum messages::error_reason;
  if (why.category() == tls_category && why.value() >= tls_errors::of_certificates)
    return certificate_unverified;
  const bool is_rejected =
      why == boost::asio::error::eof || why == boost::asio::error::connection_reset ||
      why == error_code(SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL, tls_category) ||
      why == error_code(SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED, tls_category);
  return is_rejected ? handshake_rejected : handshake_failed;
}

}  // namespace troupe::actors::net
