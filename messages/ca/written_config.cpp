#include "messages/ca/written_config.hpp"

#include <iterator>
#include <utility>

#include "messages/ca/connect.pb.h"
#include "messages/ca/parts.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::certificates {

namespace {

// So that RootCert and root_cert are one.
std::string setting_name(const std::string& key) {
  auto name = folded(key);
  std::erase(name, '_');
  return name;
}

std::string without_white_space(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return text;
}

// A PEM reader skips other blocks and text, such as a key in the same file.
bool has_only_certificates(const std::string& pem) {
  const auto all = read_certificates(pem);
  if (!all)
    return false;
  std::string encoded;
  for (const auto& each : *all) {
    if (const auto text = certificate_pem(each.get()))
      encoded += *text;
  }
  return without_white_space(std::move(encoded)) == without_white_space(pem);
}

bool is_readable_setting(const std::string& key, const google::protobuf::Value& value) {
  if (value.has_null_value() || value.has_bool_value() ||
      (value.has_string_value() && value.string_value().empty()))
    return true;
  const auto name = setting_name(key);
  if (name == "privatekey")
    return false;
  if (name == "rootcert")
    return has_only_certificates(value.string_value());
  const auto& known = *CaSettings::descriptor();
  for (int i = 0; i < known.field_count(); ++i) {
    if (name == setting_name(known.field(i)->json_name()))
      return true;
  }
  // Settings of Consul's provider that have no effect here.
  return name == "rotationperiod" || name == "skipvalidate" || name == "disablecrosssigning";
}

}  // namespace

std::string written_config(const google::protobuf::Struct& config) {
  google::protobuf::Struct readable;
  for (const auto& [key, value] : config.fields()) {
    if (is_readable_setting(key, value))
      (*readable.mutable_fields())[key] = value;
  }
  return to_json(readable);
}

std::string written_root_cert(const std::string& written) {
  google::protobuf::Struct config;
  if (!from_json(written, config))
    return {};
  for (const auto& [key, value] : config.fields()) {
    if (folded(key) == "rootcert")
      return value.string_value();
  }
  return {};
}

std::string without_root_cert(const std::string& written) {
  google::protobuf::Struct config;
  if (!from_json(written, config))
    return written;
  auto& fields = *config.mutable_fields();
  for (auto each = fields.begin(); each != fields.end();)
    each = folded(each->first) == "rootcert" ? fields.erase(each) : std::next(each);
  return to_json(config);
}

}  // namespace troupe::messages::certificates
