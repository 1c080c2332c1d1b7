#include "actors/peering/admission_core.hpp"

#include <utility>

#include <fmt/format.h>
#include <openssl/crypto.h>

#include "actors/peering/link_limits.hpp"
#include "actors/rpc/results/digest.hpp"
#include "messages/peering/names.hpp"

namespace troupe::actors::peering {

namespace {

constexpr std::size_t stream_secret_bytes_min = 16;

bool matches_hash(const std::string& secret, const std::string& hash) {
  const auto presented = sha256_digest_of(secret);
  return hash.size() == presented.size() &&
         CRYPTO_memcmp(presented.data(), hash.data(), hash.size()) == 0;
}

std::optional<m::PeerGoodbye> refusal_of_token(const m::PeerHello& hello,
                                               const m::PeeringSecrets& secrets,
                                               std::int64_t unix_now_ns) {
  if (hello.stream_secret().size() < stream_secret_bytes_min)
    return goodbye(m::PeerGoodbye::FAILED, "the stream secret is too short");
  if (secrets.token_hash().empty())
    return goodbye(m::PeerGoodbye::DENIED, "this token was already used, or was replaced");
  if (!matches_hash(hello.token_secret(), secrets.token_hash()))
    return goodbye(m::PeerGoodbye::DENIED, "this token was replaced by a newer one");
  if (secrets.token_expires_at() != 0 && unix_now_ns >= secrets.token_expires_at())
    return goodbye(m::PeerGoodbye::DENIED, "this token has expired");
  return std::nullopt;
}

}  // namespace

m::PeerGoodbye goodbye(m::PeerGoodbye::Cause cause, std::string reason) {
  m::PeerGoodbye made;
  made.set_cause(cause);
  made.set_reason(std::move(reason));
  return made;
}

std::optional<m::PeerGoodbye> refusal_of(const m::PeerHello& hello,
                                         const std::optional<m::Peering>& peering,
                                         const m::PeeringSecrets& secrets,
                                         std::int64_t unix_now_ns) {
  if (hello.protocol() != protocol_version || hello.purpose() == m::PeerHello::UNKNOWN ||
      !m::PeerHello::Purpose_IsValid(hello.purpose()))
    return goodbye(m::PeerGoodbye::FAILED,
                   fmt::format("this cluster supports only peering protocol {}", protocol_version));
  auto deleted = goodbye(m::PeerGoodbye::DELETED, "the peering was deleted");
  if (!peering || peering->dials() || peering->state() == m::Peering::DELETING)
    return deleted;
  const bool is_established = m::peering::is_established(*peering);
  // For REDEEM this is a retry whose first response was lost.
  if (is_established && matches_hash(hello.stream_secret(), secrets.stream_hash()))
    return std::nullopt;
  if (hello.purpose() == m::PeerHello::REDEEM)
    return refusal_of_token(hello, secrets, unix_now_ns);
  if (!is_established)
    return deleted;
  return goodbye(m::PeerGoodbye::DENIED,
                 "wrong secret: the peering was established again with another token");
}

}  // namespace troupe::actors::peering
