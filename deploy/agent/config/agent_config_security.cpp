// TLS, ACLs, the audit log and external checks.
#include <charconv>
#include <filesystem>
#include <set>
#include <tuple>
#include <utility>

#include "deploy/agent/config/agent_config_steps.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

result<unsigned> audit_file_mode(const std::string& text) {
  unsigned mode = 0;
  const auto* end = text.data() + text.size();
  const auto [stopped, why] = std::from_chars(text.data(), end, mode, 8);
  if (why != std::errc() || stopped != end || mode > 0777 || (mode & 0200U) == 0)
    return failure{
        errc::bad_request,
        "mode must be octal permissions that let the owner write, such as \"0600\", not " +
            messages::go_quote(text)};
  return mode;
}

result<log_file_options> audit_file_of(const audit_sink_block& sink) {
  for (const auto& [key, given, only] :
       {std::tuple("type", sink.type, "file"), std::tuple("format", sink.format, "json"),
        std::tuple("delivery_guarantee", sink.delivery_guarantee, "best-effort")}) {
    if (given != only)
      return failure{errc::bad_request, std::string(key) + " must be \"" + only + "\", not " +
                                            messages::go_quote(given)};
  }
  if (!std::filesystem::path(sink.path).has_filename() || sink.path.find('\0') != std::string::npos)
    return failure{errc::bad_request, "path must name a file"};
  for (const auto& [key, value] : {std::pair("rotate_duration", sink.rotate_duration.count()),
                                   std::pair("rotate_bytes", sink.rotate_bytes)}) {
    if (value < 0)
      return failure{errc::bad_request, std::string(key) + " cannot be negative"};
  }
  const auto mode = audit_file_mode(sink.mode);
  if (!mode)
    return mode.error();
  return log_file_options{.path = sink.path,
                          .rotate_duration = sink.rotate_duration,
                          .rotate_bytes = static_cast<std::uint64_t>(sink.rotate_bytes),
                          .rotate_files_max = sink.rotate_max_files,
                          .mode = *mode};
}

}  // namespace

result<void> take_tls(agent_config& to) {
  auto enrollment = enrollment_of(to.source);
  if (!enrollment)
    return enrollment.error();
  to.enrollment = *std::move(enrollment);
  auto& tls = to.tls;
  // As in Consul, the top-level verify_incoming does not reach gRPC. But a port that is open only
  // by default must not be a way around the client certificates of HTTPS.
  if (!to.source.tls().grpc().has_verify_incoming())
    tls.grpc.verify_incoming = to.source.tls().defaults().verify_incoming() ||
                               (tls.https.verify_incoming && !to.source.ports().has_grpc_tls());
  tls.internal_rpc.verify_outgoing |=
      tls.internal_rpc.verify_server_hostname || to.enrollment.wanted;
  to.resolved_tls = tls_options_of(tls);
  for (const auto& [name, port, block] :
       {std::tuple("ports.https", to.ports.https, &tls.https),
        std::tuple("ports.dns_tls", to.ports.dns_tls, &tls.dns)}) {
    if (port > 0 && block->cert_file.empty() && !to.enrollment.wanted)
      to.warnings.push_back(std::string(name) +
                            ": TLS handshakes will fail without cert_file and key_file");
  }
  return {};
}

result<void> take_acl(agent_config& to) {
  const auto& given = to.source;
  // In Consul these two legacy settings turn their feature on.
  if (!given.acl().has_enabled())
    to.acl.enabled = given.has_acl_datacenter();
  if (given.acl().has_enable_token_replication() || given.has_enable_acl_replication())
    to.token_replication = to.acl.enable_token_replication;
  else if (given.has_acl_replication_token())
    to.token_replication = to.acl.enable_token_replication = true;
  if (to.server && !to.acl.enabled && to.acl.default_policy == "deny")
    to.warnings.emplace_back("acl.default_policy: has no effect without acl.enabled = true");
  return {};
}

result<void> take_audit(agent_config& out) {
  const auto& from = out.source.audit();
  if (!from.has_enabled() && !from.sink().empty())
    out.warnings.emplace_back("audit.sink: has no effect without audit.enabled = true");
  if (!from.enabled())
    return {};
  if (from.sink().empty())
    return failure{errc::bad_request, "audit.enabled requires a sink block with a path"};
  std::set paths{std::filesystem::path(out.log_file).lexically_normal()};
  for (const auto& [name, sink] : out.audit.sink) {
    const auto key = "audit.sink[" + messages::go_quote(name) + "]: ";
    auto file = audit_file_of(sink);
    if (!file)
      return failure{errc::bad_request, key + file.error().detail};
    if (!paths.insert(std::filesystem::path(file->path).lexically_normal()).second)
      return failure{errc::bad_request, key + "path is also used by log_file or another sink"};
    out.audit_sinks[name] = *std::move(file);
  }
  return {};
}

result<void> check_external_checks(agent_config& config) {
  const auto& external = config.source.external_checks();
  if (!external.has_enabled() && !external.allowed_cidrs().empty())
    return failure{errc::bad_request,
                   "external_checks.allowed_cidrs needs external_checks.enabled"};
  if (external.enabled() && !config.server && external.allowed_cidrs().empty())
    return failure{errc::bad_request,
                   "external_checks.enabled on a client agent needs external_checks.allowed_cidrs: "
                   "the networks that it may probe"};
  return {};
}

}  // namespace troupe::agent
