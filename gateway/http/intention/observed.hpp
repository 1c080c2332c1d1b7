// /v1/connect/intentions/observed: the connections that proxies in audit mode have seen.
#pragma once

#include "gateway/http/intention/intention.hpp"

namespace troupe::gateway {

struct observed_list : endpoint<m::ObservedPairsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct observed_report : intention_write_by_name {
  static m::result<message> parse(api_request& http);
};

struct observed_clear : intention_write_by_name {
  static m::result<message> parse(api_request& http);
};

}  // namespace troupe::gateway
