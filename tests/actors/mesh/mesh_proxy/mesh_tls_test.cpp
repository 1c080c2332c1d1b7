#include "actors/mesh/mesh_proxy/mesh_tls.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/runtime/outside.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/leaf.hpp"

namespace troupe::actors::mesh_proxy {
namespace {

namespace pki = messages::certificates;
using context_pointer = std::shared_ptr<mesh_tls_context>;

std::string uri_of(const std::string& service, const std::string& domain = "a.consul") {
  return "spiffe://" + domain + "/ns/default/dc/dc1/svc/" + service;
}

// Both ends of a connection, after as much of the handshake as succeeds.
struct tls_pair {
  tls_pair(const context_pointer& dialling, const context_pointer& listening,
           const tls_peer& expected = {"10.0.0.1:1", "db.sni", {uri_of("db")}})
      : client(dialling, to_server, &expected), server(listening, to_client) {
    for (int flight = 0; flight < 3; ++flight) {
      auto input = to_client.take();
      client_status = client.handshake(input);
      input = to_server.take();
      server_status = server.handshake(input);
    }
    if (is_established()) {
      server.offer_resumption();
      client.decrypt(to_client.take(), plaintext);
    }
  }
  bool is_established() const {
    return client_status == tls_status::done && server_status == tls_status::done;
  }

