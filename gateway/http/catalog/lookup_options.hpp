// ?dc and ?peer as lists, with ?deadline, ?max-last-known and ?require-all.
#pragma once

#include <utility>

#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

bool spans_sources(const api_request& http);
// Without sources unless spans_sources().
m::result<m::LookupOptions> parse_lookup_options(const api_request& http);

template <class Message>
m::result<Message> with_sources(m::result<Message> query, const api_request& http) {
  if (!query || !spans_sources(http))
    return query;
  auto options = parse_lookup_options(http);
  if (!options)
    return options.error();
  *query->mutable_options()->mutable_lookup() = *std::move(options);
  return query;
}

}  // namespace troupe::gateway
