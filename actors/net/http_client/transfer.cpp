#include "actors/net/http_client/transfer.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <system_error>

#include <boost/system/error_code.hpp>
#include <curl/curl.h>
#include <fmt/core.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "actors/net/http_client/curl_events.hpp"
#include "actors/net/http_client/curl_handles.hpp"
#include "actors/net/http_client/curl_tls.hpp"
#include "actors/net/http_client/curl_transport.hpp"
#include "actors/system/go_words.hpp"
#include "actors/system/http_text.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/base64.hpp"

namespace troupe::actors::http_client {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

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

// libcurl parses the URL again. It gets only hosts with nothing to decode, map or split.
result<std::string> authority_for_curl(const target_url& url) {
  const bool is_ipv6 = url.host.find(':') != std::string::npos;
  const std::string_view symbols = is_ipv6 ? "-._:%" : "-._";
  const auto odd = std::ranges::find_if(url.host, [symbols](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) == 0 &&
           symbols.find(c) == std::string_view::npos;
  });
  if (odd != url.host.end())
    return failure{errc::failed, fmt::format("invalid character \"{}\" in host name",
                                             percent_encoded({&*odd, 1}, "%\\"))};
  const auto host = is_ipv6 ? "[" + url.host + "]" : url.host;
  return url.scheme == "http" && url.port == "80" ? host : host + ":" + url.port;
}

result<std::string> proxy_for_curl(const target_url& proxy) {
  auto authority = authority_for_curl(proxy);
  if (!authority)
    return authority;
  // Go leaves name resolution to a SOCKS proxy.
  auto text = (proxy.scheme == "socks5" ? "socks5h" : proxy.scheme) + "://";
  if (!proxy.user_info.empty())
    text += percent_encoded(proxy.user_info, ":") + "@";
  return text + *authority;
}

std::string socket_address_text(const curl_sockaddr& address) {
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  ::getnameinfo(&address.addr, address.addrlen, host.data(), NI_MAXHOST, port.data(), NI_MAXSERV,
                NI_NUMERICHOST | NI_NUMERICSERV);
  return messages::host_port(host.data(), std::string(port.data()));
}

void close_upload_file(std::FILE* file) {
  std::fclose(file);
}

}  // namespace

// libcurl keeps pointers into it.
class transfer::state {
 public:
  state(request sent, target_url url, transfer_options options)
      : sent_(std::move(sent)), url_(std::move(url)), options_(std::move(options)) {}

  result<void> start() {
    if (!easy_)
      return failure{errc::failed, "libcurl did not start"};
    set_behavior();
    set_tls();
    for (const auto step : {&state::set_route, &state::set_headers, &state::set_body}) {
      if (auto done = (this->*step)(); !done)
        return done;
    }
    if (refused_option_ != CURLE_OK)
      return failure{errc::failed, curl_easy_strerror(refused_option_)};
    if (!events_.start(easy_.get()))
      return failure{errc::io, "out of file descriptors or memory"};
    return {};
  }

  result<void> restart(request sent) {
    auto url = parse_target_url(sent.url);
    if (!url || url->scheme != url_.scheme || url->authority != url_.authority)
      return failure{errc::failed, "the URL is not of the same server"};
    events_.stop();
    curl_easy_reset(easy_.get());
    headers_.reset();
    sent_ = std::move(sent);
    url_ = *std::move(url);
    received_ = {};
    received_bytes_ = 0;
    is_connected_ = has_head_ = is_stopped_ = false;
    error_ = {};
    return start();
  }

  int status() const { return received_.status; }
  int descriptor() const { return events_.descriptor(); }

  std::optional<result<response>> advance() {
    const auto code = events_.advance();
    if (!code)
      return std::nullopt;
    return outcome(*code);
  }

  std::string interruption_text(std::string_view cause) const {
    if (is_connected_ || first_address_.empty())
      return std::string(cause);
    return fmt::format("{}dial {}: {}", proxy_prefix(), first_address_, cause);
  }

 private:
  template <class Value>
  void set(CURLoption option, Value value) {
    if (const auto code = curl_easy_setopt(easy_.get(), option, value); code != CURLE_OK)
      refused_option_ = code;
  }

