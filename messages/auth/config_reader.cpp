#include "messages/auth/config_reader.hpp"

#include <algorithm>
#include <cmath>

#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::auth {

using google::protobuf::Value;

namespace {

std::vector<const Value*> elements_of(const Value* from) {
  if (from == nullptr)
    return {};
  if (!from->has_list_value())
    return {from};
  const auto& values = from->list_value().values();
  return {values.pointer_begin(), values.pointer_end()};
}

bool is_blank(const Value& from) {
  return !from.has_number_value() && !from.bool_value() && from.string_value().empty() &&
         from.list_value().values().empty() && from.struct_value().fields().empty();
}

}  // namespace

config_reader::config_reader(const google::protobuf::Struct& config, config_problems& problems)
    : problems_(problems) {
  for (const auto& [key, content] : config.fields()) {
    if (!unread_.emplace(folded(key), entry{key, &content}).second)
      report(folded(key), "is set more than once");
  }
}

std::string config_reader::text(const std::string& key) {
  const auto* found = take(key);
  return found == nullptr ? std::string() : scalar(*found, key);
}

std::vector<std::string> config_reader::list(const std::string& key) {
  std::vector<std::string> all;
  for (const auto* each : elements_of(take(key)))
    all.push_back(scalar(*each, key + "[" + std::to_string(all.size()) + "]"));
  return all;
}

std::map<std::string, std::string> config_reader::map(const std::string& key) {
  std::map<std::string, std::string> all;
  for (const auto* each : elements_of(take(key))) {
    if (!each->has_struct_value())
      report(key, "must be an object");
    for (const auto& [name, content] : each->struct_value().fields()) {
      const auto path = key + "[" + name + "]";
      if (!all.emplace(name, scalar(content, path)).second)
        report(path, "is set more than once");
    }
  }
  return all;
}

bool config_reader::flag(const std::string& key, bool if_absent) {
  const auto* found = take(key);
  if (found == nullptr)
    return if_absent;
  if (!found->has_bool_value())
    report(key, "must be true or false");
  return found->bool_value();
}

std::chrono::nanoseconds config_reader::duration(const std::string& key) {
  constexpr double ns_max = 9e18;
  const auto* found = take(key);
  if (found == nullptr || is_blank(*found))
    return {};
  if (found->has_number_value() && std::abs(found->number_value()) < ns_max)
    return std::chrono::nanoseconds(static_cast<std::int64_t>(found->number_value()));
  const auto& given = found->string_value();
  const bool is_number =
      std::all_of(given.begin(), given.end(), [](char c) { return is_digit(c) || c == '-'; });
  if (const auto parsed = parse_go_duration(is_number ? given + "ns" : given))
    return *parsed;
  report(key, "must be a duration such as \"30s\" or a number of nanoseconds");
  return {};
}

void config_reader::report_unread_keys() {
  for (const auto& [lowercase, each] : unread_) {
    auto& kind = is_blank(*each.content) ? problems_.harmless : problems_.fatal;
    kind.push_back("error decoding config: invalid key " + go_quote(each.key));
  }
}

const Value* config_reader::take(const std::string& key) {
  const auto found = unread_.extract(folded(key));
  return !found || found.mapped().content->has_null_value() ? nullptr : found.mapped().content;
}

std::string config_reader::scalar(const Value& from, const std::string& key) {
  std::string converted = from.string_value();
  if (from.has_number_value())
    json_writer(converted, false).number(from.number_value());
  else if (!from.has_string_value())
    report(key, "must be a string");
  return converted;
}

void config_reader::report(const std::string& key, const std::string& problem) {
  problems_.fatal.push_back("error decoding config: " + go_quote(key) + " " + problem);
}

}  // namespace troupe::messages::auth
