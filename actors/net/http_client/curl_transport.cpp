#include "actors/net/http_client/curl_transport.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <memory>
#include <system_error>

#include <curl/curl.h>
#include <fmt/core.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "actors/runtime/http_text.hpp"
#include "actors/runtime/target_url.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::actors::http_client {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

template <auto Release>
struct released_by {
  template <class Handle>
  void operator()(Handle* handle) const {
    Release(handle);
  }
};
template <class Handle, auto Release>
using owned = std::unique_ptr<Handle, released_by<Release>>;

bool has_host_in_san(X509* certificate) {
  const owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const int type = sk_GENERAL_NAME_value(names.get(), i)->type;
    if (type == GEN_DNS || type == GEN_IPADD)
      return true;
  }
  return false;
}

// libcurl matches the Common Name of a certificate without such a SAN, which RFC 9525 forbids.
int require_san(int is_valid, X509_STORE_CTX* chain) {
  if (is_valid == 0 || has_host_in_san(X509_STORE_CTX_get0_cert(chain)))
    return is_valid;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_HOSTNAME_MISMATCH);
  return 0;
}

CURLcode prepare_tls(CURL* /*easy*/, void* context, void* /*data*/) {
  SSL_CTX_set_verify(static_cast<SSL_CTX*>(context), SSL_VERIFY_PEER, require_san);
  return CURLE_OK;
}

