#include "gateway/http/page_template.hpp"

#include <gtest/gtest.h>

namespace troupe::gateway::page_template_cases {
namespace {

gateway_options options() {
  gateway_options given;
  given.datacenter = "dc2";
  given.primary_datacenter = "dc1";
  given.ui_content_path = "/consul/";
  return given;
}

TEST(page_template, tells_the_page_where_it_stands_and_what_there_is) {
  auto given = options();
  const std::string text =
      "<a href=\"{{.ContentPath}}a\">{{if .ACLsEnabled}}acl{{if "
      ".PartitionsEnabled}}no{{end}}{{end}}"
      "{{ range .ExtraScripts }}{{.}}{{ end }}";
  EXPECT_EQ(fill_in_page(text, given), "<a href=\"/consul/a\">");
  given.acl_enabled = true;
  EXPECT_EQ(fill_in_page(text, given), "<a href=\"/consul/a\">acl");
  EXPECT_EQ(fill_in_page("a{{if .HCPEnabled}}{{ b ? 'c' }}{{end}}d", given), "ad");
  const auto facts = fill_in_page("{{jsonEncode .}}", given);
  EXPECT_NE(facts.find("\"PrimaryDatacenter\": \"dc1\""), std::string::npos) << facts;
}

TEST(page_template, leaves_pages_alone_that_are_made_otherwise) {
  for (const std::string text : {"{{ user.name }}", "a {{ b", "{{end}}", "{{if .ACLsEnabled}}",
                                 "}}", "{{ 1 }}", "{{}}", "{{.Name}}"})
    EXPECT_EQ(fill_in_page(text, options()), text);
}

}  // namespace
}  // namespace troupe::gateway::page_template_cases
