// Values that Envoy would reject, and with them other entries' parts of the same resource. A write
// must not add one. Earlier releases stored them, so the xDS resources also leave them out.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "messages/catalog/catalog.pb.h"
#include "messages/config_entry/kinds/service_router.pb.h"
#include "messages/mesh/envoy_format.hpp"

namespace troupe::messages {
class ConfigEntry;    // NOLINT(readability-identifier-naming)
class HttpRuleMatch;  // NOLINT(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::messages::config_entries {

// Of one route, virtual host or weighted cluster, in each direction.
inline constexpr int envoy_header_additions = 1000;

// They name no position, so they stay the same when other parts of the entry change.
std::set<std::string> envoy_defects(const ConfigEntry& entry, format_origin origin);
std::set<std::string> envoy_defects(const HeaderModifiers& modifiers, format_use use);

// Each: why Envoy would reject it; empty: it would not.
std::string header_defect(const std::string& name, std::string_view value = {},
                          format_use use = format_use::header,
                          format_origin origin = format_origin::stored);
std::string match_defect(const ServiceRoute& route);
std::string match_defect(const HttpRuleMatch& match);
std::string access_log_defect(const AccessLogs& logs, format_origin origin = format_origin::stored);
std::string registration_defect(const ServiceProxy& proxy);

}  // namespace troupe::messages::config_entries
