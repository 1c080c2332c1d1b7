// What all probes of one thread share: the io_context they run in, lookups of names, the proxies of
// the process's environment, and the TLS contexts, which are dear (a store of root certificates is
// some megabytes) and made when first needed.
#pragma once

#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "actors/net/http_client/proxy_rules.hpp"
#include "actors/net/tls_context.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/system/name_lookup.hpp"
#include "messages/network/allowed_networks.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

// DOCKER_HOST, or where the daemon usually is.
std::string docker_host_of_environment();

struct probe_settings {
  // With enable_agent_tls_for_checks: the agent's context, which a reload replaces.
  std::shared_ptr<const latest<net::tls_context>> agent_tls;
  net::tls_settings tls;  // otherwise; by default the system's roots and no client certificate

  proxy_settings proxies = proxies_of_environment();
  std::string docker_host = docker_host_of_environment();  // "unix:///path" or "tcp://host:port"
  name_lookup::blocking_function look_up_name = actors::look_up_name;
  messages::allowed_networks targets = {};  // of TCP connections
};

class probe_environment {
 public:
  probe_environment(boost::asio::io_context& io, probe_settings settings);

  boost::asio::io_context& io() { return *io_; }

  name_lookup& names() { return *names_; }
  const proxy_settings& proxies() const { return settings_.proxies; }
  const messages::allowed_networks& targets() const { return settings_.targets; }
  const std::string& docker_host() const { return settings_.docker_host; }

  // A connection that skips verification does not need the system's roots to be loaded.
  messages::result<std::shared_ptr<const net::tls_context>> tls_context(bool verify);

 private:
  boost::asio::io_context* io_;
  probe_settings settings_;
  std::unique_ptr<name_lookup> names_;
  std::shared_ptr<const net::tls_context> verifying_;
  std::shared_ptr<const net::tls_context> trusting_;
};

}  // namespace troupe::actors
