// The HTTP requests of one discovery. They block, share one deadline, and follow no redirect.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "actors/net/http_client/transfer.hpp"
#include "actors/net/http_client/transport.hpp"
#include "deploy/agent/cloud_join/document.hpp"
#include "deploy/agent/config/address_program.hpp"
#include "messages/result.hpp"

namespace troupe::agent::cloud_join {

using namespace std::chrono_literals;
namespace http = actors::http_client;

using parameter_map = std::map<std::string, std::string>;

inline constexpr std::chrono::seconds cloud_discovery_timeout = 30min;
inline constexpr std::size_t cloud_pages_max = 1000;
inline constexpr std::size_t cloud_response_bytes_max = std::size_t{16} << 20;
inline constexpr std::size_t cloud_credential_bytes_max = std::size_t{4} << 20;

class api_session final : public http::transport {
 public:
  explicit api_session(cancel_check is_canceled, std::chrono::seconds timeout = 60s);

  messages::result<http::response> send(const http::request& sent) const override;
  bool pause(std::chrono::milliseconds time) const override;
  // Canceled, or past the deadline.
  bool has_ended() const;

  // Retries throttling and transient failures. Any status but 200 fails. Errors start with `what`.
  messages::result<std::string> fetch(std::string_view what, const http::request& sent) const;
  messages::result<document> fetch_json(std::string_view what, const http::request& sent) const;
  // The access_token of an OAuth 2.0 token response.
  messages::result<std::string> fetch_token(std::string_view what, const http::request& sent);

  // `secret` is removed from errors, in which servers may echo it.
  void hide(const std::string& secret);
  // One line of bounded length, without secrets.
  std::string printable(std::string error) const;

  http::transfer_options options;  // for the following requests
  std::vector<std::string> found;  // addresses so far, for a listing that is slow or fails later

 private:
  cancel_check is_canceled_;
  std::chrono::seconds timeout_;
  std::chrono::steady_clock::time_point deadline_;
  std::vector<std::string> secrets_;
};

// Calls `read_page` with "", then with each cursor that it returns, until that is empty.
messages::result<void> for_each_page(
    const std::function<messages::result<std::string>(const std::string& cursor)>& read_page);

// A zone or cluster that fails does not hide the others. Returns the first failure.
messages::result<void> for_each_scope(
    const api_session& session, const std::vector<std::string>& scopes,
    const std::function<messages::result<void>(const std::string& scope)>& read_scope);

// For a service on this host or link: short timeouts, and no proxy.
http::request metadata_get(std::string url, http::header_map headers);
http::request bearer_get(std::string url, const std::string& token);
http::request form_post(std::string url, const parameter_map& form);

// Parameters with empty values are left out.
std::string with_query(const std::string& url, parameter_map parameters);
// With https:// if it has no scheme, and without a final slash.
std::string base_url(std::string text);
// Bearer tokens and client secrets must not cross a network in clear text.
messages::result<void> require_tls(std::string_view what, const std::string& url);

// Empty if it is not set.
std::string variable(const char* name);
// The first that is not empty.
std::string first_of(std::initializer_list<std::string> values);
// Without surrounding white space.
messages::result<std::string> read_credential_file(const std::string& path);

}  // namespace troupe::agent::cloud_join
