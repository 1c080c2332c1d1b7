#include "gateway/http/front_door.hpp"

#include <algorithm>

#include "gateway/http/declared_parameters.hpp"
#include "gateway/http/exact_name.hpp"
#include "gateway/http/kv/kv_key.hpp"
#include "gateway/http/url.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/http.hpp"
#include "messages/limits/storage.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway {

namespace {

constexpr std::string_view kv_prefix = "/v1/kv/";

void html_escape(std::string_view text, std::string& out) {
  for (const char c : text) {
    switch (c) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&#34;";
        break;
      case '\'':
        out += "&#39;";
        break;
      default:
        out += c;
    }
  }
}

api_response redirect(const api_request& request, unsigned status, std::string_view to) {
  api_response response;
  response.status = status;
  response.header("Location", to);
  if (request.method != http_method::get && request.method != http_method::head)
    return response;
  response.content_type = "text/html; charset=utf-8";
  response.body = "<a href=\"";
  html_escape(to, response.body);
  response.body +=
      status == 301 ? "\">Moved Permanently</a>.\n\n" : "\">Temporary Redirect</a>.\n\n";
  return response;
}

std::string with_query(std::string path, std::string_view query) {
  if (!query.empty())
    path.append("?").append(query);
  return path;
}

// Whether an API path has one placeholder for ?exact-name=, after its route.
bool has_name_placeholder(std::string_view path) {
  const auto at = path.find(name_placeholder);
  return at != std::string_view::npos && path.starts_with("/v1/") && is_clean(path) &&
         find_route(path) != nullptr && !has_control_characters(path.substr(0, at)) &&
         !has_control_characters(path.substr(at + 1));
}

// Cleaning "team/../" would turn the deletion of one stray folder into that of the whole store.
bool deletes_other_keys(const api_request& request, std::string_view raw) {
  if (request.method != http_method::delete_ || !request.path.starts_with(kv_prefix))
    return false;
  const auto key = std::string_view(request.path).substr(kv_prefix.size());
  return climbs_out(key, request.has("recurse")) && (!is_clean(raw) || clean_key(key) != key);
}

// Decodes the path. What only decoding made unclean is cleaned without a redirect, except for the
// name of an object other than a key.
std::optional<api_response> take_path(api_request& request, std::string_view raw,
                                      std::string_view query, bool filters_unprintable) {
  if (!percent_decode(raw, false, request.path)) {
    auto response = text_response(400, "400 Bad Request");
    response.close = true;
    return response;
  }
  if (request.has(exact_name_parameter)) {
    if (request.query_is_broken || request.value(exact_name_parameter).empty() ||
        !has_name_placeholder(request.path))
      return text_response(
          400, "?exact-name= needs a URL-encoded name, and %7F in its place in the path");
    return std::nullopt;
  }
  if (filters_unprintable && has_control_characters(request.path)) {
    api_response response;
    response.status = 400;
    return response;
  }
  if (deletes_other_keys(request, raw))
    return text_response(400,
                         "Nothing was deleted: the dot segments in this key lead to other keys. To "
                         "take it literally, use /v1/kv/%7F?exact-name=KEY or kv delete -exact");
  if (!is_clean(raw))
    return redirect(request, 307, with_query(clean_path(raw), query));
  if (raw.find('%') == std::string_view::npos || is_clean(request.path))
    return std::nullopt;
  if (request.path.starts_with(kv_prefix))
    request.path =
        std::string(kv_prefix) + clean_key(std::string_view(request.path).substr(kv_prefix.size()));
  else if (!request.path.starts_with("/v1/") || find_route(request.path) == nullptr)
    request.path = clean_path(request.path);
  return std::nullopt;
}

bool is_blocked(std::string_view path, const gateway_options& options) {
  return std::any_of(options.block_endpoints.begin(), options.block_endpoints.end(),
                     [path](const std::string& prefix) { return path.starts_with(prefix); });
}

api_response unknown_path(std::string_view path) {
  if (path.starts_with("/v1/"))
    return text_response(404, "Invalid URL path: not a recognized HTTP API endpoint\n");
  return text_response(404,
                       "Invalid URL path: if attempting to use the HTTP API, ensure the path "
                       "starts with '/v1/'\n");
}

// Everything that is not below /v1/.
admission admit_page(const api_request& request, std::string_view query,
                     const gateway_options& options) {
  const auto& ui = options.ui_content_path;
  if (request.path == "/" && !options.ui_enabled)
    return {.refused = text_response(200,
                                     "Consul Agent: UI disabled. To enable, set "
                                     "ui_config.enabled=true in the agent configuration and "
                                     "restart.")};
  if (!options.ui_enabled)
    return {.refused = unknown_path(request.path)};
  // A browser gets a relative location, which holds behind a proxy that strips a prefix.
  const auto location = request.accept.find("text/html") == std::string::npos
                            ? ui
                            : "." + ui.substr(std::min(request.path.rfind('/'), ui.size()));
  if (request.path == "/" && ui != "/")
    return {.refused = redirect(request, 301, location)};
  if (request.path + "/" == ui)
    return {.refused = redirect(request, 307, with_query(location, query))};
  if (!request.path.starts_with(ui))
    return {.refused = unknown_path(request.path)};
  if (request.method != http_method::get && request.method != http_method::head)
    return {.refused = text_response(405, "method " + request.method_text + " not allowed")};
  return {};
}

