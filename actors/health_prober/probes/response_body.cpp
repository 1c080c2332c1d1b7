#include "actors/health_prober/probes/response_body.hpp"

#include <array>

#include <zlib.h>

#include "messages/ensure.hpp"
#include "messages/limits/checks.hpp"

namespace troupe::actors {

struct response_body::unpacker {
  unpacker() {
    constexpr int window_bits_of_gzip = 15 + 16;
    messages::ensure(inflateInit2(&stream, window_bits_of_gzip) == Z_OK);
  }
  ~unpacker() { inflateEnd(&stream); }
  unpacker(const unpacker&) = delete;
  unpacker& operator=(const unpacker&) = delete;

  z_stream stream{};
};

void response_body::unpack() {
  unpacker_ = std::make_shared<unpacker>();
}

void response_body::keep(std::string_view piece) {
  output_.append(piece);
  start_.append(piece.substr(0, start_max_ - start_.size()));
}

bool response_body::append(std::string_view piece) {
  constexpr auto bytes_max = messages::limits::check_body_bytes_max;
  if (!unpacker_) {
    keep(piece);
    return output_.total() < bytes_max;
  }
  auto& stream = unpacker_->stream;
  // zlib's interface is not const but only reads.
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(piece.data()));
  stream.avail_in = static_cast<uInt>(piece.size());
  while (stream.avail_in > 0 && output_.total() < bytes_max) {
    std::array<char, 4096> unpacked{};
    stream.next_out = reinterpret_cast<Bytef*>(unpacked.data());
    stream.avail_out = static_cast<uInt>(unpacked.size());
    const int outcome = inflate(&stream, Z_NO_FLUSH);
    keep({unpacked.data(), unpacked.size() - stream.avail_out});
    is_corrupt_ = outcome != Z_OK && outcome != Z_STREAM_END;
    if (outcome != Z_OK)
      return false;
  }
  return output_.total() < bytes_max;
}

}  // namespace troupe::actors
