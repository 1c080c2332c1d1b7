// TLS over a probe's connection. Contexts and verification are those of actors/net.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "actors/health_prober/probes/byte_stream.hpp"
#include "actors/health_prober/probes/probe_run.hpp"

namespace troupe::actors {

struct tls_options {
  bool verify = true;
  std::string server_name;             // expected in the certificate and sent as SNI
  std::vector<std::string> protocols;  // ALPN, best first; empty: none
};

struct tls_session {
  std::shared_ptr<byte_stream> stream;  // null: see error
  std::string protocol;                 // that the peer chose; "": none
  std::string error;
};

// Over the run's connected socket.
boost::asio::awaitable<tls_session> start_tls(std::shared_ptr<probe_run> run, tls_options options);

// Inside a session that start_tls() made: to a server behind a proxy that itself is asked by TLS.
boost::asio::awaitable<tls_session> start_tls_inside(std::shared_ptr<probe_run> run,
                                                     std::shared_ptr<byte_stream> outer,
                                                     tls_options options);

}  // namespace troupe::actors
