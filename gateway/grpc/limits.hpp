// The bounds of the gRPC listeners; deploy/docs/reference/limits.md lists them.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::gateway::grpc::limits {

using namespace std::chrono_literals;

// At most half of the process's file descriptors.
inline constexpr std::size_t grpc_connections_max = 32'768;
inline constexpr std::size_t grpc_connections_per_client_max = 8192;
inline constexpr std::size_t grpc_streams_max = 100;  // of one connection

// Streams of one connection that are reset or time out: their work goes on, but no longer counts
// against grpc_streams_max.
inline constexpr std::size_t grpc_resets_burst_max = 200;
inline constexpr std::size_t grpc_resets_per_second_max = 20;

inline constexpr std::size_t grpc_header_bytes_max = 16 << 10;
inline constexpr std::size_t grpc_continuations_max = 4;
inline constexpr std::size_t grpc_message_bytes_max = 4 << 20;
// Headers and requests of all calls that are not authorized to stay open.
inline constexpr std::size_t grpc_pending_bytes_max = 128 << 20;
inline constexpr std::size_t grpc_unsent_bytes_max = 32 << 20;  // of one call

inline constexpr std::chrono::seconds grpc_handshake_timeout = 10s;
inline constexpr std::chrono::seconds grpc_call_timeout = 20s;
inline constexpr std::chrono::seconds grpc_idle_timeout = 2min;

}  // namespace troupe::gateway::grpc::limits
