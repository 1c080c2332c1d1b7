// The first byte selects the message type and the read options; the rest is JSON.
#include "tests/fuzz/fuzz_input.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>
#include <google/protobuf/struct.pb.h>

#include "messages/acl/acl.pb.h"
#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/ensure.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/hcl/value.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_scanner.hpp"
#include "messages/prepared_query/query.pb.h"
#include "messages/result.hpp"
#include "messages/session/session.pb.h"
#include "messages/text/utf8.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::tests::fuzz {

namespace {

namespace hcl = messages::hcl;
namespace protobuf = google::protobuf;
using messages::ensure;

std::unique_ptr<protobuf::Message> new_json_message(unsigned selector) {
  static const std::array<const protobuf::Message*, 8> types{
      &messages::RegisterRequest::default_instance(),
      &messages::ServiceDefinition::default_instance(),
      &messages::TxnOps::default_instance(),
      &messages::AclToken::default_instance(),
      &messages::AclAuthMethod::default_instance(),
      &messages::PreparedQuery::default_instance(),
      &messages::Session::default_instance(),
      &messages::CoordinateUpdateBody::default_instance()};
  return std::unique_ptr<protobuf::Message>(types[selector % types.size()]->New());
}

// Protobuf parses at most 100 levels, and a free-form JSON object takes three of them.
bool fits_protobuf_depth(std::string_view text) {
  return std::count(text.begin(), text.end(), '{') + std::count(text.begin(), text.end(), '[') < 30;
}

void check_json_round_trip(const protobuf::Message& message, bool pretty) {
  const auto compact = messages::to_json(message);
  const auto written = pretty ? messages::to_json(message, true) : compact;
  ensure(messages::is_utf8(written));
  const std::unique_ptr<protobuf::Message> copy(message.New());
  ensure(messages::from_json(written, *copy).has_value());
  ensure(messages::to_json(*copy) == compact);
}

void check_json_codec(unsigned selector, std::string_view text) {
  const auto message = new_json_message(selector);
  const auto read = messages::from_json(
      text, *message,
      {.snake_case = (selector & 8U) != 0, .ignore_unknown = (selector & 16U) != 0});
  if (!read)
    return ensure(read.error().code == messages::errc::bad_request && !read.error().detail.empty());
  check_json_round_trip(*message, (selector & 32U) != 0);
  // An accepted request goes into the Raft log, where every server must be able to parse it.
  if (fits_protobuf_depth(text))
    ensure(new_json_message(selector)->ParseFromString(message->SerializeAsString()));
}

bool same_json_value(const hcl::value& tree, const protobuf::Value& value);

bool same_json_object(const hcl::value& tree, const protobuf::Struct& object) {
  return tree.members.size() == object.fields().size() &&
         std::all_of(tree.members.begin(), tree.members.end(), [&](const hcl::member& member) {
           const auto found = object.fields().find(member.name);
           return found != object.fields().end() && same_json_value(member.what, found->second);
         });
}

bool same_json_value(const hcl::value& tree, const protobuf::Value& value) {
  switch (tree.is) {
    case hcl::kind::null:
      return value.has_null_value();
    case hcl::kind::boolean:
      return value.has_bool_value() && value.bool_value() == tree.boolean;
    case hcl::kind::number:
      return value.has_number_value() && value.number_value() == tree.number;
    case hcl::kind::text:
      return value.has_string_value() && value.string_value() == tree.text;
    case hcl::kind::list:
      return value.has_list_value() &&
             std::equal(tree.items.begin(), tree.items.end(), value.list_value().values().begin(),
                        value.list_value().values().end(), same_json_value);
    case hcl::kind::object:
      return value.has_struct_value() && same_json_object(tree, value.struct_value());
    case hcl::kind::integer:
      break;
  }
  return false;
}

// The API's parser and the configuration's parser share no code, and must agree on plain JSON.
void compare_json_parsers(std::string_view text) {
  const auto lenient = hcl::parse_json(text);
  ensure(lenient ? lenient->is == hcl::kind::object : !lenient.error().detail.empty());
  const auto plain = messages::json::scan_value(text);
  protobuf::Struct object;
  if (!plain || !messages::from_json(*plain, object))
    return;
  const auto tree = hcl::parse_json(*plain);
  // A number too small for a double is zero in a request, but an error in a configuration.
  ensure(tree ? same_json_object(*tree, object)
              : tree.error().detail.starts_with("json: cannot unmarshal number"));
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  if (bytes.empty())
    return;
  check_json_codec(static_cast<unsigned char>(bytes.front()), bytes.substr(1));
  compare_json_parsers(bytes.substr(1));
}

}  // namespace troupe::tests::fuzz
