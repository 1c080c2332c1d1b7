#include "actors/cluster/snapshots/s3_signature.hpp"

#include <array>
#include <ctime>

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "actors/system/http_text.hpp"
#include "messages/ensure.hpp"
#include "messages/text/hex.hpp"
#include "storage/archive/digest.hpp"

namespace troupe::actors::snapshots {

namespace {

constexpr std::string_view algorithm = "AWS4-HMAC-SHA256";

std::string hex_sha256(std::string_view text) {
  storage::running_digest digest;
  digest.add(text);
  return digest.text();
}

std::string hmac(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  messages::ensure(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                        reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                        digest.data(), &size) != nullptr);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

std::string time_text(std::int64_t unix_s) {
  const std::time_t seconds = unix_s;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 17> text{};
  std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts);
  return text.data();
}

}  // namespace

std::string s3_query(const std::map<std::string, std::string>& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += (text.empty() ? "" : "&") + percent_encoded(name) + "=" + percent_encoded(value);
  return text;
}

void sign(s3_request& request, const s3_credentials& by, std::string_view region,
          std::int64_t unix_now_s, std::string_view service) {
  const auto now = time_text(unix_now_s);
  const auto day = now.substr(0, now.find('T'));
  auto& headers = request.headers;
  headers["host"] = request.host;
  headers["x-amz-date"] = now;
  headers["x-amz-content-sha256"] = request.body_sha256;
  if (!by.session_token.empty())
    headers["x-amz-security-token"] = by.session_token;

  std::string signed_names;
  std::string lines;
  for (const auto& [name, value] : headers) {
    signed_names += (signed_names.empty() ? "" : ";") + name;
    lines += fmt::format("{}:{}\n", name, trimmed(value));
  }
  const auto whole = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path,
                                 s3_query(request.query), lines, signed_names, request.body_sha256);
  const auto scope = fmt::format("{}/{}/{}/aws4_request", day, region, service);
  const auto key = hmac(hmac(hmac(hmac("AWS4" + by.secret, day), region), service), "aws4_request");
  const auto signature = messages::to_hex(
      hmac(key, fmt::format("{}\n{}\n{}\n{}", algorithm, now, scope, hex_sha256(whole))));
  headers["authorization"] = fmt::format("{} Credential={}/{},SignedHeaders={},Signature={}",
                                         algorithm, by.key_id, scope, signed_names, signature);
}

}  // namespace troupe::actors::snapshots
