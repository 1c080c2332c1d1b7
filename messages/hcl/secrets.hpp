// Secrets that a configuration names instead of containing: { env = "NAME" } or { file = "PATH" }.
// An object was never valid in place of a secret, so no literal value can be mistaken for one.
#pragma once

#include <functional>
#include <string>

#include "messages/hcl/value.hpp"
#include "messages/result.hpp"

namespace troupe::messages::hcl {

struct secret_source {
  bool is_file = false;  // else an environment variable
  std::string name;
};

using secret_reader = std::function<result<std::string>(const secret_source&)>;

// A reader for callers that do not need the secrets.
result<std::string> skip_secret(const secret_source& source);

// Replaces each reference in an agent's configuration by the secret. Errors name the setting and
// the source, never the value.
result<void> resolve_secrets(value& config, const secret_reader& read);

}  // namespace troupe::messages::hcl
