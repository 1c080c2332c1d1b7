#include "actors/system/target_url.hpp"

#include <gtest/gtest.h>

#include "actors/system/http_text.hpp"
#include "actors/system/url_query.hpp"

namespace troupe::actors {
namespace {

TEST(target_url, takes_a_url_apart) {
  const auto url = parse_target_url("HTTPS://me:p%40ss@Example.COM/a b?q=1#part");
  ASSERT_TRUE(url);
  EXPECT_EQ(url->scheme, "https");
  EXPECT_EQ(url->user_info, "me:p@ss");
  EXPECT_EQ(url->host, "example.com");
  EXPECT_EQ(url->port, "443");
  EXPECT_EQ(url->target, "/a%20b?q=1");
  EXPECT_EQ(parse_target_url("http://[::1]:8500")->host, "::1");
  EXPECT_EQ(parse_target_url("http://[::1]:8500")->port, "8500");
  EXPECT_EQ(parse_target_url("http://x?y")->target, "/?y");
  EXPECT_EQ(parse_target_url("http://me@x")->user_info, "me:");
}

TEST(target_url, a_port_alone_is_one_of_this_host) {
  EXPECT_EQ(parse_target_url("http://:81/x")->host, "localhost");
  EXPECT_FALSE(parse_target_url("http://:/x"));
  EXPECT_FALSE(parse_proxy_url("http://:3128"));
}

TEST(target_url, refuses_what_could_smuggle_or_lead_nowhere) {
  for (const auto* text : {"http://x/\r\nEvil: 1", "ftp://x", "http://", "x", "http://x:99999/"})
    EXPECT_FALSE(parse_target_url(text)) << text;
}

TEST(target_url, of_a_proxy_needs_no_scheme) {
  EXPECT_EQ(parse_proxy_url("proxy:3128")->port, "3128");
  EXPECT_EQ(parse_proxy_url("socks5://proxy")->port, "1080");
  EXPECT_FALSE(parse_proxy_url(""));
  EXPECT_FALSE(parse_target_url("socks5://x/"));
}

TEST(target_url, is_shown_without_its_password) {
  EXPECT_EQ(without_password("http://me:se:c%40ret@x:80/a@b?c"), "http://me:***@x:80/a@b?c");
  EXPECT_EQ(without_password("http://me:sec/ret@x/"), "http://me:***@x/");
  EXPECT_EQ(without_password("me:secret@x"), "me:***@x");
  for (const auto* as_it_is : {"http://x:80/a@b", "http://me@x/", "http://[::1]:80/", "x", ""})
    EXPECT_EQ(without_password(as_it_is), as_it_is);
}

TEST(target_url, resolves_a_location_against_its_base) {
  const auto base = *parse_target_url("http://x:81/a/b?q");
  EXPECT_EQ(resolve_location(base, "/c?d")->target, "/c?d");
  EXPECT_EQ(resolve_location(base, "c")->target, "/a/c");
  EXPECT_EQ(resolve_location(base, "?z")->target, "/a/b?z");
  EXPECT_EQ(resolve_location(base, "//y/c")->host, "y");
  EXPECT_EQ(resolve_location(base, "/r?to=http://y/")->host, "x");
  EXPECT_EQ(resolve_location(base, "https://x/")->port, "443");
  EXPECT_FALSE(resolve_location(base, "file:///etc/passwd"));
}

TEST(target_url, never_leads_to_another_host_nor_out_of_tls) {
  const auto plain = *parse_target_url("http://x/");
  const auto safe = *parse_target_url("https://x/");
  EXPECT_TRUE(may_follow(plain, safe));
  EXPECT_FALSE(may_follow(safe, plain));
  EXPECT_FALSE(may_follow(plain, *parse_target_url("http://x.example/")));
}

TEST(target_url, splits_host_and_port) {
  EXPECT_EQ(split_host_port("[::1]:80")->host, "::1");
  EXPECT_EQ(split_host_port("x").error().detail, "address x: missing port in address");
  EXPECT_EQ(split_host_port("::1:80").error().detail, "address ::1:80: too many colons in address");
  EXPECT_FALSE(split_host_port("x:http"));
}

TEST(percent_code, keeps_what_a_url_may_hold_and_is_read_back) {
  EXPECT_EQ(percent_encoded("a-Z_0.~"), "a-Z_0.~");
  EXPECT_EQ(percent_encoded("a b/\xc3\xa9%"), "a%20b%2F%C3%A9%25");
  EXPECT_EQ(percent_encoded("a b/c", "/"), "a%20b/c");
  EXPECT_EQ(percent_decoded(percent_encoded("a b/\xc3\xa9%+")), "a b/\xc3\xa9%+");
}

TEST(percent_code, malformed_escapes_fail_or_stay) {
  for (const auto* text : {"%", "a%4", "%4g", "%+4", "%-4", "% 4"}) {
    std::string out;
    EXPECT_FALSE(percent_decode(text, false, out)) << text;
    EXPECT_EQ(percent_decoded(text), text);
  }
}

TEST(percent_code, a_target_keeps_all_that_a_request_line_may_hold) {
  const std::string kept = "/!$%&'()*+,-.:;=@[\\]^_`{|}~?a";
  EXPECT_EQ(parse_target_url("http://x" + kept + " \"<>")->target, kept + "%20%22%3C%3E");
}

}  // namespace
}  // namespace troupe::actors
