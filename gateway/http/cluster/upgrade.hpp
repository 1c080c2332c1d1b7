// /v1/operator/upgrade/...
#pragma once

#include "actors/cluster/requests.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct upgrade_status : endpoint<m::UpgradeStatusQuery> {};

struct upgrade_finalize : endpoint<m::FinalizeUpgrade> {
  static api_response render(reply& done, const api_request& http);
};

}  // namespace troupe::gateway
