#include "actors/cluster/snapshots/s3_bucket.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "actors/system/nameless_file.hpp"
#include "tests/actors/cluster/snapshots/scripted_transport.hpp"

namespace troupe::actors::snapshots::s3_bucket_cases {
namespace {

using messages::errc;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct scripted_store {
  s3_settings settings{.bucket = "b",
                       .endpoint = "http://store:9000",
                       .key_prefix = "p",
                       .credentials = {"id", "secret", ""}};
  std::shared_ptr<scripted_transport> http = std::make_shared<scripted_transport>();
  std::int64_t now = 1'797'854'400;

  messages::result<s3_bucket> make() {
    return s3_bucket::make(settings, {http, environment_of({{"AWS_EC2_METADATA_DISABLED", "true"}}),
                                      [this] { return now++; }});
  }
  s3_bucket bucket() { return *make(); }
};

std::string error_xml(const std::string& code) {
  return "<Error><Code>" + code + "</Code><Message>No.</Message><Token-0>hush</Token-0></Error>";
}

TEST(s3_bucket, reads_all_pages_of_a_list) {
  scripted_store store;
  store.http->reply(
      200,
      "<?xml version=\"1.0\"?><ListBucketResult><IsTruncated>true</IsTruncated>"
      "<NextContinuationToken>t/1</NextContinuationToken>"
      "<Contents><Key>p/a&amp;lt;b</Key><Size>1</Size></Contents></ListBucketResult>");
  store.http->reply(200,
                    "<ListBucketResult><Contents><Key>p/c</Key></Contents></ListBucketResult>");
  EXPECT_THAT(*store.bucket().names(), ElementsAre("a&lt;b", "c"));
  EXPECT_THAT(
      store.http->request_lines(),
      ElementsAre("GET http://store:9000/b?list-type=2&prefix=p%2F",
                  "GET http://store:9000/b?continuation-token=t%2F1&list-type=2&prefix=p%2F"));
}

TEST(s3_bucket, reads_a_list_as_xml_and_only_keys_under_the_prefix) {
  scripted_store store;
  store.settings.key_prefix = "p's";
  store.http->reply(200,
                    "<ListBucketResult><!-- <Contents><Key>p's/no</Key></Contents> -->"
                    "<Contents><Key>p&#39;s/&#xFC;</Key></Contents>"
                    "<Contents><Key><![CDATA[p's/<b>]]></Key></Contents>"
                    "<Contents><Key>xyz/c</Key></Contents></ListBucketResult>");
  EXPECT_THAT(*store.bucket().names(), ElementsAre("ü", "<b>"));
}

TEST(s3_bucket, does_not_take_a_broken_list_for_a_short_one) {
  for (const auto* body :
       {"no XML", "", "<Key>p/a</Key><Key>p/b", "<Key></Key>", "<html/>",
        "<ListBucketResult><Contents><Key>p/a</Key></Contents>",
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"}) {
    scripted_store store;
    store.http->reply(200, body);
    EXPECT_FALSE(store.bucket().names()) << body;
  }
  scripted_store store;
  for (int i = 0; i < 2; ++i)
    store.http->reply(200,
                      "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t"
                      "</NextContinuationToken></ListBucketResult>");
  EXPECT_EQ(store.bucket().names().error().detail,
            "GET s3://b/p/: the bucket listing does not terminate");
}

TEST(s3_bucket, says_what_the_store_says) {
  scripted_store store;
  auto bucket = store.bucket();
  store.http->reply(403, error_xml("AccessDenied"));
  EXPECT_EQ(bucket.remove("a").error().detail, "DELETE s3://b/p/a: AccessDenied: No.");
  for (const auto& [status, body] : {std::pair{500, "<html>"}, std::pair{502, ""}}) {
    for (int i = 0; i < 4; ++i)
      store.http->reply(status, body);
    EXPECT_EQ(bucket.remove("a").error().detail,
              "DELETE s3://b/p/a: status " + std::to_string(status));
  }
  store.http->reply(301, error_xml("PermanentRedirect"), {{"x-amz-bucket-region", "eu-west-1"}});
  EXPECT_THAT(bucket.remove("a").error().detail,
              HasSubstr("the bucket is in region \"eu-west-1\", not \"us-east-1\""));
}

TEST(s3_bucket, wants_a_url) {
  for (const auto* endpoint : {"http://a b", "ftp://user:hush@a", "http://a/?x=1"}) {
    scripted_store store;
    store.settings.endpoint = endpoint;
    EXPECT_THAT(store.make().error().detail, ::testing::Not(HasSubstr("hush")));
  }
}

TEST(s3_bucket, keeps_the_endpoint_s_path_and_folds_slashes_in_the_prefix) {
  const auto url_of = [](const char* endpoint, const char* prefix) {
    scripted_store store;
    store.settings.endpoint = endpoint;
    store.settings.key_prefix = prefix;
    store.http->reply(204);
    EXPECT_TRUE(store.bucket().remove("a"));
    return store.http->sent.at(0).url;
  };
  EXPECT_EQ(url_of("http://store/s3/", "p"), "http://store/s3/b/p/a");
  EXPECT_EQ(url_of("http://store/b", "p"), "http://store/b/p/a");
  EXPECT_EQ(url_of("http://store", "/p//q/"), "http://store/b/p/q/a");
  EXPECT_EQ(url_of("http://store/", "/"), "http://store/b/a");
  EXPECT_EQ(url_of("http://store", ""), "http://store/b/a");
}

TEST(s3_bucket, retries_with_backoff_and_a_new_signature) {
  scripted_store store;
  store.http->fail(errc::io);
  store.http->reply(400, error_xml("RequestTimeout"));
  store.http->reply(503, error_xml("SlowDown"), {{"retry-after", "86400"}});
  store.http->reply(204);
  EXPECT_TRUE(store.bucket().remove("a"));
  EXPECT_THAT(store.http->pauses_ms, ElementsAre(500, 1000, 20'000));
  EXPECT_NE(store.http->sent.at(0).headers.at("x-amz-date"),
            store.http->sent.at(3).headers.at("x-amz-date"));
}

TEST(s3_bucket, does_not_retry_a_refusal_a_bad_certificate_or_after_a_cancellation) {
  scripted_store store;
  auto bucket = store.bucket();
  store.http->reply(403, error_xml("AccessDenied"));
  EXPECT_FALSE(bucket.remove("a"));
  store.http->fail(errc::failed);
  EXPECT_FALSE(bucket.remove("a"));
  EXPECT_THAT(store.http->pauses_ms, IsEmpty());
  store.http->is_canceled = true;
  store.http->reply(503);
  EXPECT_EQ(bucket.remove("a").error().detail, "DELETE s3://b/p/a: canceled");
  EXPECT_EQ(store.http->sent.size(), 3U);
}

TEST(s3_bucket, follows_a_few_redirects_and_none_out_of_tls) {
  scripted_store store;
  store.settings.endpoint = "https://store";
  auto bucket = store.bucket();
  store.http->reply(307, "", {{"location", "https://b.other/p/a"}});
  store.http->reply(204);
  EXPECT_TRUE(bucket.remove("a"));
  EXPECT_EQ(store.http->sent.at(1).url, "https://b.other/p/a");
  EXPECT_EQ(store.http->sent.at(1).headers.at("host"), "b.other");
  store.http->reply(307, "", {{"location", "http://store/b/p/a"}});
  EXPECT_THAT(bucket.remove("a").error().detail, HasSubstr("from https to http"));
  for (int i = 0; i < 4; ++i)
    store.http->reply(308, "", {{"location", "/again"}});
  EXPECT_THAT(bucket.remove("a").error().detail, HasSubstr("too many redirects"));
}

TEST(s3_bucket, uploads_with_signed_checksums_and_wants_an_acknowledgement) {
  const auto file = nameless_file::make(::testing::TempDir());
  ASSERT_EQ(::write(file->descriptor(), "abc", 3), 3);
  scripted_store store;
  auto bucket = store.bucket();
  store.http->reply(200, "", {{"etag", "\"x\""}});
  EXPECT_TRUE(bucket.put("a", file->path()));
  const auto headers = store.http->sent.at(0).headers;
  EXPECT_EQ(headers.at("content-md5"), "kAFQmDzST7DWlj99KOF/cg==");
  EXPECT_EQ(headers.at("x-amz-content-sha256"),
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  EXPECT_THAT(headers.at("authorization"), HasSubstr("SignedHeaders=content-md5;host;"));
  for (const auto& body : {std::string("<html>Sign in</html>"), error_xml("InternalError")}) {
    store.http->reply(200, body);
    EXPECT_FALSE(bucket.put("a", file->path())) << body;
  }
  EXPECT_THAT(bucket.put("a", "/no/such/file").error().detail, HasSubstr("cannot read"));
}

TEST(s3_bucket, without_credentials_asks_only_a_store_that_was_named) {
  scripted_store store;
  store.settings.credentials = {};
  store.http->reply(403, error_xml("AccessDenied"));
  EXPECT_THAT(store.bucket().remove("a").error().detail, HasSubstr("was not signed"));
  EXPECT_FALSE(store.http->sent.at(0).headers.contains("authorization"));
  store.settings.endpoint = "";
  EXPECT_THAT(store.bucket().remove("a").error().detail, HasSubstr("no credentials were found"));
  EXPECT_EQ(store.http->sent.size(), 1U);
}

}  // namespace
}  // namespace troupe::actors::snapshots::s3_bucket_cases
