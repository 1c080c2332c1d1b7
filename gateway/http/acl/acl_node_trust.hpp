// Which agents the servers of a datacenter trust: tokenless agents and revoked nodes.
#pragma once

#include "gateway/http/acl/acl.hpp"

namespace troupe::gateway {

// GET /v1/acl/tokenless-agents
struct acl_tokenless_read : acl_read<m::AclNodeTrustQuery> {
  static api_response render(reply& answer, const api_request& http);
};

// PUT /v1/acl/tokenless-agents
struct acl_tokenless_update : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// GET /v1/acl/revoked-nodes
struct acl_revoked_node_list : acl_read<m::AclNodeTrustQuery> {
  static api_response render(reply& answer, const api_request& http);
};

// PUT /v1/acl/revoked-nodes/<name>
struct acl_node_revoke : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// DELETE /v1/acl/revoked-nodes/<name>
struct acl_node_reinstate : acl_write {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
