// Endpoints that propose a Raft command.
#pragma once

#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

// Of a command that the state machine has refused.
api_response refusal_response(const m::CommandResult& outcome);

// Responds with whether the command took effect, or with its refusal.
struct write_endpoint : endpoint<m::Propose> {
  static api_response render(reply& outcome, const api_request& http);
};

// The JSON body is the command: command_endpoint<&m::Command::mutable_virtual_ips>.
template <auto payload, m::json_read_options options = m::json_read_options{}>
struct command_endpoint : write_endpoint {
  static m::result<message> parse(api_request& http) {
    auto propose = write_request<message>(http);
    if (!propose)
      return propose;
    if (auto read = decode_body(http, *(propose->mutable_command()->*payload)(), options); !read)
      return read.error();
    return propose;
  }
};

}  // namespace troupe::gateway
