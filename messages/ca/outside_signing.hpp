// A mesh CA that an outside CA signs. Pure but for the keys that it generates.
//
// The invariant: the key never leaves the servers, and a certificate changes nothing unless it is
// for one of their keys and what it would issue verifies.
#pragma once

#include <string>
#include <vector>

#include "messages/ca/connect.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::certificates {

// The request for the pending key, so that repeating it voids no earlier one. Only if there is
// none, or it is of another type, the result also has an update.
result<CaConfigured> plan_signing_request(const CaRootSet& active, const CaConfiguration& current,
                                          const std::string& pending_key,
                                          const CaRequestOptions& options);

// plan_update(), where a RootCert without a PrivateKey may be for the pending key or the active
// one.
result<CaUpdate> plan_configuration(const CaRootSet& active, const CaConfiguration& current,
                                    const std::string& pending_key, const CaConfigure& request);

}  // namespace troupe::messages::certificates
