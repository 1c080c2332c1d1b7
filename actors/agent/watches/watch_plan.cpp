#include "actors/agent/watches/watch_plan.hpp"

#include <chrono>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "actors/system/http_text.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limits.hpp"
#include "messages/limits/checks.hpp"
#include "messages/lookup/sources.hpp"

namespace troupe::actors::watches {

using google::protobuf::Struct;
using google::protobuf::Value;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

failure wrong(std::string why) {
  return {errc::bad_request, std::move(why)};
}

// Scripts run as long as they like.
constexpr std::chrono::hours script_time{24 * 365};

// Takes values out by name; remembers the first that is of another kind, and what nobody took.
class parameters {
 public:
  explicit parameters(Struct given) : left_(std::move(given)) {}

  std::string text(const std::string& name) {
    const auto value = take(name);
    if (value.kind_case() == Value::kStringValue)
      return value.string_value();
    refuse(value, "Expecting " + name + " to be a string");
    return {};
  }

  bool flag(const std::string& name) {
    const auto value = take(name);
    if (value.kind_case() == Value::kBoolValue)
      return value.bool_value();
    refuse(value, "Expecting " + name + " to be a boolean");
    return false;
  }

  // A text alone is a list of one.
  std::vector<std::string> texts(const std::string& name) {
    const auto value = take(name);
    if (value.kind_case() == Value::kStringValue)
      return {value.string_value()};
    std::vector<std::string> all;
    for (const auto& each : value.list_value().values()) {
      if (each.kind_case() != Value::kStringValue)
        refuse(each, "Expecting " + name + " to be a string or []string");
      all.push_back(each.string_value());
    }
    if (value.kind_case() != Value::kListValue)
      refuse(value, "Expecting " + name + " to be a string or []string");
    return all;
  }

  bool has(const std::string& name) const { return left_.fields().contains(name); }

  Struct block(const std::string& name) {
    const auto value = take(name);
    if (value.kind_case() != Value::kStructValue)
      refuse(value, "Expecting " + name + " to be a map");
    return value.struct_value();
  }

  result<void> done() const {
    if (!why_.empty())
      return wrong(why_);
    std::set<std::string> names;
    for (const auto& [name, value] : left_.fields())
      names.insert(name);
    if (!names.empty())
      return wrong(fmt::format("Invalid parameters: [{}]", fmt::join(names, " ")));
    return {};
  }

  // A value of the wrong kind looks like none: then that is what was wrong.
  failure cause_of(const failure& seen) const { return why_.empty() ? seen : wrong(why_); }

 private:
  Value take(const std::string& name) {
    auto& fields = *left_.mutable_fields();
    const auto found = fields.find(name);
    if (found == fields.end())
      return {};
    auto value = found->second;
    fields.erase(found);
    return value;
  }

  void refuse(const Value& value, std::string why) {
    const bool is_given = value.kind_case() != Value::KIND_NOT_SET;
    if (is_given && why_.empty())
      why_ = std::move(why);
  }

