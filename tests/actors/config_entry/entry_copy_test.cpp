#include "actors/config_entry/entry_copy.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::replication::entry_copy_cases {
namespace {

void add(messages::ConfigEntries& to, const std::string& name, const std::string& subset,
         std::int64_t index) {
  auto& resolver = *to.add_entries()->mutable_service_resolver();
  resolver.set_kind("service-resolver");
  resolver.set_name(name);
  resolver.set_default_subset(subset);
  resolver.set_modify_index(index);
}

TEST(entry_copy, writes_what_differs_and_deletes_what_has_gone) {
  messages::ConfigEntries there;
  messages::ConfigEntries here;
  add(there, "same", "v1", 7);
  add(here, "Same", "v1", 9);
  here.mutable_entries(0)->mutable_service_resolver()->set_name("same");
  add(there, "changed", "v2", 8);
  add(here, "changed", "v1", 10);
  add(there, "new", "v1", 9);
  add(here, "gone", "v1", 11);
  there.add_entries();  // of a version that knows more kinds
  const auto writes = copy_entries(there, here);
  ASSERT_EQ(writes.size(), 3U);
  EXPECT_EQ(writes[0].config_entry_set().entry().service_resolver().name(), "changed");
  EXPECT_EQ(writes[1].config_entry_set().entry().service_resolver().name(), "new");
  EXPECT_EQ(writes[2].config_entry_delete().name(), "gone");
  EXPECT_TRUE(copy_entries(here, here).empty());
}

}  // namespace
}  // namespace troupe::actors::replication::entry_copy_cases
