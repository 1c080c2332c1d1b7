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

struct config_entry_set : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct config_entry_delete : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct config_entry_read : endpoint<m::ConfigEntriesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct config_entry_list : endpoint<m::ConfigEntriesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct exported_services : endpoint<m::ExportedServicesQuery> {
  static api_response render(reply& answer, const api_request& http);
};

struct discovery_chain : endpoint<m::DiscoveryChainQuery> {
  static constexpr auto cached = cache_use::when_asked;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
