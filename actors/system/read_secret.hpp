// Reads a secret that a configuration refers to.
#pragma once

#include <string>

#include "messages/hcl/secrets.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

// Without surrounding whitespace, such as a final newline. A missing or empty source is an error.
messages::result<std::string> read_secret(const messages::hcl::secret_source& source);

}  // namespace troupe::actors
