#include "messages/mesh/envoy_format.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <re2/re2.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::messages {

namespace {

struct format_operator {
  std::string name;
  std::string argument;
  std::string length;
};

std::string operator_error(const format_operator& used, format_origin origin);

bool is_time_format(const std::string& argument) {
  static const RE2 newline("%[-_0^#]*[1-9]*[EO]?n");
  return !RE2::PartialMatch(argument, newline);
}

// In a header, Envoy reads ["a", "b"] as a:b.
bool is_metadata_path(const std::string& argument) {
  static const RE2 list(R"(\s*\[.*\]\s*)");
  static const RE2 keys(R"(\s*\[\s*"[^"\\]+"\s*(,\s*"[^"\\]+"\s*)*\]\s*)");
  return !RE2::FullMatch(argument, list) || RE2::FullMatch(argument, keys);
}

// The part of CEL that needs no parser. The number of operators bounds Envoy's recursion.
bool is_simple_cel(const std::string& argument) {
  constexpr int operators_max = 24;
  static const RE2 literal(R"('[^'\\]*'|"[^"\\]*"|\b\d{1,18}(\.\d{1,18})?\b)");
  static const RE2 membership(" in ");
  static const RE2 reserved(
      R"(\bin\b|\.(true|false|null)\b|(^|[^.\w])(as|break|const|continue|else|for|function|if|)"
      R"(import|let|loop|package|namespace|return|var|void|while)\b)");
  static const std::string operand =
      R"( *[!-]?(#|\[ *#( *, *#)* *\]|[A-Za-z_]\w*(\.[A-Za-z_]\w*|\[#\])*) *)";
  static const std::string term = fmt::format(R"({0}(([-+*/%<>]|[<>=!]=|&&|\|\|){0})*)", operand);
  static const RE2 expression(fmt::format(R"({0}(\?{0}:{0})*)", term));
  static const RE2 symbol(R"([<>=!]=|&&|\|\||[-+*/%<>!?.\[])");
  auto shape = argument;
  std::ranges::replace(shape, '#', '$');
  RE2::GlobalReplace(&shape, literal, "#");
  RE2::GlobalReplace(&shape, membership, " < ");
  return RE2::FullMatch(shape, expression) && !RE2::PartialMatch(shape, reserved) &&
         RE2::GlobalReplace(&shape, symbol, "") <= operators_max;
}

bool is_coalesced_operator(const google::protobuf::Value& item) {
  format_operator used{item.string_value(), {}, {}};
  for (const auto& [key, value] : item.struct_value().fields()) {
    if (key == "command")
      used.name = value.string_value();
    else if (key == "param" && value.has_string_value())
      used.argument = value.string_value();
    else if (key == "max_length" && value.number_value() >= 1)
      used.length = fmt::format("{}", value.number_value());
    else
      return false;
  }
  return used.name != "COALESCE" && operator_error(used, format_origin::written).empty();
}

bool is_operator_list(const std::string& argument) {
  // Protobuf's parser also takes single quotes, bare keys and trailing commas.
  static const RE2 tokens(R"((\s|[][{}:]|,?\s*("[^"\\]*"|\{)|[1-9]\d*)*)");
  google::protobuf::Struct parsed;
  if (!RE2::FullMatch(argument, tokens) ||
      !google::protobuf::util::JsonStringToMessage(argument, &parsed).ok())
    return false;
  const auto& all = (*parsed.mutable_fields())["operators"].list_value().values();
  return !all.empty() && std::ranges::all_of(all, is_coalesced_operator);
}

struct operator_rule {
  RE2 names;
  RE2 argument;
  const char* usage;
  bool takes_length = false;
  bool (*is_valid)(const std::string& argument) = nullptr;
  bool is_exact = false;  // Envoy accepts no more than is_valid does
};

constexpr const char* plain_operators =
    "ACCESS_LOG_TYPE|BYTES_(RECEIVED|RETRANSMITTED|SENT)|CONNECTION_(ID|TERMINATION_DETAILS)|"
    "CUSTOM_FLAGS|DURATION|(FILTER_CHAIN|LISTENER|ROUTE|VIRTUAL_CLUSTER)_NAME|GRPC_STATUS_NUMBER|"
    "HOSTNAME|LOCAL_REPLY_BODY|PACKETS_RETRANSMITTED|PROTOCOL|ROUNDTRIP_DURATION|"
    "(REQUEST|RESPONSE)_((TX_)?DURATION|HEADERS_BYTES)|RESPONSE_(CODE|FLAGS(_LONG)?|TRAILERS_BYTES)"
    "|"
    "ROUTE_RESOLUTION_(COUNT|TIME_US)|(SPAN|STREAM|TRACE|UNIQUE)_ID|TLS_JA[34]_FINGERPRINT|"
    // Of both connections.
    "(DOWN|UP)STREAM_(((DECOMPRESSED_)?HEADER|WIRE)_BYTES_(RECEIVED|SENT)|DETECTED_CLOSE_TYPE|"
    "(LOCAL|REMOTE)_(ADDRESS|PORT)|LOCAL_CLOSE_REASON|(LOCAL|PEER)_(DNS|IP|URI)_SAN|"
    "PEER_(CERT|ISSUER|SUBJECT)|TLS_(CIPHER|GROUP|SESSION_ID|VERSION)|TRANSPORT_FAILURE_REASON)|"
    // Of one.
    "DOWNSTREAM_(CX_RTT|DIRECT_(LOCAL|REMOTE)_(ADDRESS|PORT)|(DIRECT_)?LOCAL_ADDRESS_ENDPOINT_ID|"
    "HANDSHAKE_DURATION|(LOCAL|PEER)_(EMAIL|OTHERNAME)_SAN|LOCAL_SUBJECT|PEER_CHAIN_SERIALS|"
    "PEER_(CHAIN_FINGERPRINTS|FINGERPRINT)_(1|256)|PEER_(ISSUER_FINGERPRINT_256|(ISSUER_)?SERIAL))|"
    "UPSTREAM_(CLUSTER(_RAW)?|CONNECTION_(ID|IDS_ATTEMPTED|POOL_READY_DURATION)|HOST|PROTOCOL|"
    "HOST(_NAME|(_NAME)?S_ATTEMPTED)(_WITHOUT_PORT)?|REMOTE_ADDRESS_ENDPOINT_ID|"
    "REQUEST_ATTEMPT_COUNT|SERVER_NAME)";

const operator_rule* find_operator_rule(const std::string& name) {
  static const operator_rule rules[] = {
      {plain_operators, "", "no argument"},
      {"REQ|RESP|TRAILER|REQUEST_HEADER|RESPONSE_(HEADER|TRAILER)|STREAM_INFO_REQ",
       R"(:?[-!#$%&'*+.^`|~\w]*([-!#$%&'*+.^`|~\w]|\?:?[-!#$%&'*+.^`|~\w]*))",
       "(HEADER) or (HEADER?OTHER)", true},
      {"(DOWNSTREAM(_DIRECT)?|UPSTREAM)_(LOCAL|REMOTE)_ADDRESS_WITHOUT_PORT|RESPONSE_CODE_DETAILS",
       ".*", "an argument of one line"},
      {"(START|EMIT)_TIME(_LOCAL)?|(DOWN|UP)STREAM_PEER_CERT_V_(START|END)", ".*",
       "a time format without %n", false, is_time_format, true},
      {"ENVIRONMENT|QUERY_PARAM", ".+", "(NAME)", true},
      {"DYNAMIC_METADATA", ".+", "(NAMESPACE:KEY)", true, is_metadata_path},
      {"(CLUSTER|UPSTREAM)_METADATA", ".+", "(NAMESPACE:KEY)", false, is_metadata_path},
      {"METADATA", "(DYNAMIC|CLUSTER|ROUTE|(UPSTREAM|VIRTUAL)_HOST|LISTENER(_FILTER_CHAIN)?)(:.*)?",
       "(TYPE:NAMESPACE:KEY)", true},
      {"(UPSTREAM_)?FILTER_STATE", "[^:]+(:(PLAIN|TYPED)?(:|::.*)?|:FIELD:[^:].*)?",
       "(KEY), (KEY:PLAIN), (KEY:TYPED) or (KEY:FIELD:NAME)", true},
      {"COMMON_DURATION", "[^:]*:[^:]*(:[mun]s)?", "(START:END) or (START:END:ms|us|ns)"},
      {"GRPC_STATUS", "(CAMEL_STRING|SNAKE_STRING|NUMBER)?", "(CAMEL_STRING|SNAKE_STRING|NUMBER)"},
      {"PATH", "(WQ|NQ)?(:(ORIG|PATH|ORIG_OR_PATH)?(:.*)?)?", "(WQ|NQ:ORIG|PATH|ORIG_OR_PATH)",
       true},
      {"QUERY_PARAMS", "(ORIG|DECODED)?", "(ORIG|DECODED)", true},
      {"REQUESTED_SERVER_NAME",
       "(SNI_ONLY|SNI_FIRST|HOST_FIRST)?(:(ORIG|HOST|ORIG_OR_HOST)?(:.*)?)?",
       "(SNI_ONLY|SNI_FIRST|HOST_FIRST:ORIG|HOST|ORIG_OR_HOST)"},
      {"(TYPED_)?CEL", ".+", "attributes and literals with at most 24 operators", true,
       is_simple_cel},
      {"COALESCE", ".+", R"(({"operators": [...]}) with valid operators)", true, is_operator_list}};
  const auto* found = std::ranges::find_if(
      rules, [&](const operator_rule& rule) { return RE2::FullMatch(name, rule.names); });
  return found == std::end(rules) ? nullptr : found;
}

std::string operator_error(const format_operator& used, format_origin origin) {
  static const RE2 length(R"(\d{0,19})");
  const auto* rule = find_operator_rule(used.name);
  if (rule == nullptr)
    return "is not a command operator of Envoy; write %% for a literal %";
  const bool is_verified =
      rule->is_valid != nullptr && (rule->is_exact || origin == format_origin::written);
  if (!RE2::FullMatch(used.argument, rule->argument) ||
      used.argument.find_first_of(std::string_view("\0\r\n", 3)) != std::string::npos ||
      (is_verified && !rule->is_valid(used.argument)))
    return fmt::format("is invalid: {} takes {}", used.name, rule->usage);
  if (!used.length.empty() && !rule->takes_length)
    return fmt::format("is invalid: {} takes no length", used.name);
  return RE2::FullMatch(used.length, length) ? "" : "has an invalid length";
}

// The environment and the node's metadata hold ACL tokens.
bool reads_proxy_secrets(const format_operator& used) {
  static const RE2 environment(R"("ENVIRONMENT")");
  static const RE2 harmless(R"(\bxds\.(cluster|filter_chain|listener|route|upstream|virtual)_)");
  static const RE2 node(R"(\bxds\b(?:$|[^-]))");  // not in the name of a header such as x-xds-id
  if (used.name != "COALESCE" && !used.name.ends_with("CEL"))
    return used.name == "ENVIRONMENT";
  auto rest = used.argument;
  RE2::GlobalReplace(&rest, harmless, "");
  return RE2::PartialMatch(rest, node) ||
         (used.name == "COALESCE" && RE2::PartialMatch(rest, environment));
}

std::string usage_error(format_operator used, format_use use, format_origin origin) {
  if (use != format_use::access_log && used.name == "PER_REQUEST_STATE" && used.length.empty())
    used = {"FILTER_STATE", used.argument + ":PLAIN", {}};
  if (use != format_use::header)
    return operator_error(used, origin);
  if (reads_proxy_secrets(used))
    return "is not allowed here: it would reveal a caller's environment or node metadata";
  // JSON that is not verified could hide an operator's name in escapes.
  return operator_error(used, used.name == "COALESCE" ? format_origin::written : origin);
}

// Envoy decodes such a list before it looks for operators, even after %%. So an escape could spell
// one.
bool has_escaped_metadata_list(std::string_view header) {
  static const RE2 list(R"((?s)%(UPSTREAM|DYNAMIC)_METADATA\(\s*\[.*\\)", RE2::Latin1);
  return RE2::PartialMatch({header.data(), header.size()}, list);
}

// The size of the operator that `text` starts with; 0: there is none. `close` is its first ')'.
std::size_t read_operator(std::string_view text, std::size_t close, format_operator& into) {
  // At least three characters, so that URL-encoded text such as %C3%A9 is no operator.
  static const RE2 head("%([A-Z][A-Z0-9_]{2,})");
  static const RE2 tail("(?::([0-9]{1,32}))?%");
  re2::StringPiece rest(text.data(), text.size());
  if (!RE2::Consume(&rest, head, &into.name))
    return 0;
  std::string_view argument;
  if (const auto open = 1 + into.name.size(); close < text.size() && text[open] == '(') {
    argument = text.substr(open + 1, close - open - 1);
    rest.remove_prefix(argument.size() + 2);
  }
  if (!RE2::Consume(&rest, tail, &into.length))
    return 0;
  into.argument = argument;
  return text.size() - rest.size();
}

}  // namespace

envoy_format parse_envoy_format(std::string_view format, format_use use, format_origin origin) {
  constexpr std::size_t quoted_bytes = 80;
  if (use == format_use::header && has_escaped_metadata_list(format))
    return {{}, "a backslash is not allowed in or after a list of metadata keys"};
  envoy_format out;
  auto close = format.find(')');  // a search for each operator would take quadratic time
  for (std::size_t at = 0; at < format.size();) {
    if (close < at)
      close = format.find(')', at);
    const auto rest = format.substr(at);
    format_operator used;
    const auto size = rest.front() == '%' ? read_operator(rest, close - at, used) : 0;
    if (size == 0) {
      out.escaped.append(rest.front() == '%' ? 2 : 1, rest.front());
      at += rest.starts_with("%%") ? 2 : 1;
      continue;
    }
    const auto why = usage_error(used, use, origin);
    for (const char c : rest.substr(0, size))
      out.escaped.append(c == '%' && !why.empty() ? 2 : 1, c);
    if (!why.empty() && out.error.empty())
      out.error = go_quote(utf8_front(rest, std::min(size, quoted_bytes))) + " " + why;
    at += size;
  }
  return out;
}

}  // namespace troupe::messages
