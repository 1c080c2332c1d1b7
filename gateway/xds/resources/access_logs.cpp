#include "gateway/xds/resources/access_logs.hpp"

#include <utility>

#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/resource_set.hpp"
#include "messages/envoy/file_access_log.pb.h"
#include "messages/envoy/stream_access_log.pb.h"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::xds {

namespace {

using log_format = envoy::config::core::v3::SubstitutionFormatString;

// Consul's, since log pipelines depend on the keys.
constexpr std::pair<const char*, const char*> default_log_fields[] = {
    {"authority", "%REQ(:AUTHORITY)%"},
    {"bytes_received", "%BYTES_RECEIVED%"},
    {"bytes_sent", "%BYTES_SENT%"},
    {"connection_termination_details", "%CONNECTION_TERMINATION_DETAILS%"},
    {"downstream_local_address", "%DOWNSTREAM_LOCAL_ADDRESS%"},
    {"downstream_remote_address", "%DOWNSTREAM_REMOTE_ADDRESS%"},
    {"duration", "%DURATION%"},
    {"method", "%REQ(:METHOD)%"},
    {"path", "%REQ(X-ENVOY-ORIGINAL-PATH?:PATH)%"},
    {"protocol", "%PROTOCOL%"},
    {"request_id", "%REQ(X-REQUEST-ID)%"},
    {"requested_server_name", "%REQUESTED_SERVER_NAME%"},
    {"response_code", "%RESPONSE_CODE%"},
    {"response_code_details", "%RESPONSE_CODE_DETAILS%"},
    {"response_flags", "%RESPONSE_FLAGS%"},
    {"route_name", "%ROUTE_NAME%"},
    {"start_time", "%START_TIME%"},
    {"upstream_cluster", "%UPSTREAM_CLUSTER%"},
    {"upstream_host", "%UPSTREAM_HOST%"},
    {"upstream_local_address", "%UPSTREAM_LOCAL_ADDRESS%"},
    {"upstream_service_time", "%RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)%"},
    {"upstream_transport_failure_reason", "%UPSTREAM_TRANSPORT_FAILURE_REASON%"},
    {"user_agent", "%REQ(USER-AGENT)%"},
    {"x_forwarded_for", "%REQ(X-FORWARDED-FOR)%"}};

void escape_log_value(google::protobuf::Value& value, messages::format_origin origin) {
  if (value.has_string_value()) {
    value.set_string_value(values::escape_stray_percents(value.string_value(), origin));
  } else if (value.has_struct_value()) {
    for (auto& field : *value.mutable_struct_value()->mutable_fields())
      escape_log_value(field.second, origin);
  } else if (value.has_list_value()) {
    for (auto& item : *value.mutable_list_value()->mutable_values())
      escape_log_value(item, origin);
  }
}

messages::result<log_format> log_format_of(const messages::AccessLogs& wanted,
                                           messages::format_origin origin) {
  log_format format;
  if (!wanted.text_format().empty()) {
    const auto line = values::escape_stray_percents(wanted.text_format(), origin);
    format.mutable_text_format_source()->set_inline_string(line.ends_with('\n') ? line
                                                                                : line + '\n');
    return format;
  }
  auto& json = *format.mutable_json_format();
  if (wanted.json_format().empty()) {
    for (const auto& [key, command] : default_log_fields)
      (*json.mutable_fields())[key].set_string_value(command);
    return format;
  }
  if (!messages::from_json(wanted.json_format(), json))
    return messages::failure{messages::errc::bad_request, "JSONFormat is not a JSON object"};
  for (auto& field : *json.mutable_fields())
    escape_log_value(field.second, origin);
  return format;
}

template <class Logger>
envoy::config::accesslog::v3::AccessLog access_log_of(Logger logger, log_format format) {
  *logger.mutable_log_format() = std::move(format);
  envoy::config::accesslog::v3::AccessLog log;
  log.set_name("Consul Listener Filter Log");
  pack(logger, *log.mutable_typed_config());
  return log;
}

}  // namespace

messages::result<envoy::config::accesslog::v3::AccessLog> make_access_log(
    const messages::AccessLogs& wanted, messages::format_origin origin) {
  namespace loggers = envoy::extensions::access_loggers;
  auto format = log_format_of(wanted, origin);
  if (!format)
    return format.error();
  if (wanted.type().empty() || wanted.type() == "stdout")
    return access_log_of(loggers::stream::v3::StdoutAccessLog(), *std::move(format));
  if (wanted.type() == "stderr")
    return access_log_of(loggers::stream::v3::StderrAccessLog(), *std::move(format));
  if (wanted.type() != "file" || wanted.path().empty())
    return messages::failure{messages::errc::bad_request,
                             "Type must be stdout, stderr, or file with a Path"};
  loggers::file::v3::FileAccessLog file;
  file.set_path(wanted.path());
  return access_log_of(std::move(file), *std::move(format));
}

}  // namespace troupe::gateway::xds
