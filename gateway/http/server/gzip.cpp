#include "gateway/http/server/gzip.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <zlib.h>

#include "messages/ensure.hpp"
#include "messages/limits/http.hpp"

namespace troupe::gateway {

std::string gzip(std::string_view text) {
  const auto blocks = segment_compressor().compress(text, {});
  const auto trailer = gzip_checksum(text).trailer();
  std::string out;
  out.reserve(gzip_header.size() + blocks.size() + trailer.size());  // it may be kept
  out.append(gzip_header).append(blocks).append(trailer);
  return out;
}

void segment_compressor::end_stream::operator()(z_stream* stream) const {
  deflateEnd(stream);
  delete stream;
}

std::string segment_compressor::compress(std::string_view text, std::string_view before) {
  constexpr int window_bits_of_raw_deflate = -15;
  if (stream_) {
    deflateReset(stream_.get());
  } else {
    stream_.reset(new z_stream{});
    // Unlike malloc(), these reuse spare blocks.
    stream_->zalloc = [](void*, uInt count, uInt size) {
      return operator new (std::size_t{count} * size);
    };
    stream_->zfree = [](void*, void* block) { operator delete(block); };
    messages::ensure(deflateInit2(stream_.get(), Z_BEST_SPEED, Z_DEFLATED,
                                  window_bits_of_raw_deflate, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  }
  if (!before.empty())
    deflateSetDictionary(stream_.get(), reinterpret_cast<const Bytef*>(before.data()),
                         static_cast<uInt>(before.size()));
  stream_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream_->avail_in = static_cast<uInt>(text.size());
  std::string out;
  std::array<char, std::size_t{16} * 1024> buffer;
  do {
    stream_->next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream_->avail_out = buffer.size();
    deflate(stream_.get(), Z_SYNC_FLUSH);  // ends at a byte boundary
    out.append(buffer.data(), buffer.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
  out.shrink_to_fit();
  return out;
}

gzip_checksum::gzip_checksum(std::string_view text)
    : crc_(static_cast<std::uint32_t>(
          crc32_z(0, reinterpret_cast<const Bytef*>(text.data()), text.size()))),
      text_bytes_(text.size()) {}

void gzip_checksum::append(const gzip_checksum& next) {
  crc_ = static_cast<std::uint32_t>(
      crc32_combine(crc_, next.crc_, static_cast<z_off_t>(next.text_bytes_)));
  text_bytes_ += next.text_bytes_;
}

std::string gzip_checksum::trailer() const {
  std::string out{'\x03', '\0'};
  for (const auto word : {crc_, static_cast<std::uint32_t>(text_bytes_)}) {
    for (int shift = 0; shift < 32; shift += 8)
      out += static_cast<char>(word >> shift);
  }
  return out;
}

void pack(api_response& response, const api_request& request) {
  if (std::exchange(response.is_packed, true) || !request.takes_gzip ||
      response.body.size() < messages::limits::gzip_bytes_min)
    return;
  response.body = gzip(response.body);
  response.lines(gzip_encoding_line);
  if (!response.of_the_api)
    response.lines("Vary: Accept-Encoding\r\n");
}

bool takes_gzip(std::string_view accept_encoding) {
  while (!accept_encoding.empty()) {
    auto part = accept_encoding.substr(0, accept_encoding.find(','));
    accept_encoding.remove_prefix(std::min(accept_encoding.size(), part.size() + 1));
    part.remove_prefix(std::min(part.find_first_not_of(" \t"), part.size()));
    const auto name = part.substr(0, part.find_first_of(" \t;"));
    if (name != "gzip" && name != "*")
      continue;
    const auto weight = part.find("q=");
    // "q=0", "q=0.000": not acceptable.
    return weight == std::string_view::npos ||
           part.substr(weight + 2).find_first_not_of("0. \t") != std::string_view::npos;
  }
  return false;
}

}  // namespace troupe::gateway
