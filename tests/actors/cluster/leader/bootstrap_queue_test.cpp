#include "actors/cluster/leader/bootstrap_queue.hpp"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_text.hpp"

namespace troupe::actors::bootstrap_queue_cases {
namespace {

namespace entries = messages::config_entries;

messages::ConfigEntry named_entry(const std::string& kind, const std::string& name) {
  return *entries::read_hcl("kind = \"" + kind + "\" name = \"" + name + "\"");
}

TEST(bootstrap_queue, orders_by_kind_and_repeats_while_it_gets_further) {
  bootstrap_queue queue(
      {named_entry("ingress-gateway", "edge"), named_entry("service-resolver", "needs-edge"),
       named_entry("service-intentions", "never"), named_entry("service-defaults", "web")});
  std::string tried;
  while (const auto* entry = queue.current()) {
    const auto name = entries::name_of(*entry);
    const bool fails =
        name == "never" || (name == "needs-edge" && tried.find(" edge") == std::string::npos);
    tried += " " + name;
    if (fails)
      queue.on_failed("refused");
    else
      queue.on_exists();
  }
  EXPECT_EQ(tried, " web never needs-edge edge never needs-edge never");
  EXPECT_EQ(queue.failures(), std::vector<std::string>{R"(service-intentions "never": refused)"});
  EXPECT_TRUE(queue.has_restrictions());
  queue.restart();
  queue.on_exists();
  EXPECT_TRUE(queue.empty());
  EXPECT_FALSE(queue.has_restrictions());
}

}  // namespace
}  // namespace troupe::actors::bootstrap_queue_cases
