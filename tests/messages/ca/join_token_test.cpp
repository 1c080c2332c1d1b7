#include "messages/ca/join_token.hpp"

#include <gtest/gtest.h>

#include "messages/ca/authority.hpp"
#include "messages/jwt/json.hpp"
#include "messages/jwt/jwt.hpp"
#include "messages/text/base64.hpp"

namespace troupe::messages::certificates {
namespace {

constexpr std::int64_t begin_s = 1'795'360'562;

CaRoot root_with(const std::string& type, int bits) {
  auto options = random_root_options(begin_s);
  options.key_type = type;
  options.key_bits = bits;
  return make_root(options)->root();
}

join_token some_token() {
  join_token said;
  said.id = random_id();
  said.datacenter = "dc1";
  said.domain = "consul";
  said.for_servers = true;
  said.uses = 3;
  said.ends_unix_s = begin_s + 60;
  said.servers = {"10.0.0.1:8300", "[::1]:8300"};
  return said;
}

TEST(join_token, says_what_it_was_made_with_whatever_the_roots_key) {
  for (const auto& [type, bits] :
       {std::pair("ec", 256), std::pair("ec", 384), std::pair("ec", 521), std::pair("rsa", 2048)}) {
    const auto root = root_with(type, bits);
    const auto said = some_token();
    const auto token = sign_join_token(root, said);
    ASSERT_TRUE(token) << type << bits;
    const auto read = read_join_token(*token);
    ASSERT_TRUE(read);
    EXPECT_TRUE(jwt::verified_claims(*token, {*public_key(root)}));
    EXPECT_EQ(read->id, said.id);
    EXPECT_EQ(read->datacenter, "dc1");
    EXPECT_EQ(read->domain, "consul");
    EXPECT_TRUE(read->for_servers);
    EXPECT_EQ(read->uses, 3U);
    EXPECT_EQ(read->ends_unix_s, begin_s + 60);
    EXPECT_EQ(read->servers, said.servers);
    EXPECT_EQ(read->authority, *fingerprint(root.root_cert()));
  }
}

TEST(join_token, is_nothing_that_somebody_else_has_made) {
  const auto claims = to_base64url(R"({"iss":"us","jti":"1","dc":"dc1","ca":"00"})");
  for (const std::string& text :
       {std::string(), std::string("a.b"), std::string("a.b.c"), std::string("..."),
        "a." + claims + ".c", "e30." + claims + ".AAAA"}) {
    const auto read = read_join_token(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().code, errc::forbidden);
  }
}

TEST(join_token, signed_by_0_10_0_is_valid_and_unlimited) {
  const std::string token =
      "eyJhbGciOiJFUzI1NiIsInR5cCI6IkpXVCJ9."
      "eyJpc3MiOiJ0cm91cGUiLCJqdGkiOiIzYTMzZDcwNmEwOWJiZDExZmY2NjQ2ZjA5ZmE4MjJiMiIsImRjIjoiZGMxIiwi"
      "ZG9tYWluIjoiY29uc3VsIiwic3J2Ijp0cnVlLCJ1c2VzIjozLCJleHAiOjE3OTgyMDMxMDYsImNhIjoiNGQ0ZGNmZmYx"
      "YzAwODYzNDU0ODAzNjhhYjRkNmUwZGJlYmMzZWI4MjRjN2QwOWUzZGNmNjdjN2JhNWU5MDM2NyIsImF0IjpbIjEyNy4w"
      "LjAuMTo4MzAwIl19.v93V0tEX4UBiO-KQxgEIqw6m_"
      "vFCb6sj0vBOKNETSDZcHARhLJBtv3QnUSD5vZlekJ3kIkkzdIjK-QRKpjR2Uw";
  const std::string key = R"(-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAErFdedvYjBFgD8WHf/fGgC1LZyg9O
OKA8sZrWOklrPJ8+vcNARf885WB6ZVCJqGnStQcE/HzeeuqJQwSKah2EeA==
-----END PUBLIC KEY-----
)";
  const auto claims = jwt::verified_claims(token, {key});
  ASSERT_TRUE(claims);
  const auto read = join_token_of(*claims);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->uses, 3U);
  EXPECT_FALSE(read->services);
  EXPECT_FALSE(jwt::verified_claims(token, {*public_key(root_with("ec", 256))}));
}

TEST(join_token, carries_a_service_limit_that_0_10_0_cannot_overlook) {
  using names = std::vector<std::string>;
  const auto root = root_with("ec", 256);
  for (const auto& services :
       std::vector<std::optional<names>>{std::nullopt, names(), names{"web", "db"}}) {
    auto said = some_token();
    said.services = services;
    said.issued_unix_ms = begin_s * 1000 + 1;
    const auto token = *sign_join_token(root, said);
    EXPECT_EQ(read_join_token(token)->services, services);
    EXPECT_EQ(read_join_token(token)->issued_unix_ms, said.issued_unix_ms);
    EXPECT_EQ(jwt::text_at(jwt::parse(token)->claims, "iss") == "troupe", !services);
  }
}

// Half of all P-521 coordinates and signature halves begin with a zero byte.
TEST(join_token, verifies_when_numbers_have_leading_zeros) {
  for (int i = 0; i < 16; ++i) {
    const auto root = root_with("ec", 521);
    EXPECT_TRUE(jwt::verified_claims(*sign_join_token(root, some_token()), {*public_key(root)}));
  }
}

TEST(join_token, cannot_be_signed_by_every_key) {
  const auto token = sign_join_token(root_with("ec", 224), some_token());
  ASSERT_FALSE(token);
  EXPECT_NE(token.error().detail.find("cannot sign a join token"), std::string::npos);
}

}  // namespace
}  // namespace troupe::messages::certificates
