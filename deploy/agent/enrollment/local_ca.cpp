#include "deploy/agent/enrollment/local_ca.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <system_error>

#include "actors/mesh/ca/enrollment.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/enrollment/enrollment.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/ca/parts.hpp"
#include "messages/error_reason.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
namespace certificates = messages::certificates;
using messages::failure;
using messages::result;

namespace {

// Well after the regular renewal is due, so that this is only the fallback.
constexpr std::int64_t local_renewal_margin_s = 7 * certificates::seconds_a_day;

result<void> trust_root(const credential_files& files, const messages::CaRoot& root) {
  const auto known = actors::read_text_file(files.authorities);
  const auto trusted = known ? *known : std::string();
  if (trusted.find(root.root_cert()) != std::string::npos)
    return {};
  return actors::persist_file(files.authorities, trusted + root.root_cert());
}

}  // namespace

std::optional<messages::CaRootSet> load_local_ca(const fs::path& data_dir) {
  const auto bytes = actors::read_file(credential_files(data_dir).ca);
  messages::CaRootSet ca;
  if (!bytes || !ca.ParseFromString(*bytes) ||
      !certificates::open_authority(certificates::signing_certificate(ca.root()),
                                    ca.root().private_key()))
    return std::nullopt;
  return ca;
}

result<void> save_local_ca(const fs::path& data_dir, const messages::CaRootSet& ca) {
  const credential_files files(data_dir);
  const auto bytes = ca.SerializeAsString();
  if (const auto saved = actors::read_file(files.ca); saved && *saved == bytes)
    return {};
  std::error_code ignored;
  fs::create_directories(files.folder, ignored);
  return actors::persist_file(files.ca, bytes);
}

result<void> import_new_ca(const fs::path& data_dir) {
  const credential_files files(data_dir);
  std::error_code why;
  if (!fs::exists(files.new_ca, why))
    return {};
  const auto pem = actors::read_text_file(files.new_ca);
  if (!pem)
    return pem.error();
  const auto now_s = actors::unix_now_ns() / certificates::ns_a_second;
  const auto before = load_local_ca(data_dir);
  const auto ca = certificates::take_root(
      *pem, *pem,
      before ? before->cluster_id() : certificates::random_root_options(now_s).cluster_id, now_s);
  if (!ca)
    return with_detail(ca.error(), files.new_ca.string() + ": " + ca.error().detail);
  if (auto saved = save_local_ca(data_dir, *ca); !saved)
    return saved;
  for (const auto& file : {files.certificate, files.new_ca}) {
    if (fs::remove(file, why); why)
      return storage::file_failure(why.value(), "removing", file);
  }
  actors::log::info("agent: imported a new CA: file={}", files.new_ca.string());
  return {};
}

result<bool> renew_with_local_ca(const agent_config& config, const messages::CaRootSet& ca) {
  const credential_files files(config.data_dir);
  const auto now_s = actors::unix_now_ns() / certificates::ns_a_second;
  const auto end = certificate_end_unix_s(files.certificate);
  const auto wanted_end =
      std::min(now_s + local_renewal_margin_s, certificates::signing_end_unix_s(ca.root()));
  // If the CA is not valid yet either, a new certificate would be no better.
  if (end > now_s && end >= wanted_end &&
      (is_certificate_current(files.certificate) || certificates::is_premature(ca.root(), now_s)))
    return false;
  const auto own = certificates::make_leaf_request();
  if (!own)
    return own.error();
  auto request = enrollment_request(config);
  request.set_request(own->request);
  request.set_now_ns(actors::unix_now_ns());
  request.mutable_terms()->set_datacenter(config.datacenter);
  request.mutable_terms()->set_domain(
      config.domain.substr(0, config.domain.find_last_not_of('.') + 1));
  const auto leaf = actors::reads::sign_node_certificate(ca, request, {});
  if (!leaf)
    return leaf.error();
  auto written = trust_root(files, ca.root());
  if (written)
    written = actors::persist_file(files.certificate, own->key + leaf->cert_pem());
  if (!written)
    return written.error();
  actors::log::info("agent: renewed the server certificate with the local copy of the CA");
  return true;
}

bool predates_replacement(const messages::OwnCredentials& credentials,
                          const messages::CaRootSet& ca, std::int64_t now_unix_s) {
  const auto is_valid = [&](const std::string& root) {
    const auto begin = certificates::begin_of(root);
    const auto end = certificates::end_of(root);
    return begin && end && *begin <= now_unix_s && now_unix_s < *end;
  };
  return is_valid(ca.root().root_cert()) &&
         std::ranges::none_of(credentials.authorities(), is_valid);
}

}  // namespace troupe::agent
