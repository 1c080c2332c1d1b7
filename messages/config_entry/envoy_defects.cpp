#include "messages/config_entry/envoy_defects.hpp"

#include <cstddef>
#include <cstdint>

#include <fmt/format.h>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/filter/go_regexp.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/client_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

// An API gateway makes a regular expression of a path.
constexpr std::size_t matched_path_bytes = 65536;

bool has_line_break(std::string_view text) {
  return text.find_first_of(std::string_view("\0\r\n", 3)) != std::string_view::npos;
}

// With its groups, which count towards the size of Envoy's program.
bool is_envoy_regex(const std::string& pattern) {
  return pattern.empty() ||
         filter::compile_go_regexp(pattern, filter::regexp_groups::kept).has_value();
}

void add_format_errors(const google::protobuf::Value& value, format_origin origin,
                       std::set<std::string>& errors) {
  errors.insert(parse_envoy_format(value.string_value(), format_use::access_log, origin).error);
  for (const auto& field : value.struct_value().fields())
    add_format_errors(field.second, origin, errors);
  for (const auto& item : value.list_value().values())
    add_format_errors(item, origin, errors);
}

class defect_finder {
 public:
  defect_finder(format_use use, format_origin origin) : use_(use), origin_(origin) {}

  std::set<std::string> take() {
    all_.erase("");
    return std::move(all_);
  }

  // The validation of the other kinds has always been as strict as Envoy.
  void visit(const google::protobuf::Message& /*entry*/) {}

  void visit(const HeaderModifiers& modifiers) {
    for (const auto* headers : {&modifiers.add(), &modifiers.set()}) {
      for (const auto& [name, value] : *headers)
        all_.insert(header_defect(name, value, use_, origin_));
    }
    for (const auto& name : modifiers.remove())
      all_.insert(header_defect(name));
    count_additions(modifiers.add_size() + modifiers.set_size());
  }

  void visit(const ServiceRouter& entry) {
    for (const auto& route : entry.routes()) {
      all_.insert(match_defect(route));
      visit_headers(route.destination());
    }
  }

  void visit(const ServiceSplitter& entry) {
    for (const auto& split : entry.splits())
      visit_headers(split);
  }

  void visit(const ServiceResolver& entry) {
    all_.insert(settings::validate_one_of(
        "PrioritizeByLocality.Mode", entry.prioritize_by_locality().mode(), {"none", "failover"}));
    for (const auto& policy : entry.load_balancer().hash_policies()) {
      if (has_line_break(policy.field_value() + policy.cookie_config().path()))
        all_.insert("the hash policy " + go_quote(policy.field_value()) +
                    " contains a control character");
    }
  }

  void visit(const HttpRoute& entry) {
    for (const auto& rule : entry.rules()) {
      for (const auto& match : rule.matches())
        all_.insert(match_defect(match));
      const auto request = visit_filters(rule.filters());
      const auto response = visit_filters(rule.response_filters());
      for (const auto& service : rule.services()) {
        count_additions(request + visit_filters(service.filters()));
        count_additions(response + visit_filters(service.response_filters()));
      }
    }
  }

  void visit(const IngressGateway& entry) {
    visit_limits(entry.defaults());
    for (const auto& listener : entry.listeners()) {
      std::set<std::string> hosts;
      for (const auto& service : listener.services()) {
        visit_headers(service);
        visit_limits(service);
        visit_hosts(service, hosts);
      }
    }
  }

  void visit(const TerminatingGateway& entry) {
    for (const auto& service : entry.services())
      visit_sni("the SNI of " + go_quote(service.name()), service.sni());
  }

  void visit(const ServiceDefaults& entry) {
    constexpr std::int64_t headers_kb = 8192;
    visit_sni("ExternalSNI", entry.external_sni());
    at_most("MaxRequestHeadersKB", entry.max_request_headers_kb(), headers_kb);
    visit_counts(entry.upstream_config().defaults().limits());
    for (const auto& upstream : entry.upstream_config().overrides())
      visit_counts(upstream.limits());
    visit_extensions(entry.envoy_extensions(), entry.name());
  }

  void visit(const ProxyDefaults& entry) {
    all_.insert(access_log_defect(entry.access_logs(), origin_));
    all_.merge(read_client_address(entry.config()).errors);
    visit_extensions(entry.envoy_extensions(), {});
  }

 private:
  void at_most(std::string_view field, std::int64_t value, std::int64_t largest) {
    if (value > largest)
      all_.insert(fmt::format("{} must be at most {}", field, largest));
  }

  void count_additions(int count) {
    at_most("the number of headers to add or set", count, envoy_header_additions);
  }

  template <class Scope>
  void visit_headers(const Scope& scope) {
    visit(scope.request_headers());
    visit(scope.response_headers());
  }

  // Returns how many headers they add.
  template <class Filters>
  int visit_filters(const Filters& filters) {
    int count = 0;
    for (const auto& modifiers : filters.headers()) {
      visit(modifiers);
      count += modifiers.add_size() + modifiers.set_size();
    }
    return count;
  }

  template <class Limits>
  void visit_counts(const Limits& limits) {
    at_most("MaxConnections", limits.max_connections(), INT32_MAX);
    at_most("MaxPendingRequests", limits.max_pending_requests(), INT32_MAX);
    at_most("MaxConcurrentRequests", limits.max_concurrent_requests(), INT32_MAX);
  }

