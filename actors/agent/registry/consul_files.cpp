#include "actors/agent/registry/consul_files.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

#include "actors/agent/registry/service_validation.hpp"
#include "actors/agent/registry/sidecar.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_scanner.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::actors {

namespace {

using messages::errc;
using messages::failure;
using messages::result;

// The values stay text: a protobuf Struct would round long durations, and nests less deeply.
using raw_members = std::map<std::string, std::string_view>;

// Empty unless the text is a JSON object.
raw_members split_members(std::string_view text) {
  raw_members members;
  const auto object = messages::json::scan_value(text);
  if (!object || !object->starts_with('{'))
    return members;
  auto rest = object->substr(1);
  const auto next = [&rest] {
    rest.remove_prefix(rest.find_first_not_of(" \t\r\n,:"));
    const auto value = rest.substr(0, rest == "}" ? 0 : messages::json::value_bytes(rest));
    rest.remove_prefix(value.size());
    return value;
  };
  for (auto key = next(); !key.empty(); key = next()) {
    std::string name;
    messages::json::unquote(key, name);
    members[name] = next();
  }
  return members;
}

std::string raw_string(std::string_view value) {
  std::string text;
  if (value.starts_with('"'))
    messages::json::unquote(value, text);
  return text;
}

result<void> read_raw(std::string_view value, google::protobuf::Message& into) {
  return value.empty() ? result<void>()
                       : messages::from_json(value, into, {.ignore_unknown = true});
}

result<void> read_consul_keys(raw_members& members, service_file& file) {
  messages::NodeService record;
  if (members.contains("SERVICE"))
    file.format = file_format::shared;
  if (auto read = read_raw(members[members.contains("Service") ? "Service" : "SERVICE"], record);
      !read)
    return read;
  auto& service = *file.kept.mutable_service() = whole_sidecar(record, {});
  if (!record.has_weights())
    service.clear_weights();
  // Consul writes these for every service.
  if (service.kind().empty())
    service.clear_proxy();
  if (!service.connect().native())
    service.clear_connect();
  file.is_sidecar = members["LocallyRegisteredAsSidecar"] == "true";
  return {};
}

result<void> read_consul_keys(raw_members& members, check_file& file) {
  auto& check = *file.kept.mutable_check();
  if (auto read = read_raw(members["ChkType"], check); !read)
    return read;
  auto shown = split_members(members["Check"]);
  check.set_id(raw_string(shown["CheckID"]));
  check.set_name(raw_string(shown["Name"]));
  check.set_notes(raw_string(shown["Notes"]));
  check.set_service_id(raw_string(shown["ServiceID"]));
  return {};
}

template <class File>
result<File> parse_registration(const std::string& text) {
  File file;
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  const auto parsed = google::protobuf::util::JsonStringToMessage(text, &file.kept, options);
  if (!parsed.ok())
    return failure{errc::corrupt, std::string(parsed.message())};
  auto members = split_members(text);
  if (file.kept.ByteSizeLong() != 0) {
    file.format = members.contains("Source") ? file_format::shared : file_format::legacy;
    return file;
  }
  if (const auto valid = messages::json::scan_value(text); !valid)  // stricter than protobuf
    return valid.error();
  file.format = file_format::consul;
  file.kept.set_token(raw_string(members["Token"]));
  file.kept.set_token_is_recorded(true);
  if (auto read = read_consul_keys(members, file); !read)
    return read.error();
  return file;
}

// Without "remote", Consul would run scripts under enable_local_script_checks.
result<std::string> with_consul_keys(const google::protobuf::Message& kept, std::string_view keys) {
  std::string text;
  if (!google::protobuf::util::MessageToJsonString(kept, &text).ok())
    return failure{errc::failed, "cannot write the definition as JSON"};
  text.pop_back();
  return fmt::format(R"({},{},"Source":"remote"}})", text, keys);
}

messages::NodeService record_for_consul(const messages::ServiceDefinition& definition) {
  auto record = to_node_service(definition);
  for (auto& upstream : *record.mutable_proxy()->mutable_upstreams()) {
    if (upstream.destination_type().empty())
      upstream.set_destination_type("service");
  }
  // Consul fails to start if one of these is not an address of its family.
  auto& tagged = *record.mutable_tagged_addresses();
  for (const std::string tag : {"lan_ipv4", "wan_ipv4", "lan_ipv6"}) {
    const std::size_t bytes = tag.ends_with('4') ? 4 : 16;
    if (messages::unmapped_ip(messages::parse_ip(tagged[tag].address())).size() != bytes)
      tagged.erase(tag);
  }
  return record;
}

// Consul would run it without them, and could pass an instance that has failed.
bool has_http_expectations(const messages::CheckDefinition& check) {
  return !check.expected_status().empty() || !check.expected_body_pattern().empty();
}

std::string consul_check_record(const messages::CheckDefinition& check) {
  std::string text;
  messages::json_writer out(text);
  out.begin_object().key("CheckID").text(check.id());
  out.key("Name").text(check.name()).key("ServiceID").text(check.service_id());
  const auto* caveat = check.tcp_use_tls() ? " (Runs without TCPUseTLS. Register it again.)" : "";
  out.key("Notes").text(check.notes() + caveat);
  if (has_http_expectations(check))
    out.key("Output").text(
        "Consul lacks ExpectedStatus and ExpectedBodyPattern. Register the check without them.");
  if (messages::is_maintenance(check.id())) {
    out.key("Type").text("maintenance");
  } else {
    out.key("Type").text(check_type_name(check));
    out.key("Interval").text(messages::to_go_duration(std::chrono::nanoseconds{check.interval()}));
    out.key("Timeout").text(messages::to_go_duration(std::chrono::nanoseconds{check.timeout()}));
  }
  out.end_object();
  return text;
}

// Consul keeps a check without a type critical. It logs and skips one with an unknown field, which
// is right for SetTags: such a check must not count toward health.
std::string consul_check_type(const messages::CheckDefinition& check) {
  if (messages::is_maintenance(check.id()) ||
      (has_http_expectations(check) && check.set_tags().empty()))
    return "null";
  constexpr std::string_view omitted[] = {"ID", "Name", "Notes", "ServiceID", "Token", "TCPUseTLS"};
  const auto all = messages::to_json(check);
  std::string text;
  for (const auto& [name, value] : split_members(all)) {
    if (value != R"("")" && std::ranges::count(omitted, name) == 0)
      text += fmt::format(R"({}"{}":{})", text.empty() ? "" : ",", name, value);
  }
  return "{" + text + "}";
}

bool has_later_proxy_fields(const messages::ServiceProxy& proxy) {
  return proxy.has_access_logs() || !proxy.envoy_extensions().empty() ||
         !proxy.mutual_tls_mode().empty();
}

}  // namespace

