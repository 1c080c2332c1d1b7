#include "actors/health_prober/probes/http2_call.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <vector>

#include <boost/beast/http/status.hpp>
#include <fmt/core.h>
#include <nghttp2/nghttp2.h>

#include "actors/system/http_text.hpp"
#include "messages/ensure.hpp"

namespace troupe::actors {

using messages::ensure;

namespace {

nghttp2_nv field(std::string_view name, std::string_view value) {
  // libnghttp2 copies both and does not write to them.
  return {reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
          reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())), name.size(),
          value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string_view bytes_view(const std::uint8_t* data, std::size_t bytes) {
  return {reinterpret_cast<const char*>(data), bytes};
}

// Of a connection and not of a message: RFC 9113, section 8.2.2.
bool is_of_connection(std::string_view name) {
  return name == "connection" || name == "proxy-connection" || name == "keep-alive" ||
         name == "transfer-encoding" || name == "upgrade";
}

// HTTP/2 sends no reason phrases: Go's client shows the usual ones.
std::string status_of(int code) {
  namespace http = boost::beast::http;
  const auto known = http::int_to_status(static_cast<unsigned>(code));
  const auto reason = known == http::status::unknown ? "" : http::obsolete_reason(known);
  return fmt::format("{} {}", code, std::string_view(reason.data(), reason.size()));
}

}  // namespace

struct http2_call::session {
  nghttp2_session* handle = nullptr;
  http_response* response = nullptr;
  std::string to_send;  // of the request's body
  std::size_t sent = 0;
  int code = 0;  // of the head that is being read
  bool is_ping = false;

  session(http_response& to, std::string body);
  ~session() { nghttp2_session_del(handle); }
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  nghttp2_data_provider request_body();

  int on_header(std::string_view name, std::string_view value) {
    if (name == ":status") {
      std::from_chars(value.data(), value.data() + value.size(), code);
      return 0;
    }
    if (code >= 100 && code <= 199)
      return 0;
    return response->add_header(name, value) ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
  }

  void on_headers_end() {
    if (response->code != 0 || code <= 199)
      return;
    response->code = code;
    response->status = status_of(code);
  }

  void on_pong() { response->is_complete = response->is_complete || is_ping; }

  void on_close(std::uint32_t why) {
    if (why == NGHTTP2_NO_ERROR)
      response->is_complete = true;
    else
      response->error = fmt::format("stream error: stream ID 1; {}", nghttp2_http2_strerror(why));
  }
};

// Opens libnghttp2's half; `to` and this object live as long.
http2_call::session::session(http_response& to, std::string body)
    : response(&to), to_send(std::move(body)) {
  nghttp2_session_callbacks* callbacks = nullptr;
  ensure(nghttp2_session_callbacks_new(&callbacks) == 0);
  nghttp2_session_callbacks_set_on_header_callback(
      callbacks,
      [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_bytes,
         const std::uint8_t* value, std::size_t value_bytes, std::uint8_t, void* self) {
        return static_cast<session*>(self)->on_header(bytes_view(name, name_bytes),
                                                      bytes_view(value, value_bytes));
      });
  nghttp2_session_callbacks_set_on_frame_recv_callback(
      callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
        if (frame->hd.type == NGHTTP2_HEADERS)
          static_cast<session*>(self)->on_headers_end();
        if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0)
          static_cast<session*>(self)->on_pong();
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      callbacks, [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data,
                    std::size_t bytes, void* self) {
        static_cast<session*>(self)->response->body.append(bytes_view(data, bytes));
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(
      callbacks, [](nghttp2_session*, std::int32_t, std::uint32_t why, void* self) {
        static_cast<session*>(self)->on_close(why);
        return 0;
      });
  ensure(nghttp2_session_client_new(&handle, callbacks, this) == 0);
  nghttp2_session_callbacks_del(callbacks);
}

// What libnghttp2 reads the request's body from.
nghttp2_data_provider http2_call::session::request_body() {
  nghttp2_data_provider provider{};
  provider.source.ptr = this;
  provider.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t* buffer,
                              std::size_t bytes_max, std::uint32_t* flags,
                              nghttp2_data_source* source, void*) -> ssize_t {
    auto& self = *static_cast<session*>(source->ptr);
    const std::size_t bytes = std::min(bytes_max, self.to_send.size() - self.sent);
    std::copy_n(self.to_send.begin() + static_cast<std::ptrdiff_t>(self.sent), bytes, buffer);
    self.sent += bytes;
    if (self.sent == self.to_send.size())
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(bytes);
  };
  return provider;
}

http2_call::http2_call(std::string body)
    : session_(std::make_unique<session>(response_, std::move(body))) {
  const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
  ensure(nghttp2_submit_settings(session_->handle, NGHTTP2_FLAG_NONE, &no_push, 1) == 0);
}

std::unique_ptr<http2_call> http2_call::ping() {
  std::unique_ptr<http2_call> call(new http2_call(std::string()));
  call->session_->is_ping = true;
  ensure(nghttp2_submit_ping(call->session_->handle, NGHTTP2_FLAG_NONE, nullptr) == 0);
  return call;
}

http2_call::http2_call(const http_request& request) : http2_call(request.body) {
  http_headers headers{{":method", request.method},
                       {":scheme", request.scheme},
                       {":authority", request.host},
                       {":path", request.target}};
  for (const auto& [name, value] : request.headers) {
    if (auto small = folded(name); !is_of_connection(small))
      headers.emplace_back(std::move(small), value);
  }
  if (!request.body.empty())
    headers.emplace_back("content-length", std::to_string(request.body.size()));
  std::vector<nghttp2_nv> fields;
  for (const auto& [name, value] : headers)
    fields.push_back(field(name, value));
  const auto body = session_->request_body();
  if (nghttp2_submit_request(session_->handle, nullptr, fields.data(), fields.size(),
                             request.body.empty() ? nullptr : &body, nullptr) <= 0)
    response_.error = "http2: the request cannot be sent";
}

http2_call::~http2_call() = default;

std::string http2_call::take_output() {
  std::string out;
  for (;;) {
    const std::uint8_t* data = nullptr;
    const ssize_t bytes = nghttp2_session_mem_send(session_->handle, &data);
    if (bytes <= 0)
      return out;
    out.append(bytes_view(data, static_cast<std::size_t>(bytes)));
  }
}

void http2_call::receive(std::string_view bytes) {
  const auto taken = nghttp2_session_mem_recv(
      session_->handle, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  if (response_.is_over())
    return;
  if (taken < 0) {
    response_.error = nghttp2_strerror(static_cast<int>(taken));
    return;
  }
  // A peer that says goodbye with the stream unfinished.
  if (nghttp2_session_want_read(session_->handle) == 0 &&
      nghttp2_session_want_write(session_->handle) == 0)
    response_.error = "http2: server sent GOAWAY and closed the connection";
}

void http2_call::receive_end() {
  if (!response_.is_over())
    response_.error = response_.code == 0 ? "EOF" : "unexpected EOF";
}

}  // namespace troupe::actors
