// A unary gRPC call as an HTTP/2 request, and what its answer means. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "actors/health_prober/probes/http_call.hpp"

namespace troupe::actors {

// grpc.io's status codes, those that we name ourselves.
enum class grpc_code : int { ok = 0, unknown = 2, unavailable = 14, internal = 13 };

struct grpc_outcome {
  int code = static_cast<int>(grpc_code::unknown);
  std::string detail;
  std::string message;  // of the answer, without its frame
};

// `host`: "host:port"; `path`: "/package.Service/Method"; `message`: serialised.
http_request grpc_request(std::string host, std::string path, std::string_view message);

// Of a response that is over, and its whole body. The code is 0 only if a whole message came.
grpc_outcome grpc_answer(const http_response& response, std::string_view body);

// "Unavailable", "NotFound", ...: Go's names; "Code(99)" for others.
std::string grpc_code_name(int code);

}  // namespace troupe::actors
