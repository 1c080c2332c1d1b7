// What the rows of the service mesh share.
#pragma once

#include <optional>
#include <string>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/config_entry/config_entry.pb.h"

namespace troupe::actors::consul {

// Only a denial makes caches and proxies discard their last response, so it is reported as one.
void fail_closed(exchange& with, std::string why);
// decode_strictly(), failing closed.
void decode_rules(exchange& with, const value& from, Message& into);

// Later versions send a templated policy's ID beside its name.
void drop_template_ids(value& from);

bool is_consul_entry_kind(std::string_view kind);
// A ConfigEntryRequest with that entry, as in a call or a snapshot.
value wrap_entry(const std::string& kind, value entry, value request);
// Of a response to ConfigEntry.Get.
std::optional<m::ConfigEntry> found_entry(exchange& with, const value& response);

void add_config_entry_rows(request_table& table);
void add_intention_rows(request_table& table);

}  // namespace troupe::actors::consul
