// connect ca get-config, connect ca set-config: the authority that signs services' certificates.
#include <string>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/hcl/parse_options.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr auto authority_path = "/v1/connect/ca/configuration";

int show_authority(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect("GET", authority_path);
  if (!answer)
    return failed_request(ctx, "Error querying CA configuration", answer.error());
  ctx.out(indented_json(answer->body, "\t") + "\n");
  return 0;
}

int set_authority(command_context& ctx) {
  std::string file;
  bool force = false;
  ctx.flags
      .add("config-file", &file,
           "JSON file with the CA configuration, or - for standard input. Required.")
      .add("force-without-cross-signing", &force,
           "Rotate the root even if the current root cannot cross-sign the new one. Connections "
           "can fail until all leaf certificates are renewed.");
  if (const auto done = ctx.parse())
    return *done;
  if (file.empty())
    return ctx.usage_error("The -config-file flag is required");
  const auto text = text_argument(file == "-" ? file : "@" + file, ctx);
  if (!text)
    return failed_request(ctx, "Error reading config file", text.error());
  const auto document = messages::hcl::json_document(*text, 2);
  if (!document)
    return failed_request(ctx, "Error parsing config file: " + file, document.error());
  auto wanted = parse_object(*document);
  if (!wanted || wanted->empty())
    return ctx.fail("Error parsing config file: " + file + " holds no JSON object");
  if (force)
    (*wanted)["ForceWithoutCrossSigning"] = true;
  const auto answer = ctx.client.expect("PUT", authority_path, {}, boost::json::serialize(*wanted));
  if (!answer)
    return failed_request(ctx, "Error setting CA configuration", answer.error());
  ctx.out("Configuration updated!\n");
  return 0;
}

}  // namespace

std::vector<command> authority_commands() {
  return {
      {"connect ca get-config", "Show the service mesh CA configuration",
       syntax::lenient("[options]"),
       "Prints the configuration of the service mesh certificate authority (CA) as JSON: the "
       "provider and the certificate lifetimes.",
       "$0 connect ca get-config", show_authority},
      {"connect ca set-config", "Update the service mesh CA configuration",
       syntax::strict("[options]"),
       "Updates the configuration of the service mesh CA. A new private key rotates the root "
       "certificate without interrupting services.",
       "$0 connect ca set-config -config-file=ca.json", set_authority},
  };
}

}  // namespace troupe::gateway::cli