result<service_file> parse_service_file(const std::string& text) {
  return parse_registration<service_file>(text);
}

result<check_file> parse_check_file(const std::string& text) {
  return parse_registration<check_file>(text);
}

// Consul ignores the case of keys, so it decodes "service" too. The null discards that.
result<std::string> service_file_text(const messages::KeptService& kept) {
  return with_consul_keys(
      kept, R"("SERVICE":null,"Service":)" + messages::to_json(record_for_consul(kept.service())));
}

// Earlier releases skip "SERVICE". They would restore "Service" without the link to its parent.
std::string sidecar_file_text(const messages::KeptService& parent) {
  const auto& sidecar = parent.service().connect().sidecar_service();
  std::string text;
  messages::json_writer out(text);
  out.begin_object().key("Token").text(sidecar.token().empty() ? parent.token() : sidecar.token());
  out.key("SERVICE").message(record_for_consul(sidecar));
  out.key("Source").text("remote").key("LocallyRegisteredAsSidecar").boolean(true).end_object();
  return text;
}

result<std::string> check_file_text(const messages::KeptCheck& kept) {
  return with_consul_keys(
      kept, fmt::format(R"("CHECK":null,"Check":{},"ChkType":{})",
                        consul_check_record(kept.check()), consul_check_type(kept.check())));
}

bool consul_may_reject(const messages::ServiceDefinition& service) {
  const auto& sidecar = service.connect().sidecar_service();
  return has_later_proxy_fields(service.proxy()) || has_later_proxy_fields(sidecar.proxy()) ||
         sidecar.has_locality() || !sidecar.ports().empty();
}

}  // namespace troupe::actors