  template <class Scope>
  void visit_limits(const Scope& scope) {
    const auto& check = scope.passive_health_check();
    visit_counts(scope);
    at_most("EnforcingConsecutive5xx", check.enforcing_consecutive_5xx(), 100);
    at_most("MaxEjectionPercent", check.max_ejection_percent(), 100);
    if (check.interval() < 0 || check.base_ejection_time() < 0)
      all_.insert("the durations of PassiveHealthCheck cannot be negative");
  }

  // Within one service, leaving out a repeated host changes nothing.
  void visit_hosts(const IngressService& service, std::set<std::string>& seen) {
    std::set<std::string> own;
    for (const auto& host : service.hosts()) {
      if (has_line_break(host))
        all_.insert("the host " + go_quote(host) + " contains a control character");
      else if (own.insert(folded(host)).second && !seen.insert(folded(host)).second)
        all_.insert("the host " + go_quote(folded(host)) + " occurs twice on one listener");
    }
  }

  void visit_extensions(const extensions::extension_list& all, const std::string& service) {
    for (const auto& each : all)
      all_.insert(extensions::mistake_in(extensions::read_extension(each), service));
  }

  void visit_sni(const std::string& field, const std::string& name) {
    constexpr std::size_t sni_bytes = 255;
    if (name.size() > sni_bytes || has_line_break(name))
      all_.insert(field + " must be a host name of at most 255 bytes");
  }

  format_use use_;
  format_origin origin_;
  std::set<std::string> all_;
};

}  // namespace

std::set<std::string> envoy_defects(const ConfigEntry& entry, format_origin origin) {
  const bool is_gateway = entry.has_ingress_gateway() || entry.has_http_route();
  defect_finder finder(is_gateway ? format_use::gateway_header : format_use::header, origin);
  with_definition(entry, [&](const auto& definition) { finder.visit(definition); });
  return finder.take();
}

std::set<std::string> envoy_defects(const HeaderModifiers& modifiers, format_use use) {
  defect_finder finder(use, format_origin::stored);
  finder.visit(modifiers);
  return finder.take();
}

std::string header_defect(const std::string& name, std::string_view value, format_use use,
                          format_origin origin) {
  constexpr std::size_t longest = 16384;
  if (name.size() > longest)
    return fmt::format("a header name is longer than {} bytes", longest);
  if (name.empty() || name.starts_with(':') || folded(name) == "host" || has_line_break(name))
    return "Envoy cannot change the header " + go_quote(name);
  const auto format = parse_envoy_format(value.substr(0, longest + 1), use, origin);
  if (has_line_break(value) || format.escaped.size() > longest)
    return fmt::format("header {}: its value must be one line of at most {} bytes", go_quote(name),
                       longest);
  return format.error.empty() ? "" : "header " + go_quote(name) + ": " + format.error;
}

std::string match_defect(const ServiceRoute& route) {
  constexpr std::size_t longest_parameter = 1024;
  const auto& match = route.match().http();
  if (!is_envoy_regex(match.path_regex()))
    return "PathRegex is invalid or too large";
  if (match.path_exact().size() + match.path_prefix().size() > matched_path_bytes)
    return "the path to match is too large";
  for (const auto& header : match.header()) {
    if (header.name().empty() || has_line_break(header.name()) || !is_envoy_regex(header.regex()))
      return "the match of the header " + go_quote(header.name()) + " is invalid";
  }
  for (const auto& parameter : match.query_param()) {
    if (parameter.name().empty() || parameter.name().size() > longest_parameter ||
        !is_envoy_regex(parameter.regex()))
      return "the match of the query parameter " + go_quote(parameter.name()) + " is invalid";
  }
  return has_line_break(route.destination().prefix_rewrite()) ? "PrefixRewrite is invalid" : "";
}

std::string match_defect(const HttpRuleMatch& match) {
  const auto& path = match.path();
  if (path.match() == "regex" ? !is_envoy_regex(path.value())
                              : path.value().size() > matched_path_bytes)
    return "the path to match is too large";
  for (const auto* all : {&match.headers(), &match.query()}) {
    for (const auto& each : *all) {
      if (each.match() == "regex" && !is_envoy_regex(each.value()))
        return "the regular expression for " + go_quote(each.name()) + " is too large";
    }
  }
  return {};
}

std::string access_log_defect(const AccessLogs& logs, format_origin origin) {
  const bool is_text = !logs.text_format().empty() || logs.json_format().empty();
  google::protobuf::Value format;
  if (is_text)
    format.set_string_value(logs.text_format());
  else if (!from_json(logs.json_format(), *format.mutable_struct_value()))
    return "AccessLogs.JSONFormat is not a JSON object";
  std::set<std::string> errors;
  add_format_errors(format, origin, errors);
  errors.erase("");
  if (errors.empty())
    return {};
  return fmt::format("AccessLogs.{}Format: {}", is_text ? "Text" : "JSON", fmt::join(errors, "; "));
}

std::string registration_defect(const ServiceProxy& proxy) {
  const auto errors = read_client_address(proxy.config()).errors;
  if (!errors.empty())
    return *errors.begin();
  return proxy.access_logs().enabled() ? access_log_defect(proxy.access_logs()) : "";
}

}  // namespace troupe::messages::config_entries
