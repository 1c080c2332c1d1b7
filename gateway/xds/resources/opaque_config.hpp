// Reads Proxy.Config and an upstream's Config as leniently as Consul does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/struct.pb.h>

namespace troupe::gateway::xds {

// Case and underscores do not count in keys: config entries write MaxConnections.
bool is_same_key(std::string_view one, std::string_view other);

// A getter treats a value of the wrong type as missing; report_settings() warns of it.
class opaque_config {
 public:
  explicit opaque_config(const google::protobuf::Struct& fields) : fields_(&fields) {}

  // Null for a missing key. Of two spellings, the exact one wins.
  const google::protobuf::Value* find(std::string_view key) const;
  const google::protobuf::Struct& fields() const { return *fields_; }

  const std::string& text(std::string_view key) const;
  // From 0 to 2^31 - 1, also in quotes.
  std::optional<std::uint32_t> number(std::string_view key) const;
  // Nanoseconds, from a number of them or from text such as "10s". 0, or at least 1 ms.
  std::optional<std::int64_t> duration(std::string_view key) const;
  // Also from a list of one object, as an HCL block arrives.
  std::optional<opaque_config> object(std::string_view key) const;
  // "tcp", "http", "http2" or "grpc"; empty if it names none of them.
  std::string protocol() const;

 private:
  const google::protobuf::Struct* fields_;
};

}  // namespace troupe::gateway::xds
