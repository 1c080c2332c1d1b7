// /v1/kv-quota: the quotas of folders, with their usage.
#pragma once

#include "actors/kv_shard/requests.hpp"
#include "gateway/http/write_endpoint.hpp"

namespace troupe::gateway {

struct kv_quotas_read : endpoint<m::KvQuotasQuery> {
  static api_response render(reply& found, const api_request& http);
};

struct kv_quota_write : write_endpoint {
  static m::result<message> parse(api_request& http);
};

struct kv_quota_delete : kv_quota_write {
  static m::result<message> parse(api_request& http);
};

}  // namespace troupe::gateway
