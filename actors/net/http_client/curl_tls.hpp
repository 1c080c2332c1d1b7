// How libcurl's TLS connections are verified. Private to this folder.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <curl/curl.h>
#include <openssl/ssl.h>

#include "actors/net/tls_context.hpp"

namespace troupe::actors::http_client {

// A CURLOPT_SSL_CTX_FUNCTION for libcurl's own verification: it also requires a SAN.
CURLcode require_san_in_context(CURL* easy, void* context, void* unused);

// Moves each TLS connection of a transfer to a net::tls_context as its handshake starts, so that
// trust, client certificate and verification are those of the program's other connections.
class tls_handover {
 public:
  // `server_names`: one for each handshake, in order; an https proxy's comes first.
  tls_handover(std::shared_ptr<const net::tls_context> context,
               std::vector<std::string> server_names)
      : context_(std::move(context)), server_names_(std::move(server_names)) {}

  // A CURLOPT_SSL_CTX_FUNCTION. `self` outlives the connections.
  static CURLcode prepare(CURL* easy, void* context, void* self);

  // A new connection needs all handshakes again.
  void on_new_connection() {
    handshakes_ = 0;
    error_.clear();
  }

  // libcurl's own verification is off, so no request may be sent unless this is true.
  bool is_complete() const { return handshakes_ == server_names_.size() && error_.empty(); }
  // Why TLS failed, in Go's words. Empty: it did not.
  const std::string& error() const { return error_; }

 private:
  static void on_start(const SSL* connection, int where, int value);
  static void on_progress(const SSL* connection, int where, int value);
  bool adopt(SSL* connection);

  std::shared_ptr<const net::tls_context> context_;
  std::vector<std::string> server_names_;
  std::size_t handshakes_ = 0;
  std::string error_;
};

}  // namespace troupe::actors::http_client
