// Each provider returns the addresses that match an entry: IP or IP:PORT.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/cloud_join/api_session.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "messages/result.hpp"

namespace troupe::agent::cloud_join {

using address_list = std::vector<std::string>;

messages::result<address_list> discover_aws(const cloud_entry& entry, api_session& session);
messages::result<address_list> discover_azure(const cloud_entry& entry, api_session& session);
messages::result<address_list> discover_gce(const cloud_entry& entry, api_session& session);
messages::result<address_list> discover_k8s(const cloud_entry& entry, api_session& session);

}  // namespace troupe::agent::cloud_join
