// tls ca create, tls cert create: an authority of one's own and certificates for agents, as files.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>

#include <fmt/format.h>

#include "actors/system/text_file.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/owner_file.hpp"
#include "messages/ca/issue.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway::cli {

namespace certificates = messages::certificates;

namespace {

using texts = std::vector<std::string>;

std::int64_t now_unix_s() {
  return std::chrono::duration_cast<std::chrono::seconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

int failed(const terminal& with, const std::string& why) {
  with.err(why + "\n");
  return 1;
}

// The key is for its owner.
int save(const terminal& with, const std::string& name, const certificates::issued& made) {
  std::ofstream certificate(name + ".pem", std::ios::binary);
  certificate << made.certificate;
  certificate.close();
  if (!certificate)
    return failed(with, "open " + name + ".pem: failed to write the file");
  if (auto written = write_for_owner(name + "-key.pem", made.key); !written)
    return failed(with, written.error().detail);
  with.out(fmt::format("==> Saved {0}.pem\n==> Saved {0}-key.pem\n", name));
  return 0;
}

int create_authority(command_context& ctx) {
  std::int64_t days = 1825;
  std::string domain = "consul";
  std::string name;
  std::string cluster_id;
  bool constrained = false;
  texts more;
  ctx.flags.add("days", &days, "Validity period in days.")
      .add("domain", &domain, "Cluster domain, which is also the prefix of the file names.")
      .add("common-name", &name, "Common name (CN) of the CA. Default: Consul Agent CA.")
      .add("cluster-id", &cluster_id,
           "Cluster ID for the CA's SPIFFE URI, if the CA is to be used for the service mesh.")
      .add("name-constraint", &constrained,
           "Add X.509 name constraints that limit the CA to the domain and localhost.")
      .add("additional-name-constraint", &more,
           "With -name-constraint: another permitted DNS name. Can be repeated.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (days < 1)
    return ctx.fail("-days must be at least 1");
  const auto file = domain + "-agent-ca";
  for (const auto* end : {".pem", "-key.pem"}) {
    if (std::filesystem::exists(file + end))
      return failed(ctx, file + end + " already exists.");
  }
  certificates::authority_request wanted;
  wanted.common_name = name.empty() ? "Consul Agent CA" : name;
  wanted.not_before_unix_s = now_unix_s();
  wanted.days = days;
  wanted.cluster_id = cluster_id;
  if (constrained) {
    wanted.only_names = {domain, "localhost"};
    wanted.only_names.insert(wanted.only_names.end(), more.begin(), more.end());
  }
  const auto made = certificates::make_authority(wanted);
  return made ? save(ctx, file, *made) : failed(ctx, made.error().detail);
}

// The first number that no file has yet.
std::string free_name(const std::string& begin) {
  for (int number = 0;; ++number) {
    auto name = fmt::format("{}-{}", begin, number);
    if (!std::filesystem::exists(name + ".pem") && !std::filesystem::exists(name + "-key.pem"))
      return name;
  }
}

std::string with_domain(std::string file, const std::string& domain) {
  constexpr std::string_view mark = "#DOMAIN#";
  if (const auto at = file.find(mark); at != std::string::npos)
    file.replace(at, mark.size(), domain);
  return file;
}

messages::result<certificates::issued> sign_with_files(
    const std::string& authority_file, const std::string& key_file,
    const certificates::certificate_request& request, bool for_server, const terminal& with) {
  const auto authority = actors::read_text_file(authority_file);
  const auto key = actors::read_text_file(key_file);
  if (!authority || !key) {
    const auto& error = (authority ? key : authority).error();
    return with_detail(error, "Error reading CA: " + error.detail);
  }
  if (for_server)
    with.out(
        "==> WARNING: Any host with a server certificate and its key can join as a\n"
        "    server and read all cluster state, including CA keys and ACL tokens.\n"
        "    Install them only on servers, and protect them like the CA key.\n");
  with.out(fmt::format("==> Using {} and {}\n", authority_file, key_file));
  return certificates::sign_certificate({*authority, *key}, request);
}

int create_certificate(command_context& ctx) {
  bool for_server = false;
  bool for_client = false;
  bool for_cli = false;
  std::string datacenter = "dc1";
  std::string node;
  std::string domain = "consul";
  std::string authority_file = "#DOMAIN#-agent-ca.pem";
  std::string key_file = "#DOMAIN#-agent-ca-key.pem";
  std::int64_t days = 365;
  texts names;
  texts addresses;
  ctx.flags.add("server", &for_server, "Create a certificate for a server agent.")
      .add("client", &for_client, "Create a certificate for a client agent.")
      .add("cli", &for_cli, "Create a client certificate for the CLI or another HTTP API client.")
      .add("dc", &datacenter, "Datacenter in the certificate's name.")
      .add("node", &node, "Node name to add as a DNS subject alternative name (SAN).")
      .add("domain", &domain, "Cluster domain in the certificate's name.")
      .add("ca", &authority_file, "CA certificate file. #DOMAIN# expands to the value of -domain.")
      .add("key", &key_file, "CA private key file. #DOMAIN# expands to the value of -domain.")
      .add("days", &days, "Validity period in days.")
      .add("additional-dnsname", &names,
           "Additional DNS subject alternative name. Can be repeated.")
      .add("additional-ipaddress", &addresses,
           "Additional IP subject alternative name. Can be repeated.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (days < 1)
    return ctx.fail("-days must be at least 1");
  if (for_server + for_client + for_cli != 1)
    return failed(ctx, "Please provide either -server, -client, or -cli");
  std::erase(names, "");
  std::erase(addresses, "");
  const char* const kind = for_server ? "server" : for_client ? "client" : "cli";
  certificates::certificate_request request;
  request.common_name = fmt::format("{}.{}.{}", kind, datacenter, domain);
  request.not_before_unix_s = now_unix_s();
  request.days = days;
  request.for_servers = !for_cli;
  if (!node.empty())
    request.names.push_back(fmt::format("{}.{}.{}.{}", node, kind, datacenter, domain));
  request.names.push_back(request.common_name);
  request.names.emplace_back("localhost");
  request.names.insert(request.names.end(), names.begin(), names.end());
  if (!for_cli)
    request.addresses.emplace_back("127.0.0.1");
  request.addresses.insert(request.addresses.end(), addresses.begin(), addresses.end());
  const auto certificate = sign_with_files(with_domain(authority_file, domain),
                                           with_domain(key_file, domain), request, for_server, ctx);
  if (!certificate)
    return failed(ctx, certificate.error().detail);
  return save(ctx, free_name(fmt::format("{}-{}-{}", datacenter, kind, domain)), *certificate);
}

}  // namespace

std::vector<command> tls_commands() {
  return {
      {"tls ca create", "Create a CA for agent TLS", syntax::strict("[options]"),
       "Writes a new CA certificate and private key to the current directory. Every agent needs "
       "the certificate. No agent needs the key: keep it secret.",
       "$0 tls ca create", create_authority},
      {"tls cert create", "Create a TLS certificate for an agent or the CLI",
       syntax::strict("[options]"),
       "Writes a certificate and private key to the current directory, signed by the CA from `$0 "
       "tls ca create`. Specify one of -server, -client and -cli.",
       "$0 tls cert create -server -dc=dc1", create_certificate},
  };
}

}  // namespace troupe::gateway::cli