// Script checks must not inherit the connection.
curl_socket_t open_socket(void* /*data*/, curlsocktype /*purpose*/, curl_sockaddr* address) {
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

errc kind_of(CURLcode code) {
  switch (code) {
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_PARTIAL_FILE:
    case CURLE_PROXY:
      return errc::io;
    default:
      return errc::failed;
  }
}

// One request and its response. libcurl keeps pointers into it.
class exchange {
 public:
  explicit exchange(const request& sent) : sent_(sent) {}
  exchange(const exchange&) = delete;
  exchange& operator=(const exchange&) = delete;
  ~exchange() { curl_multi_remove_handle(multi_.get(), easy_.get()); }

  result<response> run(const target_url& url, const curl_options& options) {
    if (!easy_ || !multi_)
      return failure{errc::failed, "libcurl did not start"};
    set_connection(url);
    set_tls(options.ca_file);
    if (auto done = set_headers(); !done)
      return done.error();
    if (auto done = set_body(); !done)
      return done.error();
    if (refused_option_ != CURLE_OK)
      return failure{errc::failed, curl_easy_strerror(refused_option_)};
    if (auto done = transfer(options.cancel_descriptor); !done)
      return done.error();
    long status = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &status);
    received_.status = static_cast<int>(status);
    return std::move(received_);
  }

 private:
  template <class Value>
  void set(CURLoption option, Value value) {
    if (const auto code = curl_easy_setopt(easy_.get(), option, value); code != CURLE_OK)
      refused_option_ = code;
  }

  void set_connection(const target_url& url) {
    set(CURLOPT_URL, sent_.url.c_str());
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_USERAGENT, "troupe");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);  // a cancellation does not wait for a DNS lookup
    set(CURLOPT_OPENSOCKETFUNCTION, open_socket);
    set(CURLOPT_TIMEOUT_MS, long{sent_.timeout.count()});
    set(CURLOPT_CONNECTTIMEOUT_MS, long{sent_.connect_timeout.count()});
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, long{sent_.stall_timeout.count()});
    if (!sent_.may_use_proxy || is_loopback_host(url.host))
      set(CURLOPT_PROXY, "");
    set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_HEADERFUNCTION, on_header);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_WRITEFUNCTION, on_body);
    set(CURLOPT_WRITEDATA, this);
  }

  void set_tls(const std::string& ca_file) {
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(CURLOPT_SSL_CTX_FUNCTION, prepare_tls);
    if (!ca_file.empty()) {
      set(CURLOPT_CAINFO, ca_file.c_str());
      set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
      return;
    }
    // OpenSSL reads these for every other connection of the program; libcurl does not.
    if (const char* file = std::getenv("SSL_CERT_FILE"); file != nullptr && *file != '\0')
      set(CURLOPT_CAINFO, file);
    if (const char* path = std::getenv("SSL_CERT_DIR"); path != nullptr && *path != '\0')
      set(CURLOPT_CAPATH, path);
  }

  result<void> set_headers() {
    for (const auto& [name, value] : sent_.headers) {
      if (!is_token(name) || !is_field_value(value))
        return failure{errc::failed, fmt::format("invalid character in the header {}", name)};
      const auto line = value.empty() ? name + ";" : name + ": " + value;
      auto* const longer = curl_slist_append(headers_.get(), line.c_str());
      if (longer == nullptr)
        return failure{errc::failed, "out of memory"};
      if (!headers_)
        headers_.reset(longer);
    }
    set(CURLOPT_HTTPHEADER, headers_.get());
    return {};
  }

  result<void> set_body() {
    set(CURLOPT_CUSTOMREQUEST, sent_.method.c_str());
    set(CURLOPT_NOBODY, sent_.method == "HEAD" ? 1L : 0L);
    if (!sent_.body_file.empty()) {
      file_.reset(std::fopen(sent_.body_file.c_str(), "rbe"));
      struct ::stat facts {};
      if (!file_ || ::fstat(::fileno(file_.get()), &facts) != 0)
        return failure{errc::failed, fmt::format("open {}: {}", sent_.body_file.string(),
                                                 std::generic_category().message(errno))};
      set(CURLOPT_UPLOAD, 1L);
      set(CURLOPT_READDATA, file_.get());
      set(CURLOPT_INFILESIZE_LARGE, curl_off_t{facts.st_size});
    } else if (!sent_.body.empty() || sent_.method == "POST" || sent_.method == "PUT") {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(sent_.body.size()));
      set(CURLOPT_POSTFIELDS, sent_.body.c_str());
    }
    return {};
  }

  // The multi interface, because only it can wait for another descriptor as well.
  result<void> transfer(int cancel_descriptor) {
    constexpr int poll_ms_max = 1000;
    curl_waitfd cancel{cancel_descriptor, CURL_WAIT_POLLIN, 0};
    auto state = curl_multi_add_handle(multi_.get(), easy_.get());
    for (int running = 1; state == CURLM_OK && running != 0;) {
      state = curl_multi_poll(multi_.get(), &cancel, cancel.fd < 0 ? 0 : 1, poll_ms_max, nullptr);
      if (cancel.revents != 0)
        return failure{errc::unavailable, "canceled"};
      if (state == CURLM_OK)
        state = curl_multi_perform(multi_.get(), &running);
    }
    int queued = 0;
    const auto* const done = curl_multi_info_read(multi_.get(), &queued);
    if (state != CURLM_OK || done == nullptr)
      return failure{errc::failed, curl_multi_strerror(state)};
    const auto code = done->data.result;
    if (code == CURLE_OK)
      return {};
    if (received_bytes_ > sent_.response_bytes_max)
      return failure{errc::failed,
                     fmt::format("the response exceeds {} bytes", sent_.response_bytes_max)};
    return failure{kind_of(code),
                   error_.front() != '\0' ? error_.data() : curl_easy_strerror(code)};
  }

  bool has_room_for(std::size_t bytes) {
    received_bytes_ += bytes;
    return received_bytes_ <= sent_.response_bytes_max;
  }

  static std::size_t on_header(char* data, std::size_t /*one*/, std::size_t size, void* to) {
    auto& self = *static_cast<exchange*>(to);
    const std::string_view line(data, size);
    if (!self.has_room_for(size))
      return 0;
    if (line.starts_with("HTTP/"))
      self.received_.headers.clear();  // those of an interim response
    else if (const auto colon = line.find(':'); colon != std::string_view::npos)
      self.received_.headers[folded(line.substr(0, colon))] = trimmed(line.substr(colon + 1));
    return size;
  }

  static std::size_t on_body(char* data, std::size_t /*one*/, std::size_t size, void* to) {
    auto& self = *static_cast<exchange*>(to);
    if (!self.has_room_for(size))
      return 0;
    self.received_.body.append(data, size);
    return size;
  }

  static void close_file(std::FILE* file) { std::fclose(file); }

  const request& sent_;
  response received_;
  std::size_t received_bytes_ = 0;
  CURLcode refused_option_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> error_{};
  owned<std::FILE, close_file> file_;
  owned<curl_slist, curl_slist_free_all> headers_;
  owned<CURLM, curl_multi_cleanup> multi_{curl_multi_init()};
  owned<CURL, curl_easy_cleanup> easy_{curl_easy_init()};
};

}  // namespace

result<response> curl_transport::send(const request& sent) const {
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (started != CURLE_OK)
    return failure{errc::failed, curl_easy_strerror(started)};
  const auto url = parse_target_url(sent.url);
  if (!url)
    return failure{errc::failed, url.error().detail};
  auto outcome = exchange(sent).run(*url, options_);
  if (!outcome)
    return failure{outcome.error().code, url->authority + ": " + outcome.error().detail};
  return outcome;
}

bool curl_transport::pause(std::chrono::milliseconds time) const {
  ::pollfd cancel{options_.cancel_descriptor, POLLIN, 0};
  const auto longest = std::chrono::milliseconds{std::numeric_limits<int>::max()};
  return ::poll(&cancel, 1, static_cast<int>(std::clamp(time, {}, longest).count())) <= 0;
}

bool is_loopback_host(std::string_view host) {
  const auto bytes = messages::ip_address_bytes(host);
  return host == "localhost" || (bytes.size() == 4 && bytes.front() == 127) ||
         bytes == messages::ip_address_bytes("::1");
}

}  // namespace troupe::actors::http_client
