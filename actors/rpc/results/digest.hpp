// What stands for some bytes where they are compared.
#pragma once

#include <string>
#include <string_view>

#include <openssl/evp.h>
#include <openssl/sha.h>

#include "messages/ensure.hpp"

namespace troupe::actors {

inline std::string sha256_digest_of(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  // SHA256() would look the algorithm up on every call.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  messages::ensure(EVP_Digest(bytes.data(), bytes.size(),
                              reinterpret_cast<unsigned char*>(digest.data()), nullptr, algorithm,
                              nullptr) == 1);
  return digest;
}

}  // namespace troupe::actors
