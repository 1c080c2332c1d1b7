#include "gateway/grpc/http2_session.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include <nghttp2/nghttp2.h>

#include "actors/runtime/outside.hpp"
#include "gateway/grpc/limits.hpp"
#include "messages/ensure.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway::grpc {

namespace {

// produce() stops at about this many bytes.
constexpr std::size_t batch_bytes = 64 << 10;
constexpr std::int32_t receive_window_bytes = 1 << 20;
constexpr std::size_t frame_header_bytes = 9;

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// Views of its texts, which nghttp2 copies and does not change.
class header_list {
 public:
  void add(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    fields.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  void add_status(const status& how) {
    code_ = std::to_string(static_cast<int>(how.code));
    message_ = encode_status_message(how.message);
    add("grpc-status", code_);
    if (!message_.empty())
      add("grpc-message", message_);
  }

  std::vector<nghttp2_nv> fields;

 private:
  std::string code_;
  std::string message_;
};

}  // namespace

struct http2_session::callbacks {
  static http2_session& of(void* self) { return *static_cast<http2_session*>(self); }

  static int on_begin_frame(nghttp2_session* /*native*/, const nghttp2_frame_hd* head, void* self) {
    auto& session = of(self);
    session.continuations_ = head->type == NGHTTP2_CONTINUATION ? session.continuations_ + 1 : 0;
    if (session.continuations_ > limits::grpc_continuations_max && !session.is_flooded_) {
      messages::limit_reached<"grpc_continuations_max">();
      session.refuse_flood();
    }
    return 0;
  }

  static int on_begin_headers(nghttp2_session* /*native*/, const nghttp2_frame* frame, void* self) {
    auto& session = of(self);
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST || session.is_flooded_)
      return 0;
    session.streams_.try_emplace(frame->hd.stream_id, session.owner_,
                                 session.context_.pending_bytes, actors::steady_now());
    session.context_.streams->add(1);
    session.context_.calls->add();
    return 0;
  }

  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int on_header(nghttp2_session* /*native*/, const nghttp2_frame* frame, nghttp2_rcbuf* name,
                       nghttp2_rcbuf* value, std::uint8_t /*flags*/, void* self) {
    const auto text = [](nghttp2_rcbuf* buffer) {
      const auto bytes = nghttp2_rcbuf_get_buf(buffer);
      return as_text(bytes.base, bytes.len);
    };
    if (auto* found = of(self).find(frame->hd.stream_id))
      found->state.on_header(text(name), text(value));
    return 0;
  }

  // Otherwise a token with a control character would be dropped, and the call be anonymous.
  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int on_invalid_header(nghttp2_session* /*native*/, const nghttp2_frame* /*frame*/,
                               nghttp2_rcbuf* /*name*/, nghttp2_rcbuf* /*value*/,
                               std::uint8_t /*flags*/, void* /*self*/) {
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }

  static int on_frame(nghttp2_session* /*native*/, const nghttp2_frame* frame, void* self) {
    auto& session = of(self);
    session.is_established_ = true;
    const auto& head = frame->hd;
    auto* found = session.find(head.stream_id);
    if (found == nullptr || session.is_flooded_ ||
        (head.type != NGHTTP2_HEADERS && head.type != NGHTTP2_DATA))
      return 0;
    if (head.type == NGHTTP2_HEADERS)
      found->state.on_headers_end(session.context_.methods);
    if ((head.flags & NGHTTP2_FLAG_END_STREAM) != 0)
      found->state.on_half_close();
    return 0;
  }

  static int on_invalid_frame(nghttp2_session* /*native*/, const nghttp2_frame* frame, int /*why*/,
                              void* self) {
    auto& session = of(self);
    if (frame->hd.type != NGHTTP2_HEADERS || session.find(frame->hd.stream_id) != nullptr)
      return 0;
    if (session.streams_.size() >= limits::grpc_streams_max)
      messages::limit_reached<"grpc_streams_max">();
    session.count_reset();
    return 0;
  }

  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int on_data(nghttp2_session* /*native*/, std::uint8_t /*flags*/, std::int32_t id,
                     const std::uint8_t* data, std::size_t size, void* self) {
    if (auto* found = of(self).find(id))
      found->state.on_data(as_text(data, size));
    return 0;
  }

