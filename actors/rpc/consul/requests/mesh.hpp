// What the rows of the service mesh share.
#pragma once

#include <string>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/config_entry/config_entry.pb.h"

namespace troupe::actors::consul {

// Only a denial makes caches and proxies discard their last response, so it is reported as one.
void fail_closed(exchange& with, std::string why);
// decode_strictly(), failing closed.
void decode_rules(exchange& with, const value& from, Message& into);

// A ConfigEntryRequest with that entry, as in a call or a snapshot.
value wrap_entry(const std::string& kind, value entry, value request);
// Empty: there is none.
m::ConfigEntry watch_entry(exchange& with, std::string_view kind, std::string_view name);

void add_config_entry_rows(request_table& table);
void add_intention_rows(request_table& table);

}  // namespace troupe::actors::consul
