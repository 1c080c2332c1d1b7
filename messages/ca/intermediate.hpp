// One root for several datacenters: its key stays in one, and each other one has a certificate by
// which it signs for its own services.
#pragma once

#include <cstdint>
#include <string>

#include "messages/ca/connect.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::certificates {

// In the datacenter that has the root: the root as the other one is to have it, without a key.
// `request`: PKCS#10, DER. Fails with errc::failed where the root's key is elsewhere.
result<CaRootSet> sign_authority(const CaRootSet& root, const std::string& request,
                                 std::int64_t now_unix_s, std::int64_t valid_s);

// In the other one. `key`: PEM, that of the request.
result<CaRootSet> take_authority(CaRootSet given, const std::string& key);

// Whether the root signs by such a certificate, and half of that one's time is not over.
bool is_good_for_long(const CaRoot& root, std::int64_t now_unix_s);

}  // namespace troupe::messages::certificates
