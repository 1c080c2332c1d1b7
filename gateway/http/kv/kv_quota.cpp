#include "gateway/http/kv/kv_quota.hpp"

#include <string>
#include <utility>

#include "gateway/http/kv/strict_request.hpp"
#include "messages/command.pb.h"
#include "messages/text/byte_size.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway {

namespace {

m::failure bad_quota_request(std::string why) {
  return {m::errc::bad_request, std::move(why)};
}

m::result<m::Propose> parse_quota_write(const api_request& http,
                                        std::initializer_list<std::string_view> parameters) {
  if (!http.body.empty())
    return bad_quota_request("This request takes query parameters, and no body");
  if (auto known = refuse_other_parameters(http, parameters); !known)
    return known.error();
  if (!http.has("prefix"))
    return bad_quota_request("Missing ?prefix");
  if (!m::is_utf8(http.value("prefix")))
    return bad_quota_request("the prefix of a quota must be UTF-8");
  auto propose = write_request<m::Propose>(http);
  if (propose)
    propose->mutable_command()->mutable_kv_quota()->set_prefix(std::string(http.value("prefix")));
  return propose;
}

}  // namespace

api_response kv_quotas_read::render(m::KvQuotas& found, const api_request& http) {
  return list_response(found.meta(), found.quotas(), http);
}

m::result<m::Propose> kv_quota_write::parse(api_request& http) {
  auto propose = parse_quota_write(http, {"prefix", "max-bytes", "max-keys"});
  if (!propose)
    return propose;
  if (!http.has("max-bytes") && !http.has("max-keys"))
    return bad_quota_request("Give ?max-bytes, ?max-keys or both");
  auto& write = *propose->mutable_command()->mutable_kv_quota();
  if (http.has("max-bytes")) {
    const auto bytes = m::parse_byte_size(http.value("max-bytes"));
    if (!bytes)
      return bad_quota_request("Invalid max-bytes: must be a size, such as 1048576 or 10MiB");
    write.set_max_bytes(*bytes);
  }
  if (http.has("max-keys")) {
    const auto keys = parse_uint(http.value("max-keys"));
    if (!keys)
      return bad_quota_request("Invalid max-keys: must be a whole number");
    write.set_max_keys(*keys);
  }
  return propose;
}

api_response kv_quota_write::render(m::CommandResult& outcome, const api_request& /*http*/) {
  if (!outcome.error().empty())
    return refusal_response(outcome);
  return json_text_response(outcome.done() ? "true" : "false");
}

m::result<m::Propose> kv_quota_delete::parse(api_request& http) {
  auto propose = parse_quota_write(http, {"prefix"});
  if (propose)
    propose->mutable_command()->mutable_kv_quota()->set_is_removal(true);
  return propose;
}

}  // namespace troupe::gateway