  void set_behavior() {
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_HTTP_VERSION,
        long{options_.may_use_http2 ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_1_1});
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);  // a cancellation does not wait for a DNS lookup
    set(CURLOPT_BUFFERSIZE, 64L * 1024);
    set(CURLOPT_TIMEOUT_MS, long{sent_.timeout.count()});
    set(CURLOPT_CONNECTTIMEOUT_MS, long{sent_.connect_timeout.count()});
    set(CURLOPT_LOW_SPEED_LIMIT, sent_.stall_timeout.count() > 0 ? 1L : 0L);
    set(CURLOPT_LOW_SPEED_TIME, long{sent_.stall_timeout.count()});
    set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_OPENSOCKETFUNCTION, open_socket);
    set(CURLOPT_OPENSOCKETDATA, this);
    set(CURLOPT_PREREQFUNCTION, on_connected);
    set(CURLOPT_PREREQDATA, this);
    set(CURLOPT_HEADERFUNCTION, on_header);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_WRITEFUNCTION, on_body);
    set(CURLOPT_WRITEDATA, this);
  }

  result<void> set_route() {
    const auto& path = options_.unix_socket;
    if (path.size() >= sizeof(sockaddr_un::sun_path))
      return failure{errc::io, fmt::format("dial unix {}: path is too long", path)};
    if (!path.empty())
      set(CURLOPT_UNIX_SOCKET_PATH, path.c_str());
    const auto authority = path.empty() ? authority_for_curl(url_) : std::string("localhost");
    if (!authority)
      return authority.error();
    set(CURLOPT_URL, (url_.scheme + "://" + *authority + url_.target).c_str());
    if (options_.proxy) {
      const auto proxy = proxy_for_curl(*options_.proxy);
      if (!proxy)
        return proxy.error();
      set(CURLOPT_PROXY, proxy->c_str());
      set(CURLOPT_NOPROXY, "");
    } else if (!sent_.may_use_proxy || is_loopback_host(url_.host)) {
      set(CURLOPT_PROXY, "");
    }
    return {};
  }

  void set_tls() {
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    if (options_.tls)
      return hand_over_tls();
    set(CURLOPT_SSL_CTX_FUNCTION, require_san_in_context);
    if (!options_.ca_file.empty()) {
      set(CURLOPT_CAINFO, options_.ca_file.c_str());
      set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
      return;
    }
    // OpenSSL reads these for every other connection of the program; libcurl does not.
    if (const char* file = std::getenv("SSL_CERT_FILE"); file != nullptr && *file != '\0')
      set(CURLOPT_CAINFO, file);
    if (const char* path = std::getenv("SSL_CERT_DIR"); path != nullptr && *path != '\0')
      set(CURLOPT_CAPATH, path);
  }

  void hand_over_tls() {
    std::vector<std::string> names;
    if (options_.proxy && options_.proxy->uses_tls())
      names.push_back(options_.proxy->host);
    if (url_.uses_tls())
      names.push_back(options_.server_name.empty() ? url_.host : options_.server_name);
    if (!handover_)  // an open connection points to it
      handover_.emplace(options_.tls, std::move(names));
    set(CURLOPT_SSL_CTX_FUNCTION, tls_handover::prepare);
    set(CURLOPT_SSL_CTX_DATA, &*handover_);
    for (const auto off :
         {CURLOPT_SSL_VERIFYPEER, CURLOPT_SSL_VERIFYHOST, CURLOPT_PROXY_SSL_VERIFYPEER,
          CURLOPT_PROXY_SSL_VERIFYHOST, CURLOPT_SSL_SESSIONID_CACHE})
      set(off, 0L);
    for (const auto none :
         {CURLOPT_CAINFO, CURLOPT_CAPATH, CURLOPT_PROXY_CAINFO, CURLOPT_PROXY_CAPATH})
      set(none, static_cast<const char*>(nullptr));
  }

  result<void> set_headers() {
    auto all = options_.headers;
    all.insert(all.end(), sent_.headers.begin(), sent_.headers.end());
    const auto lacks = [&all](std::string_view name) {
      return std::ranges::none_of(
          all, [name](const auto& each) { return folded(each.first) == folded(name); });
    };
    if (lacks("Host"))
      all.emplace_back("Host", url_.authority);
    if (lacks("Authorization") && !url_.user_info.empty())
      all.emplace_back("Authorization", basic_credentials(url_.user_info));
    for (const auto& [name, value] : all) {
      if (!is_token(name) || !is_field_value(value))
        return failure{errc::failed, fmt::format("invalid character in the header {}", name)};
      add_header_line(trimmed(value).empty() ? name + ";" : name + ": " + value);
    }
    for (const std::string name : {"Accept", "Content-Type", "Expect"}) {
      if (options_.imitates_go && lacks(name))
        add_header_line(name + ":");  // removes libcurl's default
    }
    if (!options_.imitates_go)
      set(CURLOPT_USERAGENT, "troupe");
    set(CURLOPT_HTTPHEADER, headers_.get());
    return {};
  }

  void add_header_line(const std::string& line) {
    auto* const longer = curl_slist_append(headers_.get(), line.c_str());
    if (longer == nullptr)
      refused_option_ = CURLE_OUT_OF_MEMORY;
    else if (!headers_)
      headers_.reset(longer);
  }

  result<void> set_body() {
    const auto& method = sent_.method;
    if (!is_token(method))
      return failure{errc::failed, "invalid character in the method"};
    set(CURLOPT_CUSTOMREQUEST, method.c_str());
    set(CURLOPT_NOBODY, method == "HEAD" ? 1L : 0L);
    if (!sent_.body_file.empty()) {
      file_.reset(std::fopen(sent_.body_file.c_str(), "rbe"));
      struct ::stat facts {};
      if (!file_ || ::fstat(::fileno(file_.get()), &facts) != 0)
        return failure{errc::failed, fmt::format("open {}: {}", sent_.body_file.string(),
                                                 std::generic_category().message(errno))};
      if (S_ISDIR(facts.st_mode))
        return failure{errc::failed, "is a directory"};
      set(CURLOPT_UPLOAD, 1L);
      set(CURLOPT_READDATA, file_.get());
      // A pipe has no size, and is sent in chunks.
      set(CURLOPT_INFILESIZE_LARGE, curl_off_t{S_ISREG(facts.st_mode) ? facts.st_size : -1});
    } else if (!sent_.body.empty() || method == "POST" || method == "PUT" || method == "PATCH") {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(sent_.body.size()));
      set(CURLOPT_POSTFIELDS, sent_.body.c_str());
    }
    return {};
  }

  long number(CURLINFO what) const {
    long value = 0;
    curl_easy_getinfo(easy_.get(), what, &value);
    return value;
  }

  result<response> outcome(CURLcode code) {
    if (code == CURLE_OK && !has_head_)
      code = CURLE_PARTIAL_FILE;  // libcurl accepts a head that breaks off
    const bool broke_off = code == CURLE_PARTIAL_FILE || code == CURLE_OPERATION_TIMEDOUT ||
                           (code == CURLE_RECV_ERROR && number(CURLINFO_OS_ERRNO) == ECONNRESET);
    if (code == CURLE_OK || is_stopped_ ||
        (broke_off && has_head_ && options_.accepts_partial_body))
      return std::move(received_);
    if (received_bytes_ > sent_.response_bytes_max)
      return failure{errc::failed,
                     fmt::format("the response exceeds {} bytes", sent_.response_bytes_max)};
    return failure{kind_of(code), options_.imitates_go ? go_text(code) : curl_text(code)};
  }

  std::string curl_text(CURLcode code) const {
    return error_.front() != '\0' ? error_.data() : curl_easy_strerror(code);
  }

  std::string_view proxy_prefix() const { return options_.proxy ? "proxyconnect tcp: " : ""; }

  std::string go_text(CURLcode code) const {
    if (handover_ && !handover_->error().empty())
      return handover_->error();
    const boost::system::error_code cause(static_cast<int>(number(CURLINFO_OS_ERRNO)),
                                          boost::system::system_category());
    switch (code) {
      case CURLE_COULDNT_RESOLVE_PROXY:
      case CURLE_COULDNT_RESOLVE_HOST:
        return fmt::format("{}dial tcp: lookup {}: no such host", proxy_prefix(),
                           options_.proxy.value_or(url_).host);
      case CURLE_COULDNT_CONNECT:
        return cause ? interruption_text(go_connect_words(cause)) : curl_text(code);
      case CURLE_OPERATION_TIMEDOUT:
        return interruption_text("i/o timeout");
      case CURLE_GOT_NOTHING:
        return "EOF";
      case CURLE_PARTIAL_FILE:
        return "unexpected EOF";
      case CURLE_SSL_CONNECT_ERROR:
        return cause ? go_words(cause) : "EOF";
      case CURLE_SEND_ERROR:
      case CURLE_RECV_ERROR:
        return cause ? go_words(cause) : curl_text(code);
      default:
        return curl_text(code);
    }
  }

  static curl_socket_t open_socket(void* to, curlsocktype /*purpose*/, curl_sockaddr* address) {
    auto& self = *static_cast<state*>(to);
    if (self.handover_)
      self.handover_->on_new_connection();
    if (self.first_address_.empty())
      self.first_address_ = address->family == AF_UNIX ? "unix " + self.options_.unix_socket
                                                       : "tcp " + socket_address_text(*address);
    // Script checks must not inherit the connection.
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }

  static int on_connected(void* to, char* /*peer*/, char* /*own*/, int /*peer_port*/,
                          int /*own_port*/) {
    auto& self = *static_cast<state*>(to);
    self.is_connected_ = true;
    return !self.handover_ || self.handover_->is_complete() ? CURL_PREREQFUNC_OK
                                                            : CURL_PREREQFUNC_ABORT;
  }

  bool has_room_for(std::size_t bytes) {
    received_bytes_ += bytes;
    return received_bytes_ <= sent_.response_bytes_max;
  }

  static std::size_t on_header(char* data, std::size_t /*one*/, std::size_t size, void* to) {
    auto& self = *static_cast<state*>(to);
    const auto line = trimmed({data, size});
    if (!self.has_room_for(size))
      return 0;
    if (self.has_head_)
      return size;  // a trailer
    if (line.starts_with("HTTP/")) {
      self.received_.headers.clear();  // those of an interim response
      self.received_.headers[status_line_key] = line.substr(line.find(' ') + 1);
    } else if (line.empty()) {
      self.received_.status = static_cast<int>(self.number(CURLINFO_RESPONSE_CODE));
      self.has_head_ = self.received_.status >= 200;
    } else if (const auto colon = line.find(':'); colon != std::string_view::npos) {
      self.received_.headers.emplace(folded(line.substr(0, colon)),
                                     trimmed(line.substr(colon + 1)));
    }
    return size;
  }

  static std::size_t on_body(char* data, std::size_t /*one*/, std::size_t size, void* to) {
    auto& self = *static_cast<state*>(to);
    if (!self.has_head_)
      return 0;
    if (self.options_.on_body) {
      self.is_stopped_ = !self.options_.on_body(self.received_, {data, size});
      return self.is_stopped_ ? 0 : size;
    }
    if (!self.has_room_for(size))
      return 0;
    self.received_.body.append(data, size);
    return size;
  }

  request sent_;
  target_url url_;
  transfer_options options_;
  response received_;
  std::size_t received_bytes_ = 0;
  std::string first_address_;  // "tcp 127.0.0.1:80"; Go reports the first that it tried
  bool is_connected_ = false;
  bool has_head_ = false;
  bool is_stopped_ = false;  // by on_body
  CURLcode refused_option_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> error_{};
  std::optional<tls_handover> handover_;
  owned<std::FILE, close_upload_file> file_;
  owned<curl_slist, curl_slist_free_all> headers_;
  owned<CURL, curl_easy_cleanup> easy_{curl_easy_init()};
  curl_events events_;  // last: closing the connection still uses the members above
};

