// What the KV routes that Consul lacks have in common.
#pragma once

#include <initializer_list>
#include <string_view>

#include "gateway/http/endpoint.hpp"
#include "messages/proposal.pb.h"

namespace troupe::gateway {

// Ignoring a misspelled ?dry-run or ?before would destroy data.
m::result<void> refuse_other_parameters(const api_request& http,
                                        std::initializer_list<std::string_view> own);

// Of a command that the state machine has refused.
api_response refusal_response(const m::CommandResult& outcome);

}  // namespace troupe::gateway
