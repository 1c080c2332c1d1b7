// An HTTP request as endpoints see it: decoded, with only the headers that mean something to us. It
// knows neither sockets nor actors.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "actors/net/peer_identity.hpp"
#include "messages/limits.hpp"

namespace troupe::gateway {

enum class http_method : std::uint8_t { get, head, post, put, patch, delete_, options, other };

struct query_parameter {
  std::string name;
  std::string value;

  bool operator==(const query_parameter&) const = default;
};

struct api_request {
  http_method method = http_method::get;
  std::string method_text = "GET";
  std::string target;  // as sent
  std::string path;    // decoded and cleaned
  std::size_t tail_at = 0;
  std::vector<query_parameter> query;
  bool query_is_broken = false;  // a bad percent escape

  // Headers; empty: not sent.
  std::string token;          // X-Consul-Token
  std::string authorization;  // as sent
  std::string accept;
  std::string cache_control;
  std::string forwarded_for;      // the first X-Forwarded-For
  std::string last_event_id;      // of a stream that goes on
  std::string enterprise_header;  // name of the first enterprise header sent
  bool takes_gzip = false;

  std::string body;
  std::size_t body_bytes_told = 0;  // Content-Length

  // Who asks; both stay over clear().
  actors::net::peer_identity peer;
  std::string own_asker;  // a part of this agent, without a connection: its name in the log

  // From the gateway's settings.
  bool pretty = false;
  std::string_view node_name;
  std::string_view datacenter;
  std::string_view dns_domain = "consul.";
  std::size_t kv_value_bytes_max = messages::limits::no_limit;
  bool validates_keys = true;
  bool uses_wan_addresses = false;  // of what other datacenters have
  std::string default_token;        // for who shows none
  std::string_view acl_default_policy = "allow";
  std::string_view acl_down_policy = "extend-cache";
  std::chrono::nanoseconds discovery_max_stale{};

  // Forgets the request, keeps the memory.
  void clear();

  // What follows the route's pattern: "a/b" of /v1/kv/a/b.
  std::string_view path_tail() const { return std::string_view(path).substr(tail_at); }

  bool has(std::string_view name) const { return find(name) != nullptr; }
  // The first value; empty if there is none.
  std::string_view value(std::string_view name) const;

 private:
  const query_parameter* find(std::string_view name) const;
};

}  // namespace troupe::gateway
