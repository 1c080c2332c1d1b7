// /v1/config, /v1/exported-services and /v1/discovery-chain: sections 3.11 and 3.12 of the API.
#pragma once

#include "actors/config_entry/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/discovery_chain.pb.h"

namespace troupe::gateway {

// Whether the path names one, and not all of a kind.
bool names_one_entry(const api_request& http);

struct config_entry_set {
  using message = m::Propose;
  using reply = m::CommandResult;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct config_entry_delete {
  using message = m::Propose;
  using reply = m::CommandResult;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct config_entry_read {
  using message = m::ConfigEntriesQuery;
  using reply = m::ConfigEntries;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct config_entry_list {
  using message = m::ConfigEntriesQuery;
  using reply = m::ConfigEntries;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct exported_services {
  using message = m::ExportedServicesQuery;
  using reply = m::ResolvedExports;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct discovery_chain {
  using message = m::DiscoveryChainQuery;
  using reply = m::DiscoveryChains;
  static constexpr auto ask = target::router;
  static constexpr auto cached = cache_use::when_asked;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
