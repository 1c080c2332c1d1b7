#include "actors/health_prober/probes/grpc_call.hpp"

#include <array>
#include <charconv>
#include <utility>

#include <fmt/core.h>

#include "actors/system/http_text.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t frame_prefix_bytes = 5;  // flag and length, gRPC over HTTP/2

std::string framed(std::string_view message) {
  std::string frame(frame_prefix_bytes, '\0');
  for (int i = 0; i < 4; ++i)
    frame[static_cast<std::size_t>(4 - i)] = static_cast<char>((message.size() >> (8 * i)) & 0xFFU);
  return frame.append(message);
}

// doc/http-grpc-status-mapping.md of gRPC.
int code_of_http(int status) {
  constexpr int unimplemented = 12;
  if (status == 404)
    return unimplemented;
  const bool try_later = status == 429 || (status >= 502 && status <= 504);
  return static_cast<int>(try_later ? grpc_code::unavailable : grpc_code::unknown);
}

}  // namespace

http_request grpc_request(std::string host, std::string path, std::string_view message) {
  http_request request;
  request.method = "POST";
  request.host = std::move(host);
  request.target = std::move(path);
  request.headers = {{"content-type", "application/grpc"},
                     {"user-agent", "Consul Health Check"},
                     {"te", "trailers"}};
  request.body = framed(message);
  return request;
}

grpc_outcome grpc_answer(const http_response& response, std::string_view body) {
  const auto status = response.header("grpc-status");
  if (status.empty() && response.code != 200) {
    return {code_of_http(response.code),
            fmt::format("unexpected HTTP status code received from server: {}", response.code), ""};
  }
  if (const auto type = response.header("content-type");
      status.empty() && !type.starts_with("application/grpc")) {
    return {static_cast<int>(grpc_code::unknown),
            fmt::format("unexpected HTTP status code received from server: 200 (OK); transport: "
                        "received unexpected content-type \"{}\"",
                        type),
            ""};
  }
  if (status.empty()) {
    return {static_cast<int>(grpc_code::internal),
            response.error.empty() ? "server closed the stream without sending trailers"
                                   : response.error,
            ""};
  }
  int code = static_cast<int>(grpc_code::unknown);
  std::from_chars(status.data(), status.data() + status.size(), code);
  if (code != static_cast<int>(grpc_code::ok))
    return {code, percent_decoded(response.header("grpc-message")), ""};
  if (body.size() < frame_prefix_bytes || body[0] != 0) {
    return {static_cast<int>(grpc_code::internal),
            "cardinality violation: received no response message from non-server-streaming RPC",
            ""};
  }
  const auto message = body.substr(frame_prefix_bytes);
  if (body != framed(message))
    return {static_cast<int>(grpc_code::internal), "the response is not one whole message", ""};
  return {0, "", std::string(message)};
}

std::string grpc_code_name(int code) {
  constexpr std::array<std::string_view, 17> names{
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  if (code >= 0 && code < static_cast<int>(names.size()))
    return std::string(names[static_cast<std::size_t>(code)]);
  return fmt::format("Code({})", code);
}

}  // namespace troupe::actors
