#include "gateway/http/ca/connect.hpp"

#include <chrono>
#include <map>
#include <string>

#include "messages/ca/written_config.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

constexpr meta_style roots_style{.effective_consistency = false};

// As people write it: "8760h" and not "8760h0m0s".
std::string time_text(std::int64_t ns) {
  constexpr std::int64_t hour = 3'600'000'000'000;
  return ns % hour == 0 ? std::to_string(ns / hour) + "h"
                        : m::to_go_duration(std::chrono::nanoseconds{ns});
}

void write_ca_settings(const m::CaSettings& settings, m::json_writer& out) {
  out.begin_object();
  if (settings.has_csr_max_concurrent())
    out.key("CSRMaxConcurrent").number(std::int64_t{settings.csr_max_concurrent()});
  if (settings.has_csr_max_per_second())
    out.key("CSRMaxPerSecond").number(settings.csr_max_per_second());
  out.key("IntermediateCertTTL").text(time_text(settings.intermediate_cert_ttl()));
  out.key("LeafCertTTL").text(time_text(settings.leaf_cert_ttl()));
  if (settings.private_key_bits() != 0)
    out.key("PrivateKeyBits").number(std::int64_t{settings.private_key_bits()});
  if (!settings.private_key_type().empty())
    out.key("PrivateKeyType").text(settings.private_key_type());
  out.key("RootCertTTL").text(time_text(settings.root_cert_ttl())).end_object();
}

}  // namespace

result<m::CaRootsQuery> connect_ca_roots::parse(api_request& http) {
  if (const auto text = http.value("pem"); !text.empty() && !parse_bool(text))
    return failure{errc::bad_request, "The 'pem' query parameter must be a boolean value"};
  return read_query<m::CaRootsQuery>(http);
}

api_response connect_ca_roots::render(m::CaRoots& answer, const api_request& http) {
  if (parse_bool(http.value("pem")).value_or(false)) {
    api_response response;
    response.content_type = "application/pem-certificate-chain";
    for (const auto& root : answer.roots()) {
      response.body += root.root_cert();
      for (const auto& intermediate : root.intermediate_certs())
        response.body += intermediate;
    }
    return response;
  }
  auto response = json_response(answer, http.pretty);
  add_query_meta(response, answer.meta(), roots_style);
  return response;
}

api_response agent_ca_roots::render(m::CaRoots& answer, const api_request& http) {
  auto response = json_response(answer, http.pretty);
  add_query_meta(response, answer.meta(), roots_style);
  return response;
}

api_response connect_ca_configuration::render(m::CaConfigurations& answer,
                                              const api_request& http) {
  const auto& shown = answer.configuration();
  const auto& settings = shown.config();
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("Provider").text(shown.provider()).key("Config");
  if (google::protobuf::Struct written; m::from_json(shown.written_config(), written))
    out.message(written);
  else
    write_ca_settings(settings, out);
  out.key("State");
  if (settings.test_state().empty()) {
    out.null();
  } else {
    out.begin_object();
    for (const auto& [name, value] : std::map<std::string, std::string>(
             settings.test_state().begin(), settings.test_state().end()))
      out.key(name).text(value);
    out.end_object();
  }
  out.key("ForceWithoutCrossSigning").boolean(shown.force_without_cross_signing());
  out.key("CreateIndex").number(shown.create_index());
  out.key("ModifyIndex").number(shown.modify_index()).end_object();
  return response;
}

result<m::CaConfigure> connect_ca_configure::parse(api_request& http) {
  auto request = write_request<m::CaConfigure>(http);
  if (!request)
    return request;
  if (auto read = decode_body(http, *request->mutable_wanted(), {.ignore_unknown = true}); !read)
    return read.error();
  m::WrittenCaConfiguration written;
  if (auto read = decode_body(http, written, {.ignore_unknown = true}); !read)
    return read.error();
  if (written.has_config())
    request->mutable_wanted()->set_written_config(
        m::certificates::written_config(written.config()));
  return request;
}

api_response connect_ca_configure::render(m::CaConfigured&, const api_request&) {
  return {};
}

result<m::CaConfigure> connect_ca_csr::parse(api_request& http) {
  auto request = write_request<m::CaConfigure>(http);
  if (!request)
    return request;
  auto& options = *request->mutable_csr();
  if (auto read = http.body.empty() ? result<void>() : decode_body(http, options, {}); !read)
    return read.error();
  return request;
}

api_response connect_ca_csr::render(m::CaConfigured& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("CSR").text(answer.csr()).end_object();
  return response;
}

result<m::LeafQuery> agent_ca_leaf::parse(api_request& http) {
  if (http.path_tail().empty())
    return failure{errc::failed, "URI must be either service, agent, server, or kind"};
  return read_query<m::LeafQuery>(http, &m::LeafQuery::mutable_service, "");
}

api_response agent_ca_leaf::render(m::LeafCertificate& answer, const api_request& http) {
  auto response = json_response(answer, http.pretty);
  response.header("X-Consul-Index", answer.modify_index());
  return response;
}

api_response assign_virtual_ips::render(m::CommandResult& answer, const api_request& http) {
  if (!answer.error().empty())
    return render_failure({errc::failed, answer.error()});
  const auto& told = answer.virtual_ips();
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("Found").boolean(told.found()).key("UnassignedFrom");
  if (told.unassigned_from().empty()) {
    out.null();
  } else {
    out.begin_array();
    for (const auto& name : told.unassigned_from())
      out.begin_object()
          .key("ServiceName")
          .begin_object()
          .key("Name")
          .text(name)
          .end_object()
          .key("Peer")
          .text("")
          .end_object();
    out.end_array();
  }
  out.end_object();
  return response;
}

}  // namespace troupe::gateway
