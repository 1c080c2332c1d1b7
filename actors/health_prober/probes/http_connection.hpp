// The way to an HTTP server: there directly or by a proxy, with TLS where the URL says so.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "actors/health_prober/probes/byte_stream.hpp"
#include "actors/health_prober/probes/probe_run.hpp"
#include "actors/health_prober/probes/tls.hpp"
#include "actors/system/target_url.hpp"

namespace troupe::actors {

struct http_connection {
  std::shared_ptr<byte_stream> stream;  // null: see error
  bool is_http2 = false;                // as the server chose
  std::string error;                    // in Go's words
};

// `tls` is for the server; a proxy that is itself asked by TLS has to prove its own name.
boost::asio::awaitable<http_connection> connect_http(std::shared_ptr<probe_run> run, target_url url,
                                                     std::optional<target_url> proxy,
                                                     tls_options tls);

// Whether the proxy is told the whole URL, request by request, instead of leading a connection
// through.
bool forwards_requests(const target_url& proxy, const target_url& url);

// The value of an Authorization header.
std::string basic_authorization(const std::string& user_info);

}  // namespace troupe::actors
