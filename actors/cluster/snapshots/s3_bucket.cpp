#include "actors/cluster/snapshots/s3_bucket.hpp"

#include <array>
#include <chrono>
#include <fstream>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <openssl/evp.h>

#include "actors/cluster/snapshots/aws_xml.hpp"
#include "actors/net/http_client/retries.hpp"
#include "actors/system/http_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/base64.hpp"
#include "storage/archive/digest.hpp"

namespace troupe::actors::snapshots {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr auto upload_timeout = std::chrono::hours{1};
constexpr int redirects_max = 3;
constexpr int list_pages_max = 1000;  // of as many names each

// "/a//b/" becomes "a/b/". Some stores fold slashes in keys but not in a listing's prefix.
std::string normalized_prefix(const std::string& given) {
  std::string prefix;
  for (const char each : given + "/") {
    if (each != '/' || (!prefix.empty() && prefix.back() != '/'))
      prefix += each;
  }
  return prefix;
}

// Consoles show endpoints that already end with the bucket.
std::string bucket_path(std::string endpoint_path, const std::string& bucket) {
  while (endpoint_path.ends_with('/'))
    endpoint_path.pop_back();
  const auto own = "/" + percent_encoded(bucket, "/");
  return endpoint_path == own ? own : endpoint_path + own;
}

s3_request request_without_body(std::string method, std::map<std::string, std::string> query = {}) {
  return {std::move(method), {}, {}, std::move(query), {}, storage::running_digest().text()};
}

// The SHA-256 is signed. Object Lock demands Content-MD5 as well, which unlike the newer checksum
// headers every store accepts. OpenSSL in FIPS mode has no MD5; then it is left out.
result<s3_request> upload_request(const std::filesystem::path& file) {
  storage::running_digest sha256;
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> md5(EVP_MD_CTX_new(),
                                                                    &EVP_MD_CTX_free);
  bool has_md5 = md5 && EVP_DigestInit_ex(md5.get(), EVP_md5(), nullptr) == 1;
  std::ifstream in(file, std::ios::binary);
  std::array<char, 65'536> piece{};
  while (in.read(piece.data(), piece.size()).gcount() > 0) {
    const auto size = static_cast<std::size_t>(in.gcount());
    sha256.add({piece.data(), size});
    has_md5 = has_md5 && EVP_DigestUpdate(md5.get(), piece.data(), size) == 1;
  }
  if (in.bad() || !in.eof())
    return failure{errc::io, "cannot read " + file.string()};
  s3_request request{"PUT", {}, {}, {}, {}, sha256.text()};
  std::array<unsigned char, EVP_MAX_MD_SIZE> sum{};
  unsigned size = 0;
  if (has_md5 && EVP_DigestFinal_ex(md5.get(), sum.data(), &size) == 1)
    messages::append_base64(request.headers["content-md5"],
                            {reinterpret_cast<const char*>(sum.data()), size});
  return request;
}

// Only for uploads: S3 refuses these headers on other requests.
void request_encryption(const s3_settings& settings, s3_request& upload) {
  if (settings.enable_kms || settings.server_side_encryption)
    upload.headers["x-amz-server-side-encryption"] = settings.enable_kms ? "aws:kms" : "AES256";
  if (!settings.kms_key.empty())
    upload.headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings.kms_key;
}

bool is_s3_success(const http_client::response& response) {
  return response.status / 100 == 2;
}

// These come with status 400 or 409.
bool is_transient_s3_error(const http_client::response& response) {
  if (is_s3_success(response))
    return false;
  const auto code = aws_error_code(response);
  return code == "RequestTimeout" || code == "BadDigest" || code == "XAmzContentSHA256Mismatch" ||
         code == "IncompleteBody" || code == "OperationAborted";
}

bool rejects_credentials(const http_client::response& response) {
  const auto code = aws_error_code(response);
  return code == "ExpiredToken" || code == "InvalidToken" || code == "TokenRefreshRequired" ||
         code == "InvalidAccessKeyId";
}

}  // namespace

result<s3_bucket> s3_bucket::make(s3_settings settings, s3_needs needs) {
  const auto text =
      settings.endpoint.empty() ? aws_endpoint("s3", settings.region) : settings.endpoint;
  auto endpoint = parse_target_url(text);
  if (!endpoint)
    return failure{errc::bad_request, fmt::format("the S3 store's endpoint {}: {}",
                                                  messages::go_quote(without_password(text)),
                                                  endpoint.error().detail)};
  if (endpoint->target.find('?') != std::string::npos)
    return failure{errc::bad_request, "the S3 store's endpoint must not have a query"};
  endpoint->target = bucket_path(endpoint->target, settings.bucket);
  return s3_bucket(std::move(settings), std::move(*endpoint), std::move(needs));
}

s3_bucket::s3_bucket(s3_settings settings, target_url endpoint, s3_needs needs)
    : settings_(std::move(settings)),
      prefix_(normalized_prefix(settings_.key_prefix)),
      endpoint_(std::move(endpoint)),
      needs_(std::move(needs)),
      credentials_(credential_sources(settings_, needs_.environment)) {}