  byte_buffer to_server{read_bytes_max};
  byte_buffer to_client{read_bytes_max};
  byte_buffer plaintext{read_bytes_max};
  mesh_tls_session client;
  mesh_tls_session server;
  tls_status client_status = tls_status::failed;
  tls_status server_status = tls_status::failed;
};

class mesh_tls_test : public testing::Test {
 protected:
  messages::CaRoot new_root() const { return pki::first_root({}, "", now_s - 60)->root(); }
  messages::ProxyConfig config_of(const std::string& service, const messages::CaRoot& signer,
                                  const std::string& domain = "a.consul") const {
    messages::ProxyConfig config;
    config.set_trust_domain("a.consul");
    config.add_roots(root.root_cert());
    const auto request = pki::make_leaf_request();
    *config.mutable_leaf() =
        *pki::sign_leaf(signer, request->request,
                        {.uri = uri_of(service, domain), .now_unix_s = now_s, .valid_s = 3'600});
    config.mutable_leaf()->set_private_key_pem(request->key);
    return config;
  }
  context_pointer client() const { return *mesh_tls_context::make(web, tls_role::client); }
  context_pointer server() const { return *mesh_tls_context::make(db, tls_role::server); }

  std::int64_t now_s = unix_now_ns() / 1'000'000'000;
  messages::CaRoot root = new_root();
  messages::ProxyConfig web = config_of("web", root);
  messages::ProxyConfig db = config_of("db", root);
};

TEST_F(mesh_tls_test, a_resumed_session_keeps_both_identities) {
  for (const char* version : {"TLSv1_2", "TLSv1_3"}) {
    web.mutable_mesh()->mutable_tls()->mutable_outgoing()->set_tls_max_version(version);
    const auto dialling = client();
    const auto listening = server();
    for (int count = 0; count < 3; ++count) {
      tls_pair pair(dialling, listening);
      ASSERT_TRUE(pair.is_established()) << pair.client.error() << pair.server.error();
      EXPECT_EQ(pair.server.is_resumed(), count > 0) << version;
      EXPECT_EQ(pair.server.authenticate(*listening).value().service, "web");
      EXPECT_EQ(pair.client.authenticate(*dialling).value().service, "db");
    }
  }
}

TEST_F(mesh_tls_test, a_dropped_root_ends_resumption_and_handshakes_in_flight) {
  const auto dialling = client();
  const auto before = server();
  tls_pair first(dialling, before);
  db.set_roots(0, new_root().root_cert());
  const auto after = server();
  EXPECT_FALSE(first.server.authenticate(*after));
  EXPECT_FALSE(tls_pair(dialling, after).is_established());
}

TEST_F(mesh_tls_test, a_session_is_not_resumed_for_another_service) {
  const auto dialling = client();
  const auto listening = server();
  ASSERT_TRUE(tls_pair(dialling, listening).is_established());
  const tls_pair other(dialling, listening, {"10.0.0.1:1", "db.sni", {uri_of("other")}});
  EXPECT_FALSE(other.is_established());
  EXPECT_THAT(other.client.error(), testing::HasSubstr("not for"));
}

TEST_F(mesh_tls_test, a_cross_signed_root_links_a_new_leaf_to_the_old_root) {
  const auto next = new_root();
  web = config_of("web", next);
  EXPECT_FALSE(tls_pair(client(), server()).is_established());
  *web.mutable_leaf()->mutable_cert_pem() += *pki::cross_sign(next, root, now_s);
  EXPECT_TRUE(tls_pair(client(), server()).is_established());
}

TEST_F(mesh_tls_test, enforces_versions_and_cipher_suites) {
  auto& outgoing = *web.mutable_mesh()->mutable_tls()->mutable_outgoing();
  auto& incoming = *db.mutable_mesh()->mutable_tls()->mutable_incoming();
  outgoing.set_tls_max_version("TLSv1_2");
  outgoing.add_cipher_suites("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384");
  EXPECT_TRUE(tls_pair(client(), server()).is_established());
  incoming.add_cipher_suites("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
  EXPECT_FALSE(tls_pair(client(), server()).is_established());
  incoming.clear_cipher_suites();
  incoming.set_tls_min_version("TLSv1_3");
  EXPECT_FALSE(tls_pair(client(), server()).is_established());
  outgoing.set_tls_max_version("TLSv1_1");
  EXPECT_FALSE(mesh_tls_context::make(web, tls_role::client));
  incoming.add_cipher_suites("ALL");
  EXPECT_FALSE(mesh_tls_context::make(db, tls_role::server));
}

TEST_F(mesh_tls_test, refuses_a_foreign_key_and_missing_roots) {
  web.mutable_leaf()->set_private_key_pem(db.leaf().private_key_pem());
  EXPECT_FALSE(mesh_tls_context::make(web, tls_role::client));
  db.clear_roots();
  EXPECT_FALSE(mesh_tls_context::make(db, tls_role::server));
}

TEST_F(mesh_tls_test, records_may_arrive_in_pieces_and_each_direction_ends_alone) {
  tls_pair pair(client(), server());
  const std::string sent(40'000, 'x');
  ASSERT_TRUE(pair.client.encrypt(sent));
  pair.client.send_close_notify();
  auto status = tls_status::needs_input;
  for (const char& byte : pair.to_server.take())
    status = pair.server.decrypt({&byte, 1}, pair.plaintext);
  EXPECT_EQ(status, tls_status::done);
  EXPECT_EQ(pair.plaintext.take(), sent);
  ASSERT_TRUE(pair.server.encrypt("reply"));
  EXPECT_EQ(pair.client.decrypt(pair.to_client.take(), pair.plaintext), tls_status::needs_input);
  EXPECT_EQ(pair.plaintext.take(), "reply");
}

// `web` and `db` trust the peers b and c. Each other end trusts all, so that it is not what fails.
class mesh_tls_peers_test : public mesh_tls_test {
 protected:
  mesh_tls_peers_test() {
    for (const auto& [name, ca] : {std::pair{"b", &b_root}, std::pair{"c", &c_root}}) {
      auto& bundle = *db.add_peers();
      bundle.set_peer(name);
      bundle.set_trust_domain(name + std::string(".consul"));
      bundle.add_roots(ca->root_cert());
      *(*web.add_upstreams()->mutable_targets())["db"].mutable_peer() = bundle;
    }
  }
  // The peer that db takes a caller for.
  std::string inbound(const messages::CaRoot& signer, const std::string& domain,
                      const std::string& intermediates = "") const {
    auto caller = config_of("web", signer, domain);
    *caller.mutable_leaf()->mutable_cert_pem() += intermediates;
    const auto listening = server();
    tls_pair pair(*mesh_tls_context::make(caller, tls_role::client), listening);
    return pair.is_established() ? pair.server.authenticate(*listening).value().peer : "refused";
  }
  // Whether web accepts a db of that domain, which is among the IDs of its target.
  bool outbound(const messages::CaRoot& signer, const std::string& domain,
                const std::optional<std::string>& target_domain) const {
    const auto listening =
        mesh_tls_context::make(config_of("db", signer, domain), tls_role::server);
    const tls_peer expected{"a", "sni", {uri_of("x", domain), uri_of("db", domain)}, target_domain};
    return tls_pair(client(), *listening, expected).is_established();
  }

  messages::CaRoot b_root = new_root();
  messages::CaRoot c_root = new_root();
};

TEST_F(mesh_tls_peers_test, each_root_counts_only_for_its_own_trust_domain) {
  EXPECT_EQ(inbound(root, "a.consul"), "");
  EXPECT_EQ(inbound(b_root, "B.consul"), "b");
  EXPECT_EQ(inbound(c_root, "c.consul"), "c");
  for (const char* domain : {"a.consul", "A.consul", "c.consul", "d.consul"})
    EXPECT_EQ(inbound(b_root, domain, b_root.root_cert()), "refused") << domain;
  EXPECT_EQ(inbound(root, "b.consul"), "refused");
}

TEST_F(mesh_tls_peers_test, a_cross_signed_root_counts_for_the_domain_of_its_signer) {
  const auto next = new_root();
  const auto link = *pki::cross_sign(next, b_root, now_s);
  EXPECT_EQ(inbound(next, "b.consul"), "refused");
  EXPECT_EQ(inbound(next, "b.consul", link), "b");
  EXPECT_EQ(inbound(next, "a.consul", link + root.root_cert()), "refused");
}

TEST_F(mesh_tls_peers_test, a_bad_bundle_affects_only_its_peer) {
  db.mutable_peers(0)->set_trust_domain("A.consul");
  db.mutable_peers(1)->set_roots(0, "no certificate");
  EXPECT_EQ(inbound(b_root, "a.consul"), "refused");
  EXPECT_EQ(inbound(c_root, "c.consul"), "refused");
  EXPECT_EQ(inbound(root, "a.consul"), "");
}

TEST_F(mesh_tls_peers_test, a_session_ends_with_the_export_or_the_root) {
  const auto dialling =
      *mesh_tls_context::make(config_of("web", b_root, "b.consul"), tls_role::client);
  const auto before = server();
  const auto digest = mesh_tls_context::digest_of(db, tls_role::server);
  ASSERT_TRUE(tls_pair(dialling, before).is_established());
  tls_pair resumed(dialling, before);
  ASSERT_TRUE(resumed.server.is_resumed());
  EXPECT_EQ(resumed.server.authenticate(*before).value().peer, "b");
  db.mutable_peers(0)->mutable_roots()->Swap(db.mutable_peers(1)->mutable_roots());
  EXPECT_NE(mesh_tls_context::digest_of(db, tls_role::server), digest);
  EXPECT_FALSE(resumed.server.authenticate(*server()));
  db.clear_peers();
  EXPECT_FALSE(resumed.server.authenticate(*server()));
  EXPECT_FALSE(tls_pair(dialling, server()).is_established());
}

TEST_F(mesh_tls_peers_test, an_upstream_must_be_in_the_domain_of_its_target) {
  EXPECT_TRUE(outbound(b_root, "b.consul", "b.consul"));
  EXPECT_TRUE(outbound(root, "a.consul", std::nullopt));
  EXPECT_FALSE(outbound(root, "b.consul", "b.consul"));
  EXPECT_FALSE(outbound(c_root, "b.consul", "b.consul"));
  EXPECT_FALSE(outbound(root, "a.consul", "b.consul"));
  EXPECT_FALSE(outbound(c_root, "c.consul", "b.consul"));
  EXPECT_FALSE(outbound(b_root, "a.consul", std::nullopt));
  EXPECT_FALSE(outbound(b_root, "b.consul", std::nullopt));
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
