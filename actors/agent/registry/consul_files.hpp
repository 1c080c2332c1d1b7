// The text of a service or check file, which Consul and earlier releases read too. Pure.
// README.md, "File format", explains the layout.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "messages/agent/agent.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

enum class file_format : std::uint8_t {
  consul,
  legacy,  // up to 0.12.0; Consul fails to start on it
  shared,
};

template <class Kept>
struct registration_file {
  Kept kept;
  file_format format = file_format::shared;
  bool is_sidecar = false;  // registered as another service's SidecarService
  std::filesystem::file_time_type modified;
};
using service_file = registration_file<messages::KeptService>;
using check_file = registration_file<messages::KeptCheck>;

messages::result<service_file> parse_service_file(const std::string& text);
messages::result<check_file> parse_check_file(const std::string& text);

messages::result<std::string> service_file_text(const messages::KeptService& kept);
std::string sidecar_file_text(const messages::KeptService& parent);
messages::result<std::string> check_file_text(const messages::KeptCheck& kept);

// Whether the file has a field that Consul 1.14 lacks, in a place where it rejects unknown fields.
bool consul_may_reject(const messages::ServiceDefinition& service);

}  // namespace troupe::actors
