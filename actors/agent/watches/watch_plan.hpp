// One entry of `watches` in the configuration: what is asked again and again, and who is told when
// the answer changes. Pure.
#pragma once

#include <string>

#include <google/protobuf/struct.pb.h>

#include "messages/agent/agent.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::watches {

struct watch_plan {
  std::string type;    // "key", "service"
  std::string target;  // path and query of the HTTP API; always with a '?'
  std::string token;
  // Who is told, as the check that would call him: `args` for a script, `http` for a server.
  messages::CheckDefinition handler;
  google::protobuf::Struct source;  // two plans of the same source are one
  bool spans_datacenters = false;
};

// Fails with errc::bad_request and Consul's text.
messages::result<watch_plan> parse_watch(const google::protobuf::Struct& given);
// For who looks at the answers himself: there is nobody else to be told.
messages::result<watch_plan> parse_watch_alone(const google::protobuf::Struct& given);

}  // namespace troupe::actors::watches
