// An input is a filter expression. It is compiled for several message types and matched against an
// empty and a filled message of each.
#include "tests/fuzz/fuzz_input.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message.h>

#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/ensure.hpp"
#include "messages/filter/expression.hpp"
#include "messages/filter/syntax.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/result.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace filter = messages::filter;
using google::protobuf::Message;
using messages::ensure;

template <class Type>
std::shared_ptr<const Message> filter_subject(std::string_view json) {
  auto message = std::make_shared<Type>();
  ensure(messages::from_json(json, *message).has_value());
  return message;
}

std::vector<std::shared_ptr<const Message>> filter_subjects() {
  constexpr std::string_view service = R"({
    "ID": "web-1", "Service": "web", "Tags": ["a", "v1"], "Port": 80, "Meta": {"env": "prod"},
    "EnableTagOverride": true, "Weights": {"Passing": 3},
    "TaggedAddresses": {"lan": {"Address": "10.0.0.1", "Port": 81}},
    "Proxy": {"Upstreams": [{"DestinationName": "db", "LocalBindPort": 1}]}})";
  constexpr std::string_view check = R"({
    "Node": "n1", "CheckID": "c", "Status": "passing", "ServiceTags": ["a"],
    "Definition": {"Interval": "1s", "Header": {"a": ["b"]}}})";
  const auto instance = R"({"Node": {"Node": "n1", "Meta": {"env": "prod"}}, "Service": )" +
                        std::string(service) + R"(, "Checks": [{}, )" + std::string(check) + "]}";
  return {filter_subject<messages::NodeService>(service),
          filter_subject<messages::HealthCheck>(check),
          filter_subject<messages::CheckServiceNode>(instance),
          filter_subject<messages::Member>(R"({"Name": "n1", "Port": 1, "Tags": {"dc": "a"}})"),
          filter_subject<messages::CoordinateEntry>(R"({"Coord": {"Vec": [0.5], "Error": 1.5}})")};
}

void check_filter_logic(const filter::expression& compiled, const std::string& text,
                        const Message& subject) {
  const std::unique_ptr<Message> empty(subject.New());
  const bool matches_subject = compiled.matches(subject);
  const bool matches_empty = compiled.matches(*empty);
  // Longer expressions may exceed the limits on depth and regular expressions once wrapped.
  if (text.size() > 100)
    return;
  const auto& type = *subject.GetDescriptor();
  const auto negated = filter::expression::compile("not (" + text + " )", type);
  ensure(negated && negated->matches(subject) != matches_subject &&
         negated->matches(*empty) != matches_empty);
  const auto contradiction =
      filter::expression::compile("(" + text + " ) and not (" + text + " )", type);
  ensure(contradiction && !contradiction->matches(subject) && !contradiction->matches(*empty));
}

void check_filter_syntax(const filter::syntax& tree) {
  if (tree.kind == filter::syntax_kind::match)
    ensure(tree.children.empty() && !tree.selector.empty());
  else if (tree.kind == filter::syntax_kind::negation)
    ensure(tree.children.size() == 1);
  else
    ensure(tree.children.size() >= 2);
  for (const auto& child : tree.children)
    check_filter_syntax(child);
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  static const auto subjects = filter_subjects();
  const auto tree = filter::parse(bytes);
  if (!tree)
    return ensure(tree.error().code == messages::errc::failed && !tree.error().detail.empty());
  check_filter_syntax(*tree);
  for (const auto& subject : subjects) {
    const auto compiled = filter::expression::compile(bytes, *subject->GetDescriptor());
    if (compiled)
      check_filter_logic(*compiled, std::string(bytes), *subject);
    else
      ensure(compiled.error().detail.starts_with("Failed to create boolean expression evaluator"));
  }
}

}  // namespace troupe::tests::fuzz
