// The first byte selects the client: 'a' to 'i' an auto-join entry, 'E' an entry in the input, '0'
// to '3' a source of AWS credentials, 'S' an S3 bucket. Each response, file and plugin output that
// it asks for is the next part. A response has status 200, or starts with a line "!STATUS HEADER".
#include "tests/fuzz/fuzz_input.hpp"

#include <array>
#include <charconv>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include <sys/eventfd.h>

#include "actors/cluster/snapshots/aws_credential_fetch.hpp"
#include "actors/cluster/snapshots/s3_bucket.hpp"
#include "actors/net/http_client/curl_transport.hpp"
#include "actors/net/http_client/retries.hpp"
#include "actors/system/text_file.hpp"
#include "deploy/agent/cloud_join/providers.hpp"
#include "messages/ensure.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace aws = actors::snapshots;
namespace http = actors::http_client;
namespace join = agent::cloud_join;
using messages::ensure;
using messages::result;

constexpr const char* secret = "S3CR3T";
constexpr const char* local_url = "http://127.0.0.1:1";

struct {
  std::string_view parts;
  std::vector<http::request> requests;
  bool is_transferring = false;
} script;

result<std::string> next_part() {
  if (script.parts.empty())
    return messages::failure{messages::errc::failed, "end of input"};
  return std::string(take_part(script.parts));
}

result<http::response> next_response() {
  const auto part = next_part();
  if (!part)
    return part.error();
  http::response response{200};
  std::string_view rest = *part;
  if (rest.starts_with('!')) {
    auto line = take_bytes(rest, rest.find('\n'));
    std::from_chars(line.data() + 1, line.data() + line.size(), response.status);
    take_bytes(line, std::string_view("!200 ").size());
    for (const auto* name : {"etag", "location", "retry-after", "x-amz-bucket-region"})
      response.headers[name] = line;
  }
  response.body = rest;
  return response;
}

struct scripted_transport final : http::transport {
  result<http::response> send(const http::request& sent) const override {
    script.requests.push_back(sent);
    return next_response();
  }
  bool pause(std::chrono::milliseconds time) const override {
    ensure(time.count() > 0 && time <= http::retry_policy().pause_max);
    return true;
  }
};

void check_error(const std::string& error) {
  ensure(!error.empty() && error.find_first_of("\r\n\x1b") == std::string::npos);
}

// The developer's own cloud settings must not change the result.
bool reset_environment() {
  ::clearenv();
  for (const auto* name : {"AWS_EC2_METADATA_SERVICE_ENDPOINT", "AZURE_AUTHORITY_HOST",
                           "AZURE_POD_IDENTITY_AUTHORITY_HOST"})
    ::setenv(name, local_url, 1);
  ::setenv("GCE_METADATA_HOST", "127.0.0.1:1", 1);
  ::setenv("SSL_CERT_FILE", "/dev/null", 1);  // loading the system's CAs is slow
  return true;
}

struct join_case {
  decltype(&join::discover_aws) discover;
  const char* entry;
};

constexpr join_case join_cases[] = {
    {join::discover_aws, "provider=aws tag_key=k tag_value=v"},
    {join::discover_aws,
     "provider=aws tag_key=k tag_value=v region=r addr_type=public_v6 access_key_id=i "
     "secret_access_key=S3CR3T"},
    {join::discover_aws,
     "provider=aws tag_key=k tag_value=v region=r service=ecs access_key_id=i "
     "secret_access_key=S3CR3T"},
    {join::discover_azure, "provider=azure tag_name=k tag_value=v"},
    {join::discover_azure,
     "provider=azure resource_group=g vm_scale_set=s subscription_id=s tenant_id=t client_id=c "
     "secret_access_key=S3CR3T"},
    {join::discover_gce, "provider=gce tag_value=v"},
    {join::discover_gce,
     "provider=gce label_key=k label_value=v zone_pattern=z credentials_file=f"},
    {join::discover_k8s, "provider=k8s kubeconfig=f"},
    {join::discover_k8s, "provider=k8s kubeconfig=f host_network=true"}};

void check_auto_join(const join_case& chosen) {
  const bool has_endpoint = chosen.discover != join::discover_k8s;
  std::vector<std::string> warnings;
  auto entry = join::parse_cloud_entry(chosen.entry, warnings);
  ensure(entry.has_value());
  if (has_endpoint)
    entry->pairs.emplace_back("endpoint", "https://127.0.0.2");
  // Cancels the pause before a retry, which takes real time.
  join::api_session session([] { return !script.is_transferring; });
  if (const auto found = chosen.discover(*entry, session); !found) {
    const auto error = session.printable(found.error().detail);
    check_error(error);
    ensure(!entry->has("secret_access_key") || error.find(secret) == std::string::npos);
  }
  for (const auto& request : script.requests) {
    const auto url = actors::parse_target_url(request.url);
    ensure(url && (url->uses_tls() || http::is_loopback_host(url->host)));
    if (has_endpoint && request.headers.contains("authorization"))
      ensure(url->uses_tls() && url->host == "127.0.0.2" && url->port == "443");
  }
}

