#include "messages/config_entry/entry_text.hpp"

#include <gtest/gtest.h>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_filter.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::messages::config_entries {
namespace {

std::string refusal(const result<ConfigEntry>& read) {
  return read ? "accepted" : read.error().detail;
}

TEST(config_entry_text, is_read_in_any_spelling) {
  const auto json = read_json(
      R"({"Kind":"service-resolver","Name":"web","ConnectTimeout":"15s","DefaultSubset":"v1",)"
      R"("Subsets":{"v1":{"OnlyPassing":true}},"CreateIndex":7})");
  ASSERT_TRUE(json) << json.error().detail;
  const auto& resolver = json->service_resolver();
  EXPECT_EQ(resolver.connect_timeout(), 15'000'000'000);
  EXPECT_TRUE(resolver.subsets().at("v1").only_passing());
  const auto hcl = read_hcl(R"(
    kind = "service-resolver"
    name = "web"
    connect_timeout = "15s"
    default_subset = "v1"
    subsets = {
      "v1" = { only_passing = true }
    })");
  ASSERT_TRUE(hcl) << hcl.error().detail;
  EXPECT_TRUE(are_equal(*json, *hcl));
}

TEST(config_entry_text, says_what_is_wrong_in_consuls_words) {
  EXPECT_EQ(refusal(read_json(" \n")), "EOF");
  EXPECT_EQ(refusal(read_json(R"({"Name":"x"})")),
            "Payload does not contain a kind/Kind key at the top level");
  EXPECT_EQ(refusal(read_json(R"({"Kind":7})")), "Kind value in payload is not a string");
  EXPECT_EQ(refusal(read_json(R"({"Kind":"zonk"})")), "invalid config entry kind: zonk");
  EXPECT_EQ(refusal(read_json(R"({"Kind":"service-resolver","Name":"x","Zed":1})")),
            "1 error occurred:\n\t* invalid config key \"Zed\"\n\n");
  EXPECT_EQ(refusal(read_json(R"({"Kind":"service-resolver","ConnectTimeout":"zz"})")),
            "decoding failed due to the following error(s):\n\n"
            "'ConnectTimeout' time: invalid duration");
}

TEST(config_entry_text, converts_between_numbers_booleans_and_text) {
  const auto read = read_json(
      R"({"Kind":"service-router","Name":7,"Routes":{"Destination":{"NumRetries":"3",)"
      R"("RetryOnConnectFailure":"true","RetryOnStatusCodes":503}},"Meta":{"a":1.5,"b":true}})");
  ASSERT_TRUE(read) << read.error().detail;
  EXPECT_EQ(to_json(read->service_router()),
            R"({"Kind":"service-router","Name":"7","Routes":[{"Destination":{"NumRetries":3,)"
            R"("RetryOnConnectFailure":true,"RetryOnStatusCodes":[503]}}],)"
            R"("Meta":{"a":"1.5","b":"1"},"CreateIndex":0,"ModifyIndex":0})");
}

TEST(config_entry_text, refuses_a_value_that_does_not_convert) {
  const std::pair<const char*, const char*> wrong[] = {
      {R"({"Kind":"service-defaults","MaxInboundConnections":"ten"})", "invalid syntax"},
      {R"({"Kind":"service-defaults","MaxRequestHeadersKB":-1})", "out of range"},
      {R"({"Kind":"service-splitter","Splits":[{"Weight":1e39}]})", "out of range"},
      {R"({"Kind":"service-splitter","Splits":[{"Weight":"NaN"}]})", "'Splits[0].Weight'"},
      {R"({"Kind":"service-resolver","ConnectTimeout":true})", "unconvertible type 'bool'"},
      {R"({"Kind":"service-defaults","Namespace":"default"})", "a consul enterprise feature"}};
  for (const auto& [text, why] : wrong)
    EXPECT_NE(refusal(read_json(text)).find(why), std::string::npos) << text;
}

TEST(config_entry_text, of_a_kind_that_is_not_kept_is_refused_as_that) {
  const auto read = read_json(R"({"Kind":"sameness-group","Name":"x"})");
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, errc::unknown_request);
  EXPECT_EQ(
      read.error().detail,
      "config entries of the kind sameness-group are not available in this version of troupe");
}

TEST(config_entry_text, comes_back_as_it_was_given) {
  const std::string text =
      R"({"Kind":"service-resolver","Name":"web","LoadBalancer":{"Policy":"maglev","HashPolicies":)"
      R"([{"Field":"cookie","FieldValue":"a","CookieConfig":{"TTL":20000000,"Path":"/tray"}}]},)"
      R"("Meta":{"a":"b"},"CreateIndex":0,"ModifyIndex":0})";
  const auto read = read_json(text);
  ASSERT_TRUE(read) << read.error().detail;
  EXPECT_EQ(to_json(read->service_resolver()), text);
}

TEST(config_entry_filter, is_about_the_fields_of_its_kind) {
  const auto entry = read_json(
      R"({"Kind":"exported-services","Name":"default","Services":[{"Name":"db","Consumers":[{"PeerName":"east"}]}]})");
  ASSERT_TRUE(entry) << entry.error().detail;
  EXPECT_EQ(entry->exported_services().services(0).consumers(0).peer(), "east");
  EXPECT_TRUE(entry_filter::compile("exported-services", "Name == default")->matches(*entry));
  EXPECT_FALSE(entry_filter::compile("exported-services", "Name == other")->matches(*entry));
  EXPECT_FALSE(entry_filter::compile("exported-services", "Redirect.Service == a"));
  EXPECT_FALSE(entry_filter::compile("", "Name == default"));
  EXPECT_TRUE(entry_filter::compile("", "")->matches(*entry));
}

TEST(config_entry_text, ignores_the_hash_that_consul_shows) {
  const auto entry =
      read_hcl(R"({"Kind": "service-defaults", "Name": "a", "Hash": 17293822569102704640})");
  ASSERT_TRUE(entry) << entry.error().detail;
  EXPECT_EQ(entry->service_defaults().name(), "a");
}

}  // namespace
}  // namespace troupe::messages::config_entries
