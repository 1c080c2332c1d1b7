// ?peer=, for the endpoints that read imported rows too.
#pragma once

#include <string>

#include "gateway/http/catalog/lookup_options.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/catalog/wan_addresses.hpp"

namespace troupe::gateway {

template <class Message>
m::result<Message> with_peer(m::result<Message> query, const api_request& http) {
  if (const auto peer = http.value("peer"); query && !peer.empty())
    query->mutable_options()->set_peer(std::string(peer));
  return query;
}

// translate_wan_addrs applies to all imported rows: a peer's datacenter may have this one's name.
template <class Reply>
void translate_imports(Reply& answer, const api_request& http) {
  if (http.uses_wan_addresses && !http.value("peer").empty() && !spans_sources(http))
    m::use_wan_addresses(answer, {});
}

}  // namespace troupe::gateway