void check_entry(std::string_view input) {
  if (input.find(secret) != std::string_view::npos)
    return;
  const auto text = "secret_access_key=" + std::string(secret) + " provider=" + std::string(input);
  std::vector<std::string> shown{join::redacted_entry(text)};
  if (const auto entry = join::parse_cloud_entry(text, shown); !entry)
    shown.push_back(entry.error().detail);
  for (const auto& each : shown)
    ensure(each.find(secret) == std::string::npos);
}

void check_credentials(std::size_t index) {
  const std::array<aws::credential_source, 4> sources{
      aws::shared_file_source{"f", "default"}, aws::web_identity_source{local_url, "r", "s", "f"},
      aws::container_source{local_url, "", "f"}, aws::instance_source{local_url}};
  const auto found = aws::fetch_credentials(sources.at(index), scripted_transport(), true);
  if (found)
    ensure(!found->keys.key_id.empty() && !found->keys.secret.empty());
  else
    check_error(found.error().detail);
  for (const auto& request : script.requests)
    ensure(request.url.starts_with(local_url) && !has_control_bytes(request.url) &&
           request.url.find_first_of(" ?#") == std::string::npos);
}

void check_bucket(std::string_view input) {
  auto bucket = aws::s3_bucket::make(
      {.bucket = "b",
       .endpoint = "https://127.0.0.2",
       .key_prefix = "p",
       .credentials = {"i", secret, ""}},
      {std::make_shared<scripted_transport>(), aws::process_environment, [] { return 0; }});
  ensure(bucket.has_value());
  if (const auto names = bucket->names(); !names)
    check_error(names.error().detail);
  else if (input.find('\0') == std::string_view::npos)  // not UTF-16
    ensure(input.find("<ListBucketResult") != std::string_view::npos);
  for (const auto& done : {bucket->put("n", "/dev/null"), bucket->remove("n")}) {
    if (!done)
      check_error(done.error().detail);
  }
  for (const auto& request : script.requests)
    ensure(request.url.starts_with("https://") && !has_control_bytes(request.url));
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  [[maybe_unused]] static const bool is_reset = reset_environment();
  const google::protobuf::LogSilencer no_utf8_warnings;
  const std::size_t selector = take_byte(bytes);
  script = {bytes, {}};
  if (selector - 'a' < std::size(join_cases))
    check_auto_join(join_cases[selector - 'a']);
  else if (selector >= '0' && selector <= '3')
    check_credentials(selector - '0');
  else if (selector == 'E')
    check_entry(bytes);
  else if (selector == 'S')
    check_bucket(bytes);
}

}  // namespace troupe::tests::fuzz

// These replace the libraries' definitions, so that no input can open a connection, read a file or
// run a program. Their callers must be in the target's SOURCES, or the originals may be inlined.
namespace troupe {

messages::result<std::string> actors::read_file(const std::string& /*path*/,
                                                const file_limits& /*limits*/) {
  return tests::fuzz::next_part();
}

messages::result<std::string> actors::read_text_file(const std::string& path,
                                                     const file_limits& limits) {
  const auto bytes = read_file(path, limits);
  return bytes ? decode_text(path, *bytes) : bytes;
}

// NOLINTBEGIN(performance-unnecessary-value-param): the signatures are given
messages::result<std::string> agent::program_output(const std::vector<std::string>& /*arguments*/,
                                                    std::vector<std::string> /*variables*/,
                                                    const cancel_check& /*is_canceled*/) {
  return tests::fuzz::next_part();
}

namespace actors::http_client {

class transfer::state {};

messages::result<std::unique_ptr<transfer>> transfer::start(request sent,
                                                            transfer_options /*options*/) {
  tests::fuzz::script.requests.push_back(std::move(sent));
  return std::unique_ptr<transfer>(new transfer(nullptr));
}
// NOLINTEND(performance-unnecessary-value-param)

transfer::transfer(std::unique_ptr<state> started) : state_(std::move(started)) {
  tests::fuzz::script.is_transferring = true;
}

transfer::~transfer() {
  tests::fuzz::script.is_transferring = false;
}

int transfer::descriptor() const {
  static const int always_readable = ::eventfd(1, EFD_CLOEXEC);
  return always_readable;
}

std::optional<messages::result<response>> transfer::advance() {
  return tests::fuzz::next_response();
}

}  // namespace actors::http_client
}  // namespace troupe
