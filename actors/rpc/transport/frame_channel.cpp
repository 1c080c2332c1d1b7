#include "actors/rpc/transport/frame_channel.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "actors/net/async_stream.hpp"
#include "actors/rpc/transport/frame_delta.hpp"
#include "actors/runtime/isolation.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::link {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// As much is read at once as most turns bring; room for a large frame is given back after it.
constexpr std::size_t read_bytes = std::size_t{64} << 10;
constexpr std::size_t kept_bytes = std::size_t{256} << 10;
// Then others on this thread have their turn.
constexpr int reads_a_turn = 8;

// A channel holds buffers only while they contain something. Otherwise it borrows its thread's, so
// that thousands of idle connections cost none.
struct spare_buffers {
  std::vector<char> incoming;
  std::string outgoing;
  messages::LinkFrame frame;
};
thread_local spare_buffers spare;

template <class Buffer>
void give_back(Buffer& used, Buffer& to) {
  if (used.capacity() <= kept_bytes && used.capacity() > to.capacity())
    used.swap(to);
  Buffer().swap(used);
}

std::size_t length_of(const char* header) {
  std::size_t length = 0;
  for (std::size_t i = 0; i < frame_header_bytes; ++i)
    length = length << 8 | static_cast<unsigned char>(header[i]);
  return length;
}

void append_length(std::size_t length, std::string& to) {
  for (std::size_t i = frame_header_bytes; i-- > 0;)
    to.push_back(static_cast<char>(length >> 8 * i & 0xff));
}

}  // namespace

class frame_channel::parts : public std::enable_shared_from_this<parts> {
 public:
  parts(asio::io_context& io, std::unique_ptr<net::byte_stream> stream, frame_limits limits,
        needs what)
      : limits_(limits), needs_(std::move(what)), stream_(io, std::move(stream)) {}

  void start() { wait_to_read(); }
  void set_handlers(needs what) { needs_ = std::move(what); }

  void close() {
    is_closed_ = true;
    stream_.close();
    if (!is_telling_)
      needs_ = {};
  }