result<std::unique_ptr<transfer>> transfer::start(request sent, transfer_options options) {
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (started != CURLE_OK)
    return failure{errc::failed, curl_easy_strerror(started)};
  auto url = parse_target_url(sent.url);
  if (!url)
    return failure{errc::failed, url.error().detail};
  auto made = std::make_unique<state>(std::move(sent), *std::move(url), std::move(options));
  if (auto done = made->start(); !done)
    return done.error();
  return std::unique_ptr<transfer>(new transfer(std::move(made)));
}

transfer::transfer(std::unique_ptr<state> started) : state_(std::move(started)) {}

transfer::~transfer() = default;

result<void> transfer::restart(request sent) {
  return state_->restart(std::move(sent));
}

int transfer::status() const {
  return state_->status();
}

int transfer::descriptor() const {
  return state_->descriptor();
}

std::optional<result<response>> transfer::advance() {
  return state_->advance();
}

std::string transfer::interruption_text(std::string_view cause) const {
  return state_->interruption_text(cause);
}

std::string url_text(const target_url& url) {
  return url.scheme + "://" + url.authority + url.target;
}

std::string basic_credentials(std::string_view user_info) {
  std::string text = "Basic ";
  messages::append_base64(text, user_info);
  return text;
}

}  // namespace troupe::actors::http_client