  Struct left_;
  std::string why_;
};

// -- what is asked -----------------------------------------------------------------

result<std::string> required(parameters& from, const std::string& name, std::string_view what) {
  auto text = from.text(name);
  if (text.empty())
    return wrong(fmt::format("Must specify a single {} to watch", what));
  return text;
}

void add(std::string& target, std::string_view name, const std::string& value) {
  if (!value.empty())
    target.append("&").append(name).append("=").append(percent_encoded(value));
}

// As the path names a key: a slash before it means nothing; one within it is escaped, too, so that
// no path is taken for unclean.
std::string key_target(const std::string& key) {
  return "/v1/kv/" + percent_encoded(key.starts_with('/') ? std::string_view(key).substr(1) : key);
}

result<std::string> service_target(parameters& from) {
  auto service = required(from, "service", "service");
  if (!service)
    return service;
  auto target = "/v1/health/service/" + percent_encoded(*service) + "?";
  for (const auto& tag : from.texts("tag"))
    add(target, "tag", tag);
  if (from.flag("passingonly"))
    target += "&passing";
  return target;
}

result<std::string> checks_target(parameters& from) {
  const auto service = from.text("service");
  const auto state = from.text("state");
  if (!service.empty() && !state.empty())
    return wrong("Cannot specify service and state");
  if (!service.empty())
    return "/v1/health/checks/" + percent_encoded(service) + "?";
  return "/v1/health/state/" + (state.empty() ? "any" : percent_encoded(state)) + "?";
}

result<std::string> target_of(const std::string& type, parameters& from) {
  if (type.empty())
    return wrong("Watch type must be specified");
  if (type == "key" || type == "keyprefix") {
    const bool is_prefix = type == "keyprefix";
    auto key = required(from, is_prefix ? "prefix" : "key", is_prefix ? "prefix" : "key");
    return key ? result<std::string>(key_target(*key) + (is_prefix ? "?recurse" : "?")) : key;
  }
  if (type == "services")
    return std::string("/v1/catalog/services?");
  if (type == "nodes")
    return std::string("/v1/catalog/nodes?");
  if (type == "service")
    return service_target(from);
  if (type == "checks")
    return checks_target(from);
  if (type == "event") {
    std::string target = "/v1/event/list?";
    add(target, "name", from.text("name"));
    return target;
  }
  if (type == "connect_roots")
    return std::string("/v1/agent/connect/ca/roots?");
  if (type == "connect_leaf") {
    auto service = required(from, "service", "service");
    return service ? "/v1/agent/connect/ca/leaf/" + percent_encoded(*service) + "?" : service;
  }
  if (type == "agent_service") {
    auto id = required(from, "service_id", "service ID");
    return id ? "/v1/agent/service/" + percent_encoded(*id) + "?" : id;
  }
  return wrong("Unsupported watch type: " + type);
}

// -- who is told ---------------------------------------------------------------------

result<void> take_script(parameters& from, messages::CheckDefinition& to) {
  const auto line = from.text("handler");
  const auto args = from.texts("args");
  if (!line.empty() && !args.empty())
    return wrong("Only one watch handler allowed");
  if (line.empty() && args.empty())
    return wrong("Please define a watch handler");
  if (!line.empty()) {
    for (const auto* word : {"/bin/sh", "-c", line.c_str()})
      to.add_args(word);
  }
  for (const auto& each : args)
    to.add_args(each);
  to.set_timeout(std::chrono::nanoseconds(script_time).count());
  return {};
}

result<void> take_server(parameters& from, messages::CheckDefinition& to) {
  if (!from.has("http_handler_config"))
    return wrong("Handler type 'http' requires 'http_handler_config' to be set");
  constexpr std::string_view prefix = "Failed to parse 'http_handler_config': ";
  parameters config(from.block("http_handler_config"));
  to.set_http(config.text("path"));
  if (to.http().empty())
    return wrong(std::string(prefix) + "Requires 'path' to be set");
  const auto method = config.text("method");
  to.set_method(method.empty() ? "POST" : method);
  to.set_tls_skip_verify(config.flag("tls_skip_verify"));
  to.set_timeout(std::chrono::nanoseconds(messages::limits::check_timeout).count());
  if (const auto text = config.text("timeout"); !text.empty()) {
    const auto timeout = messages::parse_go_duration(text);
    if (!timeout)
      return wrong(fmt::format("{}Failed to parse timeout: {}", prefix, timeout.error().detail));
    to.set_timeout(timeout->count());
  }
  const auto headers = config.block("header");
  parameters all(headers);
  for (const auto& [name, value] : headers.fields()) {
    for (const auto& each : all.texts(name))
      (*to.mutable_header())[name].add_values(each);
  }
  for (const auto& part : {config.done(), all.done()}) {
    if (!part)
      return wrong(std::string(prefix) + part.error().detail);
  }
  return {};
}

result<void> take_handler(parameters& from, messages::CheckDefinition& to) {
  constexpr std::int64_t logged_output_bytes = 4096;
  to.set_output_max_size(logged_output_bytes);
  const auto type = from.text("handler_type");
  if (type.empty() || type == "script")
    return take_script(from, to);
  if (type == "http")
    return take_server(from, to);
  return wrong("Handler type '" + type + "' not recognized");
}

using take_function = result<void> (*)(parameters& from, messages::CheckDefinition& to);

result<watch_plan> parse(const Struct& given, take_function take_who_is_told) {
  parameters from(given);
  watch_plan plan;
  plan.source = given;
  plan.type = from.text("type");
  plan.token = from.text("token");
  const auto datacenter = from.text("datacenter");
  const bool is_stale = from.flag("stale");
  const auto filter = from.text("filter");
  auto target = target_of(plan.type, from);
  if (!target)
    return from.cause_of(target.error());
  plan.target = *std::move(target);
  add(plan.target, "dc", datacenter);
  plan.spans_datacenters = messages::is_source_list(datacenter);
  add(plan.target, "filter", filter);
  if (from.flag("require_all"))
    plan.target += "&require-all";
  const auto age = from.text("max_last_known");
  if (!age.empty() && (!messages::parse_go_duration(age) || age.starts_with('-')))
    return wrong("Expecting max_last_known to be a duration, such as 30s");
  add(plan.target, "max-last-known", age);
  if (is_stale)
    plan.target += "&stale";
  if (auto taken = take_who_is_told(from, plan.handler); !taken)
    return from.cause_of(taken.error());
  if (auto done = from.done(); !done)
    return done.error();
  return plan;
}

}  // namespace

result<watch_plan> parse_watch(const Struct& given) {
  return parse(given, take_handler);
}

result<watch_plan> parse_watch_alone(const Struct& given) {
  return parse(given, [](parameters&, messages::CheckDefinition&) { return result<void>(); });
}

}  // namespace troupe::actors::watches