  void send(messages::LinkFrame& frame) {
    if (!stream_.is_open())
      return;
    sent_.encode(frame);
    const auto bytes = frame.ByteSizeLong();
    if (bytes > limits_.frame_bytes_max)
      messages::limit_reached<"link_frame_bytes_max">();
    else if (unsent() + bytes > limits_.unsent_bytes_max)
      messages::limit_reached<"link_unsent_bytes_max">();
    if (bytes > limits_.frame_bytes_max || unsent() + bytes > limits_.unsent_bytes_max)
      return end(bytes > limits_.frame_bytes_max ? "RPC frame is too large"
                                                 : "the peer is not reading: send buffer is full");
    if (outgoing_.empty())
      outgoing_.swap(spare.outgoing);
    append_length(bytes, outgoing_);
    const auto at = outgoing_.size();
    outgoing_.resize(at + bytes);
    frame.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(outgoing_.data() + at));
    if (!waits_to_write_)
      write();
  }

  bool is_backlogged() const { return waits_to_write_; }

 private:
  using outcome = net::byte_stream::outcome;

  std::size_t unsent() const { return outgoing_.size() - written_; }

  // -- writing -----------------------------------------------------------------

  void write() {
    while (stream_.is_open() && unsent() > 0) {
      const auto step = stream_.write({outgoing_.data() + written_, unsent()});
      if (step.what == outcome::ended)
        return end("EOF");
      if (step.what != outcome::done)
        return wait_to_write();
      written_ += step.bytes;
    }
    written_ = 0;
    outgoing_.clear();
    give_back(outgoing_, spare.outgoing);
  }

  void wait_to_write() {
    outgoing_.erase(0, std::exchange(written_, 0));
    waits_to_write_ = true;
    stream_.wait_to_write([self = shared_from_this()](const error_code& why) {
      self->waits_to_write_ = false;
      if (why)
        return;
      self->write();
      if (!self->waits_to_write_ && self->needs_.on_drained)
        self->needs_.on_drained();
    });
  }

  // -- reading -----------------------------------------------------------------

  void wait_to_read() {
    stream_.wait_to_read([self = shared_from_this()](const error_code& why) {
      if (why || completes(fault_area::rpc, "a connection", [&] { self->read(); }))
        return;
      self->end_telling();
      self->end("internal error");
    });
  }

  void read() {
    if (incoming_.empty())
      incoming_.swap(spare.incoming);
    for (int i = 0; i < reads_a_turn && stream_.is_open(); ++i) {
      // No more than has come already, whatever a length claims.
      const auto room = std::max(filled_ + read_bytes, std::min(wanted_, 2 * filled_));
      if (incoming_.size() < room)
        incoming_.resize(room);
      const auto step = stream_.read({incoming_.data() + filled_, incoming_.size() - filled_});
      if (step.what == outcome::ended)
        return end("EOF");
      if (step.what != outcome::done)
        break;
      const bool is_all = filled_ + step.bytes < incoming_.size() && !stream_->holds_unread();
      filled_ += step.bytes;
      take_frames();
      if (filled_ > 0 && needs_.on_progress)
        needs_.on_progress();
      if (is_all)
        break;
    }
    if (filled_ == 0)
      give_back(incoming_, spare.incoming);
    if (stream_.is_open())
      wait_to_read();
  }

  void take_frames() {
    std::size_t next = 0;
    wanted_ = 0;
    while (stream_.is_open() && filled_ - next >= frame_header_bytes) {
      const auto length = length_of(incoming_.data() + next);
      if (length > limits_.frame_bytes_max) {
        messages::limit_reached<"link_frame_bytes_max">();
        return end("RPC frame is too large");
      }
      if (filled_ - next - frame_header_bytes < length) {
        wanted_ = frame_header_bytes + length;
        break;
      }
      if (!spare.frame.ParseFromArray(incoming_.data() + next + frame_header_bytes,
                                      static_cast<int>(length)))
        return end("malformed RPC frame");
      next += frame_header_bytes + length;
      tell();
    }
    if (is_closed_)
      return;
    std::copy(incoming_.begin() + static_cast<std::ptrdiff_t>(next),
              incoming_.begin() + static_cast<std::ptrdiff_t>(filled_), incoming_.begin());
    filled_ -= next;
    if (wanted_ == 0 && incoming_.size() > kept_bytes) {
      incoming_.resize(filled_);
      incoming_.shrink_to_fit();
      messages::LinkFrame().Swap(&spare.frame);
    }
  }

  // The owner may close this channel meanwhile: what is being called must outlive that.
  void tell() {
    received_.decode(spare.frame);
    is_telling_ = true;
    needs_.on_frame(spare.frame);
    end_telling();
  }

  void end_telling() {
    is_telling_ = false;
    if (is_closed_)
      needs_ = {};
  }

  // -- the end -----------------------------------------------------------------

  // The owner is told in a turn of its own: it may be in the midst of sending.
  void end(const std::string& why) {
    if (!stream_.is_open())
      return;
    stream_.close();
    asio::post(stream_.get_executor(), [self = shared_from_this(), why] {
      if (const auto tell = std::exchange(self->needs_, {}).on_end)
        tell(why);
    });
  }

  const frame_limits limits_;
  needs needs_;
  net::async_stream stream_;  // closed: ended
  frame_delta sent_;
  frame_delta received_;
  std::string outgoing_;
  std::size_t written_ = 0;  // of these
  bool waits_to_write_ = false;
  std::vector<char> incoming_;
  std::size_t filled_ = 0;  // of these
  std::size_t wanted_ = 0;  // by the frame that has begun; 0: its length is not known yet
  bool is_telling_ = false;
  bool is_closed_ = false;
};

frame_channel::frame_channel(asio::io_context& io, std::unique_ptr<net::byte_stream> stream,
                             frame_limits limits, needs what)
    : parts_(std::make_shared<parts>(io, std::move(stream), limits, std::move(what))) {
  parts_->start();
}

frame_channel::~frame_channel() {
  parts_->close();
}

void frame_channel::set_handlers(needs what) {
  parts_->set_handlers(std::move(what));
}

void frame_channel::send(messages::LinkFrame& frame) {
  parts_->send(frame);
}

bool frame_channel::is_backlogged() const {
  return parts_->is_backlogged();
}

}  // namespace troupe::actors::link
