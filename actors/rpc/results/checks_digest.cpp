#include "actors/rpc/results/checks_digest.hpp"

#include "actors/rpc/results/canonical_bytes.hpp"
#include "actors/rpc/results/digest.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::actors {

std::string digest_of_checks(const messages::HealthChecks& response) {
  std::string bytes;
  for (const auto& check : response.checks()) {
    const auto row = canonical_bytes(check);
    bytes += std::to_string(row.size()) + ':' + row;
  }
  return sha256_digest_of(bytes);
}

}  // namespace troupe::actors