result<void> s3_bucket::put(const std::string& name, const std::filesystem::path& file) {
  auto request = upload_request(file);
  if (!request)
    return failed("PUT", name, request.error().detail);
  request_encryption(settings_, *request);
  const auto response = perform({*request, prefix_ + name, file});
  if (!response)
    return failed("PUT", name, response.error().detail);
  // A login page, or an error behind status 200.
  if (response->header("etag").empty() && !trimmed(response->body).empty())
    return failed("PUT", name,
                  "the response does not acknowledge an upload: " + aws_error_text(*response));
  return {};
}

result<std::vector<std::string>> s3_bucket::names() {
  std::vector<std::string> all;
  operation list{request_without_body("GET", {{"list-type", "2"}, {"prefix", prefix_}})};
  for (int count = 0; count < list_pages_max; ++count) {
    const auto response = perform(list);
    const auto page = response ? parse_list_page(response->body) : response.error();
    if (!page)
      return failed("GET", "", page.error().detail);
    for (const auto& key : page->keys) {
      if (key.starts_with(prefix_))
        all.push_back(key.substr(prefix_.size()));
    }
    if (page->next_token.empty())
      return all;
    if (std::exchange(list.request.query["continuation-token"], page->next_token) ==
        page->next_token)
      break;
  }
  return failed("GET", "", "the bucket listing does not terminate");
}

result<void> s3_bucket::remove(const std::string& name) {
  const auto response = perform({request_without_body("DELETE"), prefix_ + name});
  return response ? result<void>() : failed("DELETE", name, response.error().detail);
}

std::string s3_bucket::place_of(const std::string& name) const {
  return "s3://" + settings_.bucket + "/" + prefix_ + name;
}

result<http_client::response> s3_bucket::perform(const operation& what) {
  for (bool is_second_try = false;; is_second_try = true) {
    const auto keys = credentials_.get(*needs_.transport, needs_.unix_now_s());
    if (!keys)
      return keys.error();
    // A store of one's own may need none.
    if (keys->key_id.empty() && settings_.endpoint.empty())
      return failure{errc::io,
                     "no credentials were found in the configuration, the environment, the shared "
                     "credentials file, a container endpoint or instance metadata" +
                         credentials_.absence_note()};
    auto response = follow_redirects(what, *keys);
    if (!response || is_s3_success(*response))
      return response;
    if (is_second_try || !rejects_credentials(*response))
      return failure{errc::io, refusal(*response, *keys)};
    credentials_.invalidate();
  }
}

result<http_client::response> s3_bucket::follow_redirects(const operation& what,
                                                          const s3_credentials& keys) const {
  auto url = endpoint_;
  if (!what.key.empty())
    url.target += "/" + percent_encoded(what.key, "/");
  for (int count = 0; count <= redirects_max; ++count) {
    auto response = http_client::send_with_retries(*needs_.transport,
                                                   [&] { return signed_request(what, url, keys); },
                                                   {.is_also_transient = is_transient_s3_error});
    // Only these two keep the method and the body.
    if (!response || (response->status != 307 && response->status != 308))
      return response;
    const auto location = response->header("location");
    auto next = resolve_location(url, location);
    if (location.empty() || !next)
      return failure{errc::io, "a redirect has no valid Location"};
    if (url.uses_tls() && !next->uses_tls())
      return failure{errc::io, "refusing a redirect from https to http"};
    url = std::move(*next);
  }
  return failure{errc::io, "too many redirects"};
}

http_client::request s3_bucket::signed_request(const operation& what, const target_url& to,
                                               const s3_credentials& keys) const {
  auto request = what.request;
  request.host = to.authority;
  request.path = to.target.substr(0, to.target.find('?'));
  if (!keys.key_id.empty())
    sign(request, keys, settings_.region, needs_.unix_now_s());
  const auto query = s3_query(request.query);
  http_client::request sent{
      .method = request.method,
      .url = to.scheme + "://" + request.host + request.path + (query.empty() ? "" : "?" + query),
      .headers = std::move(request.headers),
      .body_file = what.file};
  if (!what.file.empty())
    sent.timeout = upload_timeout;
  return sent;
}

std::string s3_bucket::refusal(const http_client::response& response,
                               const s3_credentials& keys) const {
  auto why = aws_error_text(response);
  if (const auto region = response.header("x-amz-bucket-region");
      !region.empty() && region != settings_.region)
    why += fmt::format(" (the bucket is in region {}, not {})", messages::go_quote(region),
                       messages::go_quote(settings_.region));
  if (keys.key_id.empty())
    why += " (the request was not signed: no credentials were found)" + credentials_.absence_note();
  return why;
}

failure s3_bucket::failed(const char* verb, const std::string& name, const std::string& why) const {
  return {errc::io, fmt::format("{} {}: {}", verb, place_of(name), why)};
}

}  // namespace troupe::actors::snapshots
