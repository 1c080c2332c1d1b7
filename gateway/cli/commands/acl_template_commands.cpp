// acl templated-policy
#include <string>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/acl_links.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

std::string show_policy_template(const json::object& row) {
  return fmt::format("Name:           {}\nDescription:    {}\nRaw Template:\n{}\n",
                     text_at(row, "TemplateName"), text_at(row, "Description"),
                     text_at(row, "Template"));
}

std::string show_template_and_schema(const json::object& row) {
  const auto schema = text_at(row, "Schema");
  return show_policy_template(row) + (schema.empty() ? "" : "Schema:\n" + schema + "\n");
}

std::string show_template_names(const json::object& all) {
  std::string out;
  for (const auto& [name, what] : all)
    out += fmt::format("{}\n", std::string_view(name));
  return out;
}

int list_policy_templates(command_context& ctx) {
  acl_request request(ctx);
  if (const auto done = request.parse())
    return *done;
  return request.send("GET", "/v1/acl/templated-policies", {},
                      "Failed to list the templated policies", show_template_names);
}

int read_policy_template(command_context& ctx) {
  acl_request request(ctx);
  std::string name;
  bool with_schema = false;
  ctx.flags.add("name", &name, "Name of the templated policy, such as builtin/service.")
      .add("meta", &with_schema, "Also show the JSON schema of the template's variables.");
  if (const auto done = request.parse())
    return *done;
  if (name.empty())
    return ctx.fail("Must specify the -name parameter");
  return request.send("GET", "/v1/acl/templated-policy/name/" + escape(name, true), {},
                      "Error reading templated policy",
                      with_schema ? show_template_and_schema : show_policy_template);
}

int preview_policy_template(command_context& ctx) {
  acl_request request(ctx);
  template_flags given;
  texts variables;
  ctx.flags.add("name", &given.names, "Name of the templated policy, such as builtin/service.")
      .add("var", &variables, "Template variable, such as name:web.")
      .add("file", &given.files,
           "HCL or JSON file with one TemplatedPolicy block, instead of -name and -var.");
  if (const auto done = request.parse())
    return *done;
  if (!given.any())
    return ctx.fail("Cannot preview a templated policy without specifying -name or -file");
  const auto all = given.load(variables);
  if (!all)
    return failed_request(ctx, "Error", all.error());
  if (all->size() != 1)
    return ctx.fail(fmt::format("Expected one templated policy, got {}", all->size()));
  const auto& policy = all->front();
  return request.send(
      "POST", "/v1/acl/templated-policy/preview/" + escape(text_at(policy, "TemplateName"), true),
      json::serialize(object_at(policy, "TemplateVariables")),
      "Failed to generate the templated policy preview", show_policy);
}

}  // namespace

std::vector<command> acl_template_commands() {
  return {
      {"acl templated-policy list", "List templated policies", syntax::lenient("[options]"),
       "Lists the names of the built-in policy templates.", "$0 acl templated-policy list",
       list_policy_templates},
      {"acl templated-policy read", "Show a templated policy", syntax::lenient("[options]"),
       "Shows a policy template with its variables unexpanded.",
       "$0 acl templated-policy read -name=builtin/service", read_policy_template},
      {"acl templated-policy preview", "Preview the rules of a templated policy",
       syntax::lenient("[options]"),
       "Shows the rules that a policy template produces for the given variables.",
       "$0 acl templated-policy preview -name=builtin/service -var=name:web",
       preview_policy_template},
  };
}

}  // namespace troupe::gateway::cli
