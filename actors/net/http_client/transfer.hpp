// One request at a time on libcurl, on a connection of its own. It never blocks: its owner waits
// for one descriptor, in whatever way suits it. This is the only place that configures libcurl.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/net/http_client/transport.hpp"
#include "actors/net/tls_context.hpp"
#include "actors/system/target_url.hpp"
#include "messages/result.hpp"

namespace troupe::actors::http_client {

using header_list = std::vector<std::pair<std::string, std::string>>;

// The entry of response::headers that holds "200 OK". No header can have this name.
inline constexpr const char* status_line_key = ":status";

struct transfer_options {
  // Trust, client certificate and verification rules, also for an https proxy.
  std::shared_ptr<const net::tls_context> tls = nullptr;
  std::string server_name = {};  // with `tls`: for SNI and verification; empty: the URL's host
  std::string ca_file = {};      // without `tls`: see curl_options

  std::string unix_socket = {};          // in place of the URL's host and port
  std::optional<target_url> proxy = {};  // overrides request::may_use_proxy
  bool may_use_http2 = false;            // with TLS only
  header_list headers = {};              // besides the request's; sent as written, and may repeat
  // Errors in the words of Go's net/http, and none of libcurl's default headers.
  bool imitates_go = false;

  // Receives the body, without a size limit, in place of response::body. False ends the transfer
  // with the response so far.
  std::function<bool(const response& head, std::string_view piece)> on_body = nullptr;
  // A connection that ends or times out after the response's head is no failure.
  bool accepts_partial_body = false;
};

class transfer {
 public:
  // A timeout of zero in the request means none.
  static messages::result<std::unique_ptr<transfer>> start(request sent, transfer_options options);
  ~transfer();  // cancels
  transfer(const transfer&) = delete;
  transfer& operator=(const transfer&) = delete;

  // After the outcome: another request to the same server, with the same options. It reuses the
  // connection if that is still open.
  messages::result<void> restart(request sent);

  // Of the response so far; 0: none.
  int status() const;
  // Readable when advance() has work to do.
  int descriptor() const;
  // Returns the outcome once, at the end. Fails as transport::send() does.
  std::optional<messages::result<response>> advance();
  // Go's error for a transfer that its owner gives up now, with this cause.
  std::string interruption_text(std::string_view cause) const;

 private:
  class state;
  explicit transfer(std::unique_ptr<state> started);

  std::unique_ptr<state> state_;
};

// Without the user and password.
std::string url_text(const target_url& url);

// The value of an Authorization header for "user:password".
std::string basic_credentials(std::string_view user_info);

}  // namespace troupe::actors::http_client
