// ?limit and ?after: lists of which a part is asked for at a time.
#pragma once

#include <string>

#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway {

messages::result<messages::KvPage> parse_page(const api_request& http);

// The query with the page that is asked for; without one it is left as it is.
template <class Message>
messages::result<Message> with_page(messages::result<Message> query, const api_request& http) {
  if (!query || (!http.has("limit") && !http.has("after")))
    return query;
  auto page = parse_page(http);
  if (!page)
    return page.error();
  *query->mutable_page() = std::move(*page);
  return query;
}

// Where the next page begins: ?after= as it is to be sent.
void tell_next(const std::string& last, api_response& response);

}  // namespace troupe::gateway
