// SHA-256 of bytes that come in pieces.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <openssl/evp.h>

#include "messages/ensure.hpp"
#include "messages/text/hex.hpp"
#include "storage/lmdb/key.hpp"

namespace troupe::storage {

class running_digest {
 public:
  running_digest() : hash_(EVP_MD_CTX_new(), &EVP_MD_CTX_free) {
    messages::ensure(hash_ && EVP_DigestInit_ex(hash_.get(), EVP_sha256(), nullptr) == 1);
  }

  void add(std::string_view bytes) { EVP_DigestUpdate(hash_.get(), bytes.data(), bytes.size()); }
  // In hexadecimal digits; once.
  std::string text() {
    sha256_digest sum{};
    EVP_DigestFinal_ex(hash_.get(), sum.data(), nullptr);
    return messages::to_hex({reinterpret_cast<const char*>(sum.data()), sum.size()});
  }

 private:
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> hash_;
};

}  // namespace troupe::storage
