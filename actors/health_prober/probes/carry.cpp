#include "actors/health_prober/probes/carry.hpp"

#include <array>
#include <string>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ssl/error.hpp>

#include "actors/system/go_words.hpp"

namespace troupe::actors {

namespace asio = boost::asio;

namespace {

// Writes beside the reading: a peer may answer, and close, before it has taken the whole request.
// Why a write failed is not asked: the reader finds the connection at its end too.
class sender : public std::enable_shared_from_this<sender> {
 public:
  sender(std::shared_ptr<probe_run> run, std::shared_ptr<byte_stream> stream)
      : run_(std::move(run)), stream_(std::move(stream)) {}

  void send(const std::string& bytes) {
    waiting_ += bytes;
    if (is_writing_ || waiting_.empty())
      return;
    is_writing_ = true;
    asio::co_spawn(run_->environment().io(), write(shared_from_this()), asio::detached);
  }

 private:
  static asio::awaitable<void> write(std::shared_ptr<sender> self) {
    while (!self->waiting_.empty()) {
      const auto bytes = std::exchange(self->waiting_, {});
      if (const auto error = co_await self->stream_->write(bytes))
        co_return;  // and nothing is written any more
    }
    self->is_writing_ = false;
  }

  std::shared_ptr<probe_run> run_;  // the socket is its own
  std::shared_ptr<byte_stream> stream_;
  std::string waiting_;
  bool is_writing_ = false;
};

}  // namespace

asio::awaitable<void> carry(std::shared_ptr<probe_run> run, std::shared_ptr<byte_stream> stream,
                            http_call& call, std::function<bool(http_response&)> take) {
  const auto sending = std::make_shared<sender>(run, stream);
  auto& response = call.response();
  std::array<char, 4096> piece{};
  for (;;) {
    sending->send(call.take_output());
    if (take(response) || response.is_over())
      co_return;
    const auto got = co_await stream->read_some(piece);
    if (got.error == asio::error::eof || got.error == asio::ssl::error::stream_truncated)
      call.receive_end();
    else if (got.error)
      response.error = go_stream_error("read tcp", run->peer(), got.error);
    else
      call.receive({piece.data(), got.bytes});
  }
}

}  // namespace troupe::actors
