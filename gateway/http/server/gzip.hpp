// Compression of response bodies. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"

struct z_stream_s;

namespace troupe::gateway {

inline constexpr std::string_view gzip_encoding_line = "Content-Encoding: gzip\r\n";

// In gzip's format (RFC 1952), at the fastest level: the link is rarely the bottleneck.
std::string gzip(std::string_view text);

// One gzip member can also be put together from this header, compressed segments and a trailer.
inline constexpr std::string_view gzip_header{"\x1f\x8b\x08\0\0\0\0\0\x04\x03", 10};

class segment_compressor {
 public:
  // Whole deflate blocks, none of them final. They are valid after any text that ends in `before`.
  std::string compress(std::string_view text, std::string_view before);

 private:
  struct end_stream {
    void operator()(z_stream_s* stream) const;
  };
  std::unique_ptr<z_stream_s, end_stream> stream_;  // made at the first use
};

class gzip_checksum {
 public:
  gzip_checksum() = default;
  explicit gzip_checksum(std::string_view text);

  void append(const gzip_checksum& next);
  // An empty final block, the CRC and the size.
  std::string trailer() const;

 private:
  std::uint32_t crc_ = 0;
  std::size_t text_bytes_ = 0;
};

// Whether an Accept-Encoding header takes gzip (RFC 9110, 12.5.3).
bool takes_gzip(std::string_view accept_encoding);

// Compresses the body if the client takes that and it is worth it. Once: the gateway does it for
// those that were not seen yet.
void pack(api_response& response, const api_request& request);

}  // namespace troupe::gateway
