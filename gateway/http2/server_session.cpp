#include "gateway/http2/server_session.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <nghttp2/nghttp2.h>

#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/ensure.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::http2 {

namespace {

// produce() stops at about this many bytes.
constexpr std::size_t batch_bytes = 64 << 10;
constexpr std::int32_t receive_window_bytes = 1 << 20;
constexpr std::size_t frame_header_bytes = 9;
// A redirect repeats the request's target, which may exceed nghttp2's default.
constexpr std::size_t sent_header_bytes_max = 1 << 20;

// RFC 9113, section 8.2.2.
constexpr auto connection_headers = std::to_array<std::string_view>(
    {"connection", "keep-alive", "proxy-connection", "te", "transfer-encoding", "upgrade"});

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// nghttp2 does not change them.
std::uint8_t* as_bytes(std::string_view text) {
  return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
}

// HTTP/1.1 ignores blanks around a value, and HTTP/2 forbids them.
std::string_view trim_value(std::string_view value) {
  value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
  return value.substr(0, value.find_last_not_of(" \t") + 1);
}

bool is_valid_field(std::string_view name, std::string_view value) {
  return nghttp2_check_header_name(as_bytes(name), name.size()) != 0 &&
         nghttp2_check_header_value(as_bytes(value), value.size()) != 0;
}

// Views of `fields`. nghttp2 copies them, with the names in lower case.
std::vector<nghttp2_nv> to_native(const header_fields& fields) {
  std::vector<nghttp2_nv> all;
  all.reserve(fields.size());
  for (const auto& [name, given] : fields) {
    const auto lower = messages::folded(name);
    const auto value = trim_value(given);
    if (is_valid_field(lower, value) && std::ranges::count(connection_headers, lower) == 0)
      all.push_back(
          {as_bytes(name), as_bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  return all;
}

// No exception may pass through nghttp2. This error ends the session.
template <auto callback>
struct isolated_callback;

template <class Result, class... Arguments, Result (*callback)(Arguments...)>
struct isolated_callback<callback> {
  static Result call(Arguments... arguments) {
    Result outcome{};
    return actors::completes(actors::fault_area::http2, "a frame",
                             [&] { outcome = callback(arguments...); })
               ? outcome
               : Result{NGHTTP2_ERR_CALLBACK_FAILURE};
  }
};

}  // namespace

struct server_session::callbacks {
  static server_session& of(void* self) { return *static_cast<server_session*>(self); }
  static bool is_open(nghttp2_session* native, stream_id id) {
    return nghttp2_session_get_stream_user_data(native, id) != nullptr;
  }

  static int on_begin_frame(nghttp2_session* /*native*/, const nghttp2_frame_hd* head, void* self) {
    auto& session = of(self);
    session.continuations_ = head->type == NGHTTP2_CONTINUATION ? session.continuations_ + 1 : 0;
    if (session.continuations_ > session.options_.continuations_max && !session.is_flooded_) {
      session.on_limit(limit::continuations);
      session.refuse_flood();
    }
    return 0;
  }

  static int on_begin_headers(nghttp2_session* native, const nghttp2_frame* frame, void* self) {
    auto& session = of(self);
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST || session.is_going_away_)
      return 0;
    nghttp2_session_set_stream_user_data(native, frame->hd.stream_id, self);
    ++session.open_streams_;
    session.on_stream_open(frame->hd.stream_id);
    return 0;
  }

  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int on_header(nghttp2_session* native, const nghttp2_frame* frame, nghttp2_rcbuf* name,
                       nghttp2_rcbuf* value, std::uint8_t /*flags*/, void* self) {
    const auto text = [](nghttp2_rcbuf* buffer) {
      const auto bytes = nghttp2_rcbuf_get_buf(buffer);
      return as_text(bytes.base, bytes.len);
    };
    const auto id = frame->hd.stream_id;
    if (!of(self).options_.validates_messages && !is_valid_field(text(name), text(value))) {
      nghttp2_submit_rst_stream(native, NGHTTP2_FLAG_NONE, id, NGHTTP2_PROTOCOL_ERROR);
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    if (frame->headers.cat == NGHTTP2_HCAT_REQUEST && is_open(native, id))
      of(self).on_header(id, text(name), trim_value(text(value)));
    return 0;
  }

  // Otherwise a token with a control character would be dropped, and the request be anonymous.
  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int on_invalid_header(nghttp2_session* /*native*/, const nghttp2_frame* /*frame*/,
                               nghttp2_rcbuf* /*name*/, nghttp2_rcbuf* /*value*/,
                               std::uint8_t /*flags*/, void* /*self*/) {
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }

  static int on_frame(nghttp2_session* native, const nghttp2_frame* frame, void* self) {
    auto& session = of(self);
    session.is_established_ = true;
    const auto& head = frame->hd;
    if (!is_open(native, head.stream_id) || session.is_flooded_ ||
        (head.type != NGHTTP2_HEADERS && head.type != NGHTTP2_DATA))
      return 0;
    if (head.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
      session.on_headers_end(head.stream_id);
    if ((head.flags & NGHTTP2_FLAG_END_STREAM) != 0)
      session.on_half_close(head.stream_id);
    return 0;
  }

  static int on_invalid_frame(nghttp2_session* native, const nghttp2_frame* frame, int /*why*/,
                              void* self) {
    auto& session = of(self);
    if (frame->hd.type != NGHTTP2_HEADERS || is_open(native, frame->hd.stream_id))
      return 0;
    if (session.open_streams_ >= session.options_.streams_max)
      session.on_limit(limit::streams);
    session.count_reset();
    return 0;
  }

  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int on_data(nghttp2_session* native, std::uint8_t /*flags*/, std::int32_t id,
                     const std::uint8_t* data, std::size_t size, void* self) {
    if (is_open(native, id))
      of(self).on_data(id, as_text(data, size));
    return 0;
  }

  static int on_frame_sent(nghttp2_session* native, const nghttp2_frame* frame, void* self) {
    const auto& head = frame->hd;
    if ((head.type == NGHTTP2_HEADERS || head.type == NGHTTP2_DATA) &&
        (head.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
        nghttp2_session_get_stream_remote_close(native, head.stream_id) == 0)
      of(self).on_early_response(head.stream_id);
    return 0;
  }

  static int on_stream_close(nghttp2_session* native, std::int32_t id, std::uint32_t /*code*/,
                             void* self) {
    if (is_open(native, id)) {
      --of(self).open_streams_;
      of(self).on_stream_close(id);
    }
    return 0;
  }

  // Only says how much there is: write_data() copies it, so nghttp2's frame buffer stays untouched.
  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static ssize_t measure_data(nghttp2_session* /*native*/, std::int32_t id,
                              std::uint8_t* /*buffer*/, std::size_t room, std::uint32_t* flags,
                              nghttp2_data_source* /*source*/, void* self) {
    const auto part = of(self).next_body_part(id);
    if (part.bytes == 0 && part.then == followed_by::more)
      return NGHTTP2_ERR_DEFERRED;
    if (part.bytes > 0)
      *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (part.bytes <= room && part.then != followed_by::more)
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (part.then == followed_by::trailers)
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    return static_cast<ssize_t>(std::min(room, part.bytes));
  }

  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int write_data(nghttp2_session* /*native*/, nghttp2_frame* frame, const std::uint8_t* head,
                        std::size_t size, nghttp2_data_source* /*source*/, void* self) {
    auto& output = *of(self).output_;
    output.append(as_text(head, frame_header_bytes));
    of(self).take_body(frame->hd.stream_id, size, output);
    return output.size() < batch_bytes ? 0 : NGHTTP2_ERR_PAUSE;
  }

  static nghttp2_session* make_session(server_session& self) {
    nghttp2_session_callbacks* all = nullptr;
    nghttp2_option* options = nullptr;
    messages::ensure(nghttp2_session_callbacks_new(&all) == 0 && nghttp2_option_new(&options) == 0);
    nghttp2_session_callbacks_set_on_begin_frame_callback(all,
                                                          isolated_callback<on_begin_frame>::call);
    nghttp2_session_callbacks_set_on_begin_headers_callback(
        all, isolated_callback<on_begin_headers>::call);
    nghttp2_session_callbacks_set_on_header_callback2(all, isolated_callback<on_header>::call);
    nghttp2_session_callbacks_set_on_invalid_header_callback2(
        all, isolated_callback<on_invalid_header>::call);
    nghttp2_session_callbacks_set_on_frame_recv_callback(all, isolated_callback<on_frame>::call);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(
        all, isolated_callback<on_invalid_frame>::call);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all,
                                                              isolated_callback<on_data>::call);
    nghttp2_session_callbacks_set_on_frame_send_callback(all,
                                                         isolated_callback<on_frame_sent>::call);
    nghttp2_session_callbacks_set_on_stream_close_callback(
        all, isolated_callback<on_stream_close>::call);
    nghttp2_session_callbacks_set_send_data_callback(all, isolated_callback<write_data>::call);
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_option_set_max_deflate_dynamic_table_size(options, 0);
    nghttp2_option_set_max_send_header_block_length(options, sent_header_bytes_max);
    nghttp2_option_set_no_http_messaging(options, self.options_.validates_messages ? 0 : 1);
    nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(options, 1);
    nghttp2_session* made = nullptr;
    messages::ensure(nghttp2_session_server_new2(&made, all, &self, options) == 0);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(all);
    return made;
  }
};

server_session::server_session(const session_options& options)
    : options_(options),
      native_(callbacks::make_session(*this)),
      resets_(options.resets_per_second_max, options.resets_burst_max) {
  const auto settings = std::to_array<nghttp2_settings_entry>({
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, options.streams_max},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, options.header_bytes_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, receive_window_bytes},
      {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
  });
  nghttp2_submit_settings(native_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(native_, NGHTTP2_FLAG_NONE, 0, receive_window_bytes);
}

server_session::~server_session() {
  nghttp2_session_del(native_);
}

void server_session::receive(std::string_view bytes) {
  const auto* const data = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (!has_failed_ && !is_flooded_ && nghttp2_session_mem_recv(native_, data, bytes.size()) < 0)
    has_failed_ = true;
}

void server_session::produce(std::string& output) {
  if (is_over())
    return;
  before_produce();
  output_ = &output;
  while (output.size() < batch_bytes) {
    const std::uint8_t* data = nullptr;
    const auto size = nghttp2_session_mem_send(native_, &data);
    has_failed_ = size < 0;
    if (size <= 0)
      break;
    output.append(as_text(data, static_cast<std::size_t>(size)));
  }
  output_ = nullptr;
}

bool server_session::is_over() const {
  return has_failed_ ||
         (nghttp2_session_want_read(native_) == 0 && nghttp2_session_want_write(native_) == 0);
}

void server_session::send_continue(stream_id id) {
  const auto all = to_native({{":status", "100"}});
  nghttp2_submit_headers(native_, NGHTTP2_FLAG_NONE, id, nullptr, all.data(), all.size(), nullptr);
}

void server_session::send_response(stream_id id, const header_fields& fields, bool has_body) {
  // Streams take turns, so that a download does not hold up other responses.
  const nghttp2_extpri in_turns{.urgency = NGHTTP2_EXTPRI_DEFAULT_URGENCY, .inc = 1};
  nghttp2_session_change_extpri_stream_priority(native_, id, &in_turns, 1);
  const auto all = to_native(fields);
  const nghttp2_data_provider body{{}, isolated_callback<callbacks::measure_data>::call};
  if (nghttp2_submit_response(native_, id, all.data(), all.size(), has_body ? &body : nullptr) != 0)
    reset_stream(id, error_code::internal);
}

void server_session::send_trailers(stream_id id, const header_fields& fields) {
  const auto all = to_native(fields);
  if (nghttp2_submit_trailer(native_, id, all.data(), all.size()) != 0)
    reset_stream(id, error_code::internal);
}

void server_session::resume_body(stream_id id) {
  nghttp2_session_resume_data(native_, id);
}

void server_session::reset_stream(stream_id id, error_code why) {
  nghttp2_submit_rst_stream(native_, NGHTTP2_FLAG_NONE, id, static_cast<std::uint32_t>(why));
}

void server_session::ping() {
  nghttp2_submit_ping(native_, NGHTTP2_FLAG_NONE, nullptr);
}

void server_session::go_away(error_code why) {
  if (is_over() || std::exchange(is_going_away_, true))
    return;
  nghttp2_submit_goaway(native_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(native_),
                        static_cast<std::uint32_t>(why), nullptr, 0);
}

void server_session::count_reset() {
  if (!is_going_away_ && !resets_.take(actors::steady_now()))
    on_limit(limit::resets);
}

void server_session::refuse_flood() {
  is_flooded_ = is_going_away_ = true;
  nghttp2_session_terminate_session(native_, NGHTTP2_ENHANCE_YOUR_CALM);
}

}  // namespace troupe::gateway::http2
