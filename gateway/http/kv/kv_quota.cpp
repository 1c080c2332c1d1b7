#include "gateway/http/kv/kv_quota.hpp"

#include <string>
#include <utility>

#include "messages/command.pb.h"
#include "messages/text/byte_size.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway {

namespace {

m::failure bad_quota_request(std::string why) {
  return {m::errc::bad_request, std::move(why)};
}

m::result<m::Propose> parse_quota_write(const api_request& http) {
  if (!http.body.empty())
    return bad_quota_request("This request takes query parameters, and no body");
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
  auto propose = parse_quota_write(http);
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

m::result<m::Propose> kv_quota_delete::parse(api_request& http) {
  auto propose = parse_quota_write(http);
  if (propose)
    propose->mutable_command()->mutable_kv_quota()->set_is_removal(true);
  return propose;
}

}  // namespace troupe::gateway
