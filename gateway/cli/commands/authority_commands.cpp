// connect ca get-config, set-config and csr: the authority that signs services' certificates.
#include <string>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/hcl/parse_options.hpp"
#include "messages/text/ascii.hpp"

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

int request_signing(command_context& ctx) {
  std::string type;
  std::string name;
  std::uint64_t bits = 0;
  ctx.flags.add("key-type", &type, "Type of the key: ec or rsa. Default: that of the present key.")
      .add("key-bits", &bits,
           "Size of the key. Default: the present size, or 256 for ec and 2048 for rsa.")
      .add("common-name", &name,
           "Common name of the subject. Default: one that follows from the key.");
  if (const auto done = ctx.parse())
    return *done;
  const boost::json::object body{
      {"PrivateKeyType", type}, {"PrivateKeyBits", bits}, {"CommonName", name}};
  const auto response = ctx.client.expect<boost::json::object>("POST", "/v1/connect/ca/csr", {},
                                                               boost::json::serialize(body));
  if (!response)
    return failed_request(ctx, "Error creating the signing request", response.error());
  ctx.out(text_at(response->value, "CSR"));
  return 0;
}

// The present configuration, with another certificate.
messages::result<boost::json::object> with_root_cert(const command_context& ctx,
                                                     const std::string& pem) {
  if (pem.find("-----BEGIN CERTIFICATE-----") == std::string::npos)
    return messages::failure{messages::errc::bad_request, "-root-cert holds no certificate in PEM"};
  if (pem.find("PRIVATE KEY-----") != std::string::npos)
    return messages::failure{messages::errc::bad_request,
                             "-root-cert has a private key; give only the certificates"};
  auto client = ctx.client;
  client.never_stale();
  const auto present = client.expect<boost::json::object>("GET", authority_path);
  if (!present)
    return present.error();
  boost::json::object config{{"RootCert", pem}};
  for (const auto& [key, value] : object_at(present->value, "Config")) {
    auto name = messages::folded(std::string(key));
    std::erase(name, '_');
    if (name != "rootcert" && !name.starts_with("privatekey"))
      config[key] = value;
  }
  return boost::json::object{{"Provider", "consul"}, {"Config", std::move(config)}};
}

int set_authority(command_context& ctx) {
  std::string file;
  std::string certificate;
  bool force = false;
  ctx.flags
      .add("config-file", &file, "JSON file with the CA configuration, or - for standard input.")
      .add("root-cert", &certificate,
           "Instead of -config-file: PEM file with the certificate for `connect ca csr`, followed "
           "by its chain, or - for standard input. The other settings stay.")
      .add("force-without-cross-signing", &force,
           "Rotate the root even if the current root cannot cross-sign the new one. Connections "
           "can fail until all leaf certificates are renewed.");
  if (const auto done = ctx.parse())
    return *done;
  if (file.empty() == certificate.empty())
    return ctx.usage_error("The -config-file flag is required, or else -root-cert");
  file += certificate;
  const auto text = text_argument(file == "-" ? file : "@" + file, ctx);
  if (!text)
    return failed_request(ctx,
                          certificate.empty() ? "Error reading config file"
                                              : "Error reading -root-cert, which must be PEM",
                          text.error());
  const auto document = certificate.empty() ? messages::hcl::json_document(*text, 2) : text;
  if (!document)
    return failed_request(ctx, "Error parsing config file: " + file, document.error());
  auto wanted = certificate.empty() ? parse_object(*document) : with_root_cert(ctx, *text);
  if (!wanted && !certificate.empty())
    return failed_request(ctx, "Error setting CA configuration", wanted.error());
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
      {"connect ca csr", "Print a signing request for the service mesh CA",
       syntax::strict("[options]"),
       "Prints a request that an outside CA can sign, for a new key that never leaves the servers. "
       "Until `$0 connect ca set-config -root-cert` activates that key, each request is for the "
       "same one.",
       "$0 connect ca csr > mesh.csr", request_signing},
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
