#include "actors/rpc/consul/requests/certificates.hpp"

#include <algorithm>

#include <google/protobuf/struct.pb.h>

#include "actors/authorization/spiffe_id.hpp"
#include "actors/rpc/consul/exchange.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/json/json_codec.hpp"
#include "messages/msgpack/fill_row.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"

namespace troupe::actors::consul {

namespace {

void read_roots(exchange& with, const m::CaRootsQuery& /*request*/, m::CaRoots& out) {
  with.decode(with.query("ConnectCA.Roots", object())
                  .with_members({"ActiveRootID", "TrustDomain", "Roots"}),
              out);
}

// Before signing, so that a certificate is never taken for one of a later root.
const value& current_roots(exchange& with) {
  const auto& roots =
      with.read("ConnectCA.Roots", object()).with_members({"ActiveRootID", "TrustDomain", "Roots"});
  if (roots["ActiveRootID"].is_zero())
    with.fail({m::errc::unavailable, "the CA has no root yet"});
  return roots;
}

const value& sign_csr(exchange& with, const std::string& der) {
  return with.write("ConnectCA.Sign", object({{"CSR", csr_pem(der)}})).with_members({"CertPEM"});
}

void sign_service(exchange& with, const m::CaSign& request, m::CaSigned& out) {
  const auto& roots = current_roots(with);
  const auto uri =
      format_service_spiffe_id(roots["TrustDomain"].bytes, with.datacenter(), request.service());
  if (request.request().find(uri) == std::string::npos) {
    out.mutable_leaf()->set_service_uri(uri);
    out.set_refused_with(static_cast<std::uint32_t>(m::errc::bad_request));
    out.set_why("the CSR must have the URI " + uri);
    return;
  }
  with.decode(sign_csr(with, request.request()), *out.mutable_leaf());
  out.set_root_id(roots["ActiveRootID"].bytes);
}

void renew_node(exchange& with, const m::EnrollRequest& request, m::Enrolled& out) {
  const auto& roots = current_roots(with);
  if (auto made = read_enrollment(sign_csr(with, request.request()), roots))
    out = *std::move(made);
  else
    with.fail(made.error());
}

// All of Config, as from a Consul client: without its key, writing it back would rotate the root.
void read_ca_configuration(exchange& with, const m::CaConfigurationQuery& /*request*/,
                           m::CaConfigurations& out) {
  const auto found = with.query("ConnectCA.ConfigurationGet", object());
  google::protobuf::Struct config;
  with.decode(*found["Config"], config);
  auto& shown = *out.mutable_configuration();
  with.decode(object({{"test_state", *found["State"]}}), *shown.mutable_config());
  shown.set_written_config(m::to_json(config));
  shown.set_provider(found["Provider"]->bytes);
  shown.set_force_without_cross_signing(found["ForceWithoutCrossSigning"]->bits != 0);
  shown.set_create_index(found["CreateIndex"]->bits);
  shown.set_modify_index(found["ModifyIndex"]->bits);
}

void configure_ca(exchange& with, const m::CaConfigure& request, m::CaConfigured& /*out*/) {
  if (request.has_csr())
    return with.fail(unsupported("a signing request for the CA"));
  const auto& wanted = request.wanted();
  // The request no longer has another provider's settings.
  if (!wanted.provider().empty() && wanted.provider() != "consul")
    return with.fail(unsupported("this agent to configure another CA provider"));
  auto configuration = with.encode(wanted);
  auto config = with.encode(wanted.config());
  if (google::protobuf::Struct written; m::from_json(wanted.written_config(), written)) {
    const auto spelled = with.encode(written);
    for (std::size_t i = 0; i < spelled.keys.size(); ++i) {
      const auto name = m::folded(spelled.keys[i]);
      const auto typed = std::ranges::find_if(
          config.keys, [&](const auto& key) { return m::folded(key) == name; });
      if (typed != config.keys.end())
        set(config, std::string(*typed), value());
      config.keys.push_back(spelled.keys[i]);
      config.items.push_back(spelled.items[i]);
    }
  }
  set(configuration, "Config", std::move(config));
  with.write("ConnectCA.ConfigurationSet", object({{"Config", std::move(configuration)}}));
}

}  // namespace

std::string csr_pem(const std::string& der) {
  std::string pem = "-----BEGIN CERTIFICATE REQUEST-----\n";
  m::append_base64(pem, der);
  return pem + "\n-----END CERTIFICATE REQUEST-----\n";
}

m::result<m::Enrolled> read_enrollment(const value& issued, const value& roots) {
  m::LeafCertificate leaf;
  if (!fill_row(issued, leaf) || leaf.cert_pem().empty())
    return m::failure{m::errc::failed, "the Consul server's response has no certificate"};
  m::Enrolled made;
  made.set_certificate(leaf.cert_pem());
  made.set_valid_after(leaf.valid_after());
  made.set_valid_before(leaf.valid_before());
  made.set_root_id(roots["ActiveRootID"].bytes);
  for (const auto& root : roots["Roots"].items)
    made.add_authorities(root["RootCert"].bytes);
  if (made.authorities().empty() || std::ranges::count(made.authorities(), std::string()) > 0)
    return m::failure{m::errc::failed, "the Consul server's response has no root certificate"};
  return made;
}

void add_certificate_rows(request_table& table) {
  table.coded("", read_roots);
  table.coded("service request", sign_service);
  table.coded("node request names addresses", renew_node);
  table.coded("", read_ca_configuration);
  table.coded("wanted", configure_ca);
  table.refuse("join tokens", "JoinTokenRequest JoinTokenRevoke");
}

}  // namespace troupe::actors::consul
