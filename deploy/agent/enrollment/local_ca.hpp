// A server's copy of the CA, in its data directory. With it the server renews its own certificate
// while there is no leader, which cannot be elected with expired certificates. The replicated state
// is no substitute: after an unclean stop it is empty or old until there is a leader.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/ca/enrollment.pb.h"
#include "messages/result.hpp"

namespace troupe::agent {

std::optional<messages::CaRootSet> load_local_ca(const std::filesystem::path& data_dir);
messages::result<void> save_local_ca(const std::filesystem::path& data_dir,
                                     const messages::CaRootSet& ca);

// Takes credentials/new-ca.pem as the copy, if the operator has put it there, and discards the
// server's certificate.
messages::result<void> import_new_ca(const std::filesystem::path& data_dir);

// Signs a new certificate for this server if it has none that lasts another week. Returns whether
// it did. Fails if `ca` has expired.
messages::result<bool> renew_with_local_ca(const agent_config& config,
                                           const messages::CaRootSet& ca);

// Whether `credentials` were issued before `ca` replaced a root that is not valid at this time. A
// server that restarted with them could not connect to the others.
bool predates_replacement(const messages::OwnCredentials& credentials,
                          const messages::CaRootSet& ca, std::int64_t now_unix_s);

}  // namespace troupe::agent
