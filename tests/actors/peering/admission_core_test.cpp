#include "actors/peering/admission_core.hpp"

#include <gtest/gtest.h>

#include "actors/peering/link_limits.hpp"
#include "actors/rpc/results/digest.hpp"
#include "messages/ca/authority.hpp"
#include "messages/peering/names.hpp"

namespace troupe::actors::peering {
namespace {

TEST(peering_admission, a_token_expires_and_its_secret_opens_no_connection) {
  m::Peering row;
  row.set_state(m::Peering::PENDING);
  m::PeeringSecrets secrets;
  secrets.set_token_hash(sha256_digest_of("token"));
  secrets.set_token_expires_at(100);
  m::PeerHello hello;
  hello.set_protocol(protocol_version);
  hello.set_purpose(m::PeerHello::REDEEM);
  hello.set_token_secret("token");
  hello.set_stream_secret(std::string(32, 's'));
  const auto refusal = [&](std::int64_t now) {
    return refusal_of(hello, row, secrets, now).value_or(m::PeerGoodbye()).reason();
  };
  EXPECT_EQ(refusal(99), "");
  EXPECT_EQ(refusal(100), "this token has expired");

  row.set_state(m::Peering::ACTIVE);
  for (const auto purpose : {m::PeerHello::CONNECT, m::PeerHello::TERMINATE}) {
    hello.set_purpose(purpose);
    secrets.clear_stream_hash();
    EXPECT_TRUE(refusal(99).starts_with("wrong secret"));
    secrets.set_stream_hash(sha256_digest_of(hello.stream_secret()));
    EXPECT_EQ(refusal(100), "");
  }
  row.set_dials(true);
  EXPECT_EQ(refusal(99), "the peering was deleted");
}

m::PeerIdentity cluster_in(const std::string& datacenter, const std::string& trust_domain) {
  m::PeerIdentity made;
  made.set_peering_id("11111111-2222-3333-4444-555555555555");
  made.set_datacenter(datacenter);
  made.set_trust_domain(trust_domain);
  made.set_server_name(m::peering::peering_server_name(datacenter, trust_domain));
  made.add_roots(
      m::certificates::make_root(m::certificates::random_root_options(1))->root().root_cert());
  return made;
}

TEST(peering_identity, a_peer_is_never_stored_with_the_own_trust_domain) {
  const auto own = cluster_in("east", "same.consul");
  EXPECT_EQ(as_peer_of(own, cluster_in("east", "other.consul"))->trust_domain(), "other.consul");

  auto twin = cluster_in("west", "SAME.consul");
  const auto stored = as_peer_of(own, twin);
  ASSERT_TRUE(stored);
  EXPECT_TRUE(stored->trust_domain().starts_with("substitute-"));
  EXPECT_EQ(checked_update(twin, *stored)->trust_domain(), stored->trust_domain());

  *twin.mutable_roots() = own.roots();
  EXPECT_FALSE(as_peer_of(own, twin));  // a federated datacenter
}

}  // namespace
}  // namespace troupe::actors::peering
