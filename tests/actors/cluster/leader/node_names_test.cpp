#include "actors/cluster/leader/node_names.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::node_names_cases {
namespace {

constexpr int alive = 1;
constexpr int leaving = 2;
constexpr int left = 3;
constexpr int failed = 4;

messages::Member member(const std::string& name, int status, const std::string& id = "id-1") {
  messages::Member made;
  made.set_name(name);
  made.set_status(status);
  (*made.mutable_tags())["id"] = id;
  return made;
}

node_names names_of(const std::vector<messages::Member>& members) {
  node_names names;
  for (const auto& each : members)
    names.add(each);
  return names;
}

TEST(node_names, an_old_name_is_no_news_of_a_node_that_lives_under_another) {
  for (const int status : {leaving, left, failed}) {
    const auto before = member("old", status);
    const auto now = member("new", alive);
    const auto names = names_of({before, now, member("other", alive, "id-2")});
    EXPECT_TRUE(names.has_another(before, {})) << status;
    EXPECT_EQ(names.has_another(now, {}), status == leaving) << status;
    EXPECT_FALSE(names.has_another(member("other", alive, "id-2"), {}));
  }
}

TEST(node_names, while_both_seem_to_live_neither_is_news) {
  const auto names = names_of({member("old", alive), member("new", alive)});
  EXPECT_TRUE(names.has_another(member("old", alive), {}));
  EXPECT_TRUE(names.has_another(member("new", alive), {}));
}

TEST(node_names, a_forgotten_name_is_known_by_the_id_that_the_catalog_has) {
  const auto names = names_of({member("new", alive)});
  member_rows rows;
  rows.services.mutable_node()->set_id("id-1");
  EXPECT_TRUE(names.has_another(left_member("old"), rows));
  rows.services.mutable_node()->set_id("id-2");
  EXPECT_FALSE(names.has_another(left_member("old"), rows));
}

// A client that starts anew on a fresh disk, its name written another way.
TEST(node_names, a_name_in_other_letters_is_the_same_node) {
  const auto names = names_of({member("Web-1", left, "id-1"), member("web-1", alive, "id-2")});
  EXPECT_TRUE(names.has_another(member("Web-1", left, "id-1"), {}));
  EXPECT_FALSE(names.has_another(member("web-1", alive, "id-2"), {}));
}

TEST(node_names, members_without_an_id_are_no_names_of_each_other) {
  const auto names = names_of({member("a", alive, ""), member("b", alive, "")});
  EXPECT_FALSE(names.has_another(member("a", alive, ""), {}));
}

}  // namespace
}  // namespace troupe::actors::node_names_cases
