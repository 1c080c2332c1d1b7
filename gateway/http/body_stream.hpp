// A response's body that comes bit by bit, for as long as the client listens. The connection asks
// for more only once the client has taken what it was sent, so a source bounds what it keeps
// meanwhile. It knows neither sockets nor actors.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::gateway {

class body_stream {
 public:
  virtual ~body_stream() = default;  // the client is gone

  // Called once. `more` is to be called, on the connection's io_thread, when take() may have
  // something again after it gave nothing; never after this object's end.
  virtual void start(std::function<void()> more) = 0;
  // What there is to send; empty: nothing yet, or it has ended.
  virtual std::string take() = 0;
  // Asked before take(): a large piece that other streams send too. Null: there is none.
  virtual std::shared_ptr<const std::string> take_shared() { return nullptr; }
  // Whether anything follows on what was taken. broken: the client must see that something is
  // missing.
  enum class state : std::uint8_t { goes_on, ended, broken };
  virtual state now() const { return state::goes_on; }
  // A download, which a client that has half-closed still gets.
  virtual bool is_finite() const { return false; }
  // Sent in place of what was taken, and the last of all.
  virtual std::string last_word(std::string_view why) { return std::string(why) + "\n"; }
};

}  // namespace troupe::gateway
