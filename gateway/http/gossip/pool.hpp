// What operators do to the gossip pools: /v1/agent/join, /v1/agent/force-leave,
// /v1/operator/keyring. Sections 3.5 and 3.9 of the API.
#pragma once

#include "actors/gossip_member/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/gossip/gossip.pb.h"

namespace troupe::gateway {

struct agent_join : endpoint<m::JoinPool, m::PoolJoined, target::pools> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct agent_force_leave : endpoint<m::ForceLeave, m::Done, target::pools> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// [{"WAN":true,...}, ...]; 500 if the operation failed in one of the pools.
struct keyring_list : endpoint<m::OperateKeyrings> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// The key is in the body.
template <m::KeyringRequest::Operation operation>
struct keyring_change : endpoint<m::OperateKeyrings> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
using keyring_install = keyring_change<m::KeyringRequest::INSTALL>;
using keyring_use = keyring_change<m::KeyringRequest::USE>;
using keyring_remove = keyring_change<m::KeyringRequest::REMOVE>;

}  // namespace troupe::gateway
