// What stands for some bytes where they are compared.
#pragma once

#include <string>
#include <string_view>

#include <openssl/sha.h>

#include "messages/ensure.hpp"

namespace troupe::actors {

inline std::string sha256_digest_of(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  messages::ensure(SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                          reinterpret_cast<unsigned char*>(digest.data())) != nullptr);
  return digest;
}

}  // namespace troupe::actors
