// A listener's TLS context for a certificate whose key is never written to a file.
#pragma once

#include <memory>
#include <string>

#include "actors/net/tls_context.hpp"

namespace troupe::actors::net {

// TLS 1.3, without client certificates or resumption. Both arguments are PEM.
messages::result<std::shared_ptr<const tls_context>> server_context_of(const std::string& chain,
                                                                       const std::string& key);

}  // namespace troupe::actors::net
