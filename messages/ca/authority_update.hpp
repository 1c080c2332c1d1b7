// What becomes of the authority when somebody configures it. Pure but for the keys that it draws.
#pragma once

#include <cstdint>
#include <optional>

#include "messages/ca/connect.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::certificates {

// `asked`, with what holds where it says nothing.
CaConfiguration with_defaults(CaConfiguration asked);

result<void> validate_settings(const CaSettings& settings);

// Another root only for another key: one that is brought, or another kind of key. Services go on
// while certificates are renewed: the next root is signed by the present one, too. `current`: as it
// is stored; default: nobody has configured it. Fails with errc::failed.
result<CaUpdate> plan_update(const CaRootSet& active, const CaConfiguration& current,
                             CaConfiguration wanted, std::int64_t now_ns);

// A root that another datacenter has, or the present one by another certificate: services go on as
// then, and what is configured stays.
result<CaUpdate> plan_brought_root(const CaRootSet& active, const CaConfiguration& current,
                                   CaRootSet next, std::int64_t now_ns);

// Java accepts chains of 10 certificates, and a chain may also have a leaf, a secondary's
// intermediate and roots.
inline constexpr int cross_signed_chain_max = 5;

// After a rotation, extends the new root's chain by the cross-signed certificates of `active`, back
// to the oldest of `roots`. A client that has only that root then still verifies new certificates.
void keep_cross_signed(const CaRoot& active, const CaRoots& roots, std::int64_t now_ns,
                       CaUpdate& update);

// Drops the retired roots that are no longer needed. Unset: there is none.
std::optional<CaUpdate> plan_pruning(const CaRoots& roots, const CaConfiguration& current,
                                     bool signs_nodes, std::int64_t now_ns);

}  // namespace troupe::messages::certificates
