#include "actors/cluster/snapshots/s3_signature.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::snapshots::s3_signature_cases {
namespace {

// The examples that Amazon's manual works out ("Signature Calculations for the Authorization
// Header").
const s3_credentials example{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
                             ""};
constexpr std::int64_t example_time = 1'369'353'600;  // 2013-05-24
constexpr auto no_body = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

s3_request example_request(std::string path, std::map<std::string, std::string> query,
                           std::map<std::string, std::string> headers) {
  return {"GET",
          "examplebucket.s3.amazonaws.com",
          std::move(path),
          std::move(query),
          std::move(headers),
          no_body};
}

std::string signature_of(s3_request request) {
  sign(request, example, "us-east-1", example_time);
  const auto& line = request.headers.at("authorization");
  return line.substr(line.rfind('=') + 1);
}

TEST(s3_signature, is_that_of_the_manual_for_a_file) {
  auto request = example_request("/test.txt", {}, {{"range", "bytes=0-9"}});
  sign(request, example, "us-east-1", example_time);
  EXPECT_EQ(request.headers.at("x-amz-date"), "20130524T000000Z");
  EXPECT_EQ(request.headers.at("authorization"),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,"
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date,"
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
}

TEST(s3_signature, is_that_of_the_manual_for_a_list) {
  EXPECT_EQ(signature_of(example_request("/", {{"max-keys", "2"}, {"prefix", "J"}}, {})),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(s3_signature, holds_a_session_s_token) {
  auto request = example_request("/", {}, {});
  sign(request, {"id", "secret", "token"}, "us-east-1", example_time);
  EXPECT_EQ(request.headers.at("x-amz-security-token"), "token");
  EXPECT_NE(request.headers.at("authorization").find("x-amz-date;x-amz-security-token"),
            std::string::npos);
}

TEST(s3_query, escapes_all_that_is_no_letter_or_digit) {
  EXPECT_EQ(s3_query({{"prefix", "a b/ü"}, {"list-type", "2"}}),
            "list-type=2&prefix=a%20b%2F%C3%BC");
}

}  // namespace
}  // namespace troupe::actors::snapshots::s3_signature_cases
