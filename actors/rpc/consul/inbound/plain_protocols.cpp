#include "actors/rpc/consul/inbound/plain_protocols.hpp"

#include <array>
#include <utility>

#include <nghttp2/nghttp2.h>

#include "actors/cluster_view/consul_callers.hpp"
#include "actors/rpc/consul/wire/values.hpp"
#include "messages/ensure.hpp"

namespace troupe::actors::consul {

namespace {

class grpc_refusal final : public plain_protocol {
 public:
  explicit grpc_refusal(unserved_handler on_unserved) : on_unserved_(std::move(on_unserved)) {
    nghttp2_session_callbacks* callbacks = nullptr;
    messages::ensure(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback2(callbacks, on_header);
    messages::ensure(nghttp2_session_server_new(&session_, callbacks, this) == 0);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry streams{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, streams_max};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &streams, 1);
  }
  ~grpc_refusal() override { nghttp2_session_del(session_); }
  grpc_refusal(const grpc_refusal&) = delete;
  grpc_refusal& operator=(const grpc_refusal&) = delete;

  bool receive(std::string_view bytes, messages::LinkFrame& /*frame*/) override {
    const auto* data = reinterpret_cast<const std::uint8_t*>(bytes.data());
    if (nghttp2_session_mem_recv(session_, data, bytes.size()) < 0)
      return false;
    produce();
    return true;
  }

  void ping() override {
    nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    produce();
  }

  bool is_over() const override { return nghttp2_session_want_read(session_) == 0; }

 private:
  static constexpr std::uint32_t streams_max = 100;

  static std::string_view text_in(nghttp2_rcbuf* buffer) {
    const auto bytes = nghttp2_rcbuf_get_buf(buffer);
    return {reinterpret_cast<const char*>(bytes.base), bytes.len};
  }

  static nghttp2_nv field(std::string_view name, std::string_view text) {
    const auto bytes = [](std::string_view of) {
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(of.data()));
    };
    return {bytes(name), bytes(text), name.size(), text.size(), NGHTTP2_NV_FLAG_NONE};
  }

  // NOLINTNEXTLINE(readability-function-size): nghttp2 sets the parameters
  static int on_header(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                       nghttp2_rcbuf* name, nghttp2_rcbuf* text, std::uint8_t /*flags*/,
                       void* self) {
    if (text_in(name) == ":path")
      static_cast<grpc_refusal*>(self)->refuse(frame->hd.stream_id, text_in(text));
    return 0;
  }

  void refuse(std::int32_t stream, std::string_view path) {
    const auto method = std::string(path.substr(path.rfind('/') + 1));
    const bool streams = method == "Subscribe";
    on_unserved_(streams ? consul_streaming : method);
    const std::array fields{
        field(":status", "200"), field("content-type", "application/grpc"),
        field("grpc-status", "12"),  // unimplemented
        field("grpc-message", streams ? "troupe's servers do not serve streaming: set "
                                        "use_streaming_backend = false on this Consul agent"
                                      : "troupe's servers do not serve gRPC to Consul's agents: "
                                        "send the request to a troupe agent")};
    nghttp2_submit_response(session_, stream, fields.data(), fields.size(), nullptr);
  }

  void produce() {
    const std::uint8_t* data = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &data)) > 0;)
      output.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
  }

  unserved_handler on_unserved_;
  nghttp2_session* session_ = nullptr;
};

// Consul reads the error only after its upload, so that is discarded until it ends.
class snapshot_refusal final : public plain_protocol {
 public:
  snapshot_refusal() {
    output = to_bytes(object({{"Error",
                               "troupe's servers do not serve snapshots to Consul's agents: send "
                               "the request to a troupe agent"}}));
  }

  bool receive(std::string_view /*bytes*/, messages::LinkFrame& /*frame*/) override { return true; }
};

}  // namespace

std::unique_ptr<plain_protocol> refuse_grpc_calls(unserved_handler on_unserved) {
  return std::make_unique<grpc_refusal>(std::move(on_unserved));
}

std::unique_ptr<plain_protocol> refuse_snapshot(const unserved_handler& on_unserved) {
  on_unserved("snapshots");
  return std::make_unique<snapshot_refusal>();
}

}  // namespace troupe::actors::consul