  // After the trailers, a client that is still sending is told to stop.
  static int on_frame_sent(nghttp2_session* native, const nghttp2_frame* frame, void* /*self*/) {
    const auto& head = frame->hd;
    if (head.type == NGHTTP2_HEADERS && (head.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
        nghttp2_session_get_stream_remote_close(native, head.stream_id) == 0)
      nghttp2_submit_rst_stream(native, NGHTTP2_FLAG_NONE, head.stream_id, NGHTTP2_NO_ERROR);
    return 0;
  }

  static int on_stream_close(nghttp2_session* /*native*/, std::int32_t id, std::uint32_t /*code*/,
                             void* self) {
    auto& session = of(self);
    const auto closed = session.streams_.extract(id);
    if (!closed)
      return 0;
    session.context_.streams->add(-1);
    const auto& outcome = closed.mapped().state.outcome();
    if (!outcome || outcome->code == status_code::deadline_exceeded)
      session.count_reset();
    return 0;
  }

  // Only says how much there is: write_data() copies it, so nghttp2's frame buffer stays untouched.
  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static ssize_t measure_data(nghttp2_session* native, std::int32_t id, std::uint8_t* /*buffer*/,
                              std::size_t room, std::uint32_t* flags, nghttp2_data_source* source,
                              void* /*self*/) {
    auto& from = *static_cast<stream*>(source->ptr);
    if (const auto unsent = from.state.unsent_bytes(); unsent > 0) {
      *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
      return static_cast<ssize_t>(std::min(room, unsent));
    }
    const auto& outcome = from.state.outcome();
    if (!outcome) {
      from.is_deferred = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    header_list trailers;
    trailers.add_status(*outcome);
    *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    return nghttp2_submit_trailer(native, id, trailers.fields.data(), trailers.fields.size()) == 0
               ? 0
               : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }

  // NOLINTNEXTLINE(readability-function-size): nghttp2's signature
  static int write_data(nghttp2_session* /*native*/, nghttp2_frame* /*frame*/,
                        const std::uint8_t* head, std::size_t size, nghttp2_data_source* source,
                        void* self) {
    auto& output = *of(self).output_;
    output.append(as_text(head, frame_header_bytes));
    static_cast<stream*>(source->ptr)->state.take_unsent(size, output);
    return output.size() < batch_bytes ? 0 : NGHTTP2_ERR_PAUSE;
  }

  static nghttp2_session* make_session(http2_session& self) {
    nghttp2_session_callbacks* all = nullptr;
    nghttp2_option* options = nullptr;
    messages::ensure(nghttp2_session_callbacks_new(&all) == 0 && nghttp2_option_new(&options) == 0);
    nghttp2_session_callbacks_set_on_begin_frame_callback(all, on_begin_frame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(all, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback2(all, on_header);
    nghttp2_session_callbacks_set_on_invalid_header_callback2(all, on_invalid_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(all, on_frame);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(all, on_invalid_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all, on_data);
    nghttp2_session_callbacks_set_on_frame_send_callback(all, on_frame_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(all, on_stream_close);
    nghttp2_session_callbacks_set_send_data_callback(all, write_data);
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_option_set_max_deflate_dynamic_table_size(options, 0);
    nghttp2_session* made = nullptr;
    messages::ensure(nghttp2_session_server_new2(&made, all, &self, options) == 0);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(all);
    return made;
  }
};

http2_session::http2_session(session_context& context, call_owner& owner)
    : context_(context),
      owner_(owner),
      native_(callbacks::make_session(*this)),
      resets_(limits::grpc_resets_per_second_max, limits::grpc_resets_burst_max) {
  const auto settings = std::to_array<nghttp2_settings_entry>({
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits::grpc_streams_max},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, limits::grpc_header_bytes_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, receive_window_bytes},
      {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
  });
  nghttp2_submit_settings(native_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(native_, NGHTTP2_FLAG_NONE, 0, receive_window_bytes);
}

http2_session::~http2_session() {
  nghttp2_session_del(native_);
  context_.streams->add(-static_cast<double>(streams_.size()));
}

void http2_session::receive(std::string_view bytes) {
  const auto* const data = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (!has_failed_ && !is_flooded_ && nghttp2_session_mem_recv(native_, data, bytes.size()) < 0)
    has_failed_ = true;
}

void http2_session::produce(std::string& output) {
  if (has_failed_)
    return;
  for (auto& [id, each] : streams_) {
    each.state.notify_handler();
    submit(id, each);
  }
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

void http2_session::submit(std::int32_t id, stream& of) {
  const auto& state = of.state;
  if (of.is_reset || !state.has_all_headers() || (state.unsent_bytes() == 0 && !state.outcome()))
    return;
  if (std::exchange(of.has_responded, true)) {
    if (std::exchange(of.is_deferred, false))
      nghttp2_session_resume_data(native_, id);
    return;
  }
  header_list headers;
  headers.add(":status", state.http_status());
  headers.add("content-type", "application/grpc");
  headers.add("grpc-accept-encoding", "identity");
  const bool is_trailers_only = state.unsent_bytes() == 0;
  if (const auto& outcome = state.outcome(); outcome && is_trailers_only)
    headers.add_status(*outcome);
  const nghttp2_data_provider body{{.ptr = &of}, callbacks::measure_data};
  nghttp2_submit_response(native_, id, headers.fields.data(), headers.fields.size(),
                          is_trailers_only ? nullptr : &body);
}

bool http2_session::is_over() const {
  return has_failed_ ||
         (nghttp2_session_want_read(native_) == 0 && nghttp2_session_want_write(native_) == 0);
}

time_point http2_session::next_deadline() const {
  auto first = time_point::max();
  for (const auto& [id, each] : streams_) {
    if (!each.is_reset)
      first = std::min(first, each.state.deadline());
  }
  return first;
}

void http2_session::expire_calls(time_point now) {
  for (auto& [id, each] : streams_) {
    if (each.is_reset || each.state.deadline() > now)
      continue;
    if (each.state.outcome()) {
      each.is_reset = true;
      nghttp2_submit_rst_stream(native_, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
    } else {
      each.state.expire();
    }
  }
}

void http2_session::ping() {
  nghttp2_submit_ping(native_, NGHTTP2_FLAG_NONE, nullptr);
}

void http2_session::shut_down() {
  for (auto& [id, each] : streams_)
    each.state.finish({status_code::unavailable, "the agent is shutting down"});
  nghttp2_submit_goaway(native_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(native_), NGHTTP2_NO_ERROR, nullptr,
                        0);
}

http2_session::stream* http2_session::find(std::int32_t id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : &found->second;
}

void http2_session::count_reset() {
  if (is_flooded_ || resets_.take(actors::steady_now()))
    return;
  messages::limit_reached<"grpc_resets_burst_max">();
  refuse_flood();
}

void http2_session::refuse_flood() {
  is_flooded_ = true;
  nghttp2_session_terminate_session(native_, NGHTTP2_ENHANCE_YOUR_CALM);
}

}  // namespace troupe::gateway::grpc
