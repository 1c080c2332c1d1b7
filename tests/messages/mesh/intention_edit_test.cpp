#include "messages/mesh/intention_edit.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/mesh/intention_limits.hpp"

namespace troupe::messages::intentions {
namespace {

using traits = config_entries::kind_traits<ServiceIntentions>;

ServiceIntentions entry_with(const std::string& sources, const std::string& name = "db") {
  auto entry = config_entries::read_json(R"({"Kind":"service-intentions","Name":")" + name +
                                         R"(","Sources":[)" + sources + "]}");
  traits::normalize(*entry->mutable_service_intentions());
  return entry->service_intentions();
}

IntentionWrite write_of(IntentionWrite::Verb verb, const char* source, const char* id = "") {
  IntentionWrite write;
  write.set_verb(verb);
  write.set_id(id);
  write.set_destination("db");
  write.mutable_source()->set_name(source);
  write.mutable_source()->set_action("deny");
  write.mutable_source()->set_legacy_id(id);
  return write;
}

TEST(service_intentions, are_ordered_by_precedence) {
  const auto entry = entry_with(R"({"Name":"*","Action":"deny"},{"Name":"b","Action":"allow"})");
  EXPECT_EQ(traits::validate(entry), "");
  EXPECT_EQ(entry.sources(0).name(), "b");
  EXPECT_EQ(entry.sources(0).precedence(), 9);
  EXPECT_EQ(entry.sources(1).precedence(), 8);
}

TEST(service_intentions, refuse_what_is_invalid_and_name_the_field) {
  const auto with_http = [](const std::string& http) {
    return R"({"Name":"a","Permissions":[{"Action":"allow","HTTP":)" + http + "}]}";
  };
  const std::pair<std::string, const char*> cases[] = {
      {"", "At least one source is required"},
      {R"({"Name":"a*","Action":"deny"})", "Sources[0].Name: wildcard character"},
      {R"({"Name":"a","Action":"Deny"})", "Sources[0].Action must be set to"},
      {R"({"Name":"a","Action":"deny","Peer":"*"})", "Sources[0].Peer: cannot use wildcard"},
      {R"({"Name":"a","Action":"deny","Type":"x"})", "Sources[0].Type must be set to"},
      {R"({"Name":"a","Action":"deny"},{"Name":"A","Action":"allow"})", R"(defines "A" more)"},
      {R"({"Name":"a","Permissions":[{"Action":"allow","JWT":{"Providers":[{}]}}]})",
       "Permissions[0].JWT"},
      {with_http("{}"), "Sources[0].Permissions[0].HTTP should not be empty"},
      {with_http(R"({"PathExact":"a"})"), "HTTP.PathExact doesn't start with '/'"},
      {with_http(R"({"PathExact":"/","PathPrefix":"/"})"), "at most one of PathExact"},
      {with_http(R"({"PathRegex":"("})"), "HTTP.PathRegex is not a valid regular expression"},
      {with_http(R"({"Methods":["get","GET"]})"), R"(contains "GET" more than once)"},
      {with_http(R"({"Methods":["x"]})"), R"(an invalid method "X")"},
      {with_http(R"({"Header":[{"Name":"h"}]})"), "HTTP.Header[0] should only contain one of"}};
  for (const auto& [sources, why] : cases)
    EXPECT_THAT(traits::validate(entry_with(sources)), testing::HasSubstr(why));
  EXPECT_THAT(traits::validate(entry_with(with_http(R"({"PathExact":"/"})"), "*")),
              testing::HasSubstr("wildcarded destinations"));
}

TEST(intention_edit, by_name_leaves_a_peers_source_alone) {
  const auto before = entry_with(R"({"Name":"web","Peer":"east","Action":"allow"})");
  EXPECT_EQ(edited(before, write_of(IntentionWrite::UPSERT, "web"))->sources_size(), 2);
  EXPECT_EQ(edited(before, write_of(IntentionWrite::DELETE_EXACT, "web"))->sources_size(), 1);
}

TEST(intention_edit, by_name_ends_the_legacy_api_unless_it_changes_nothing) {
  const auto legacy = *edited({}, write_of(IntentionWrite::CREATE, "web", "1"));
  EXPECT_TRUE(
      config_entries::has_legacy_ids(*edited(legacy, write_of(IntentionWrite::DELETE_EXACT, "x"))));
  const auto mixed = *edited(legacy, write_of(IntentionWrite::UPSERT, "api"));
  EXPECT_FALSE(config_entries::has_legacy_ids(mixed));
  EXPECT_FALSE(edited(mixed, write_of(IntentionWrite::CREATE, "x", "2")));
  EXPECT_FALSE(edited(mixed, write_of(IntentionWrite::UPDATE, "web", "1")));
}

TEST(intention_edit, a_full_entry_can_shrink_but_not_grow) {
  auto entry = entry_with(R"({"Name":"web","Action":"deny"},{"Name":"x","Action":"deny"})");
  entry.mutable_sources(1)->set_name(std::string(entry_bytes_max, 'x'));
  EXPECT_FALSE(edited(entry, write_of(IntentionWrite::UPSERT, "api")));
  EXPECT_TRUE(edited(entry, write_of(IntentionWrite::DELETE_EXACT, "web")));
}

}  // namespace
}  // namespace troupe::messages::intentions
