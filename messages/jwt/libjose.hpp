// libjose and Jansson for C++. Private to this folder.
#pragma once

#include <memory>

#include <jansson.h>
#include <openssl/ec.h>
#include <openssl/evp.h>

extern "C" {
#include <jose/jws.h>
#include <jose/openssl.h>
}

namespace troupe::messages::jwt {

struct release {
  void operator()(json_t* json) const { json_decref(json); }
  void operator()(jose_cfg_t* config) const { jose_cfg_decref(config); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  void operator()(BIO* stream) const { BIO_free_all(stream); }
};
template <class T>
using owned = std::unique_ptr<T, release>;

// By default libjose prints its errors to stderr.
inline owned<jose_cfg_t> silent_config() {
  owned<jose_cfg_t> config(jose_cfg());
  if (config)
    jose_cfg_set_err_func(
        config.get(), [](void*, const char*, int, uint64_t, const char*, va_list) {}, nullptr);
  return config;
}

}  // namespace troupe::messages::jwt