// Keys are bytes. All else that a path or query names is text, and is taken as it would be shown.
void show_stray_bytes(api_request& request) {
  const bool names_keys = request.path.starts_with(kv_prefix);
  const auto show = [](std::string& text) {
    if (!messages::is_utf8(text))
      text = messages::to_valid_utf8(text);
  };
  if (!names_keys)
    show(request.path);
  const bool has_key_parameters = request.path.starts_with("/v1/kv-");
  for (auto& [name, value] : request.query) {
    const bool is_key = names_keys
                            ? name == "separator" || name == "after" || name == exact_name_parameter
                            : has_key_parameters && (name == "key" || name == "prefix");
    if (!is_key)
      show(value);
  }
}

// The agent's own requests have no source address. Nor has a Unix socket, which is in no network.
bool is_restricted_write(const api_request& request, const gateway_options& options) {
  return request.method != http_method::get && request.method != http_method::head &&
         request.own_asker.empty() && !options.allow_write_from.allows(request.peer.address);
}

admission admit_route(const api_request& request, const route& found,
                      const gateway_options& options) {
  admission admitted;
  if (request.method == http_method::options) {
    admitted.refused = empty_response();
    if (found.traits->is_prepared_query) {
      admitted.refused->content_type = json_type;
      admitted.refused->body = "{}";
    }
    admitted.refused->header("Allow", found.allowed());
  } else if (const auto* wanted = found.find(request.method); wanted == nullptr) {
    admitted.refused = text_response(405, "method " + request.method_text + " not allowed");
    auto allowed = found.allowed();
    if (found.traits->is_prepared_query)
      allowed.erase(0, allowed.find(',') + 1);
    admitted.refused->header("Allow", allowed);
  } else if (is_restricted_write(request, options)) {
    admitted.refused = text_response(403, "Access is restricted");
  } else if (request.query_is_broken) {
    admitted.refused = text_response(500, "");
  } else if (const auto known = check_parameters(request, *wanted); !known) {
    admitted.refused = render_failure(known.error());
  } else {
    admitted.run = wanted->run;
    admitted.found = &found;
  }
  if (admitted.refused)
    admitted.refused->of_the_api = true;
  return admitted;
}

void count_large_body(const api_request& request, std::size_t bytes_max) {
  if (request.path.starts_with(kv_prefix))
    messages::limit_reached<"kv_value_bytes_max">();
  else if (request.path == "/v1/txn")
    messages::limit_reached<"txn_request_bytes_max">();
  else if (bytes_max == messages::limits::small_body_bytes_max)
    messages::limit_reached<"small_body_bytes_max">();
  else if (bytes_max == messages::limits::stored_body_bytes_max)
    messages::limit_reached<"stored_body_bytes_max">();
  else if (bytes_max == messages::limits::snapshot_bytes_max)
    messages::limit_reached<"snapshot_bytes_max">();
  else
    messages::limit_reached<"request_body_bytes_max">();
}

}  // namespace

admission admit(api_request& request, const gateway_options& options) {
  std::string_view target = request.target;
  if (const auto scheme = target.find("://"); !target.starts_with('/') && scheme < 8) {
    const auto path = target.find('/', scheme + 3);
    target = path == std::string_view::npos ? "/" : target.substr(path);
  }
  const auto split = target.find('?');
  const auto raw = target.substr(0, split);
  const auto query =
      split == std::string_view::npos ? std::string_view{} : target.substr(split + 1);
  // First, so that the audit log can name the caller of a refused request.
  request.query_is_broken = !parse_query(query, request.query);
  if (options.tokens)
    request.default_token = options.tokens->get(actors::agent_token::default_);
  if (auto refused = take_path(request, raw, query, options.filters_unprintable_paths))
    return {.refused = std::move(refused)};
  // An exact name has no say in the route, but block_endpoints applies to it.
  const auto* found = find_route(request.path);
  const bool is_exact = request.has(exact_name_parameter);
  if (is_exact) {
    request.path.replace(request.path.find(name_placeholder), 1,
                         request.value(exact_name_parameter));
    request.tail_at = found->pattern.size();  // so that a refusal is audited under this name
  }
  if (is_blocked(request.path, options))
    return {.refused = text_response(403, "Endpoint is blocked by agent configuration")};
  request.pretty = options.pretty || request.has("pretty");
  request.node_name = options.node_name;
  request.datacenter = options.datacenter;
  request.kv_value_bytes_max = options.kv_value_bytes_max;
  request.validates_keys = options.validates_keys && !is_exact;
  request.uses_wan_addresses = options.uses_wan_addresses;
  request.acl_default_policy = options.acl_default_policy;
  request.dns_domain = options.dns_domain;
  request.discovery_max_stale = options.discovery_max_stale;
  request.acl_down_policy = options.acl_down_policy;
  if (found != nullptr) {
    request.tail_at = std::min(found->pattern.size(), request.path.size());
    show_stray_bytes(request);
    return admit_route(request, *found, options);
  }
  if (lacks_slash(request.path))
    return {.refused = redirect(request, 307, with_query(std::string(raw) + "/", query))};
  if (request.path.starts_with("/v1/"))
    return {.refused = unknown_path(request.path)};
  return admit_page(request, query, options);
}

api_response body_too_large(const api_request& request, std::size_t bytes, std::size_t bytes_max) {
  count_large_body(request, bytes_max);
  std::string text = "Request body(" + std::to_string(bytes) +
                     " bytes) too large, max size: " + std::to_string(bytes_max) + " bytes.";
  std::string_view setting;
  if (request.path.starts_with(kv_prefix))
    setting = "kv_max_value_size";
  else if (request.path == "/v1/txn")
    setting = "txn_max_req_len";
  if (!setting.empty())
    text.append(" See https://developer.hashicorp.com/docs/agent/config/config-files#")
        .append(setting)
        .append(".");
  auto response = text_response(413, std::move(text));
  response.close = true;
  response.of_the_api = true;
  return response;
}

}  // namespace troupe::gateway
