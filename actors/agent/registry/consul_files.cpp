#include "actors/agent/registry/consul_files.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include "messages/json/json_codec.hpp"

namespace troupe::actors {

namespace {

using google::protobuf::Struct;
using google::protobuf::Value;

const Value& member(const Struct& of, const char* name) {
  const auto found = of.fields().find(name);
  return found == of.fields().end() ? Value::default_instance() : found->second;
}

Struct parse(const std::string& text) {
  Struct document;
  if (!google::protobuf::util::JsonStringToMessage(text, &document).ok())
    document.Clear();
  return document;
}

// By the names that the API has for them, too.
template <class Message>
bool read(const Struct& from, Message& into) {
  std::string text;
  return google::protobuf::util::MessageToJsonString(from, &text).ok() &&
         messages::from_json(text, into, {.ignore_unknown = true}).has_value();
}

}  // namespace

messages::KeptService read_consuls_service(const std::string& text) {
  const auto document = parse(text);
  auto service = member(document, "Service").struct_value();
  // They are always written, and mean something where they are not empty.
  if (member(service, "Kind").string_value().empty())
    service.mutable_fields()->erase("Proxy");
  if (member(service, "Connect").struct_value().fields().empty())
    service.mutable_fields()->erase("Connect");
  messages::KeptService kept;
  if (!read(service, *kept.mutable_service()))
    return {};
  kept.mutable_service()->set_name(member(service, "Service").string_value());
  kept.set_token(member(document, "Token").string_value());
  kept.set_token_is_recorded(true);
  return kept;
}

messages::KeptCheck read_consuls_check(const std::string& text) {
  const auto document = parse(text);
  messages::KeptCheck kept;
  auto& check = *kept.mutable_check();
  if (!read(member(document, "ChkType").struct_value(), check))
    return {};
  const auto& shown = member(document, "Check").struct_value();
  check.set_id(member(shown, "CheckID").string_value());
  check.set_name(member(shown, "Name").string_value());
  check.set_notes(member(shown, "Notes").string_value());
  check.set_service_id(member(shown, "ServiceID").string_value());
  kept.set_token(member(document, "Token").string_value());
  kept.set_token_is_recorded(true);
  return kept;
}

}  // namespace troupe::actors
