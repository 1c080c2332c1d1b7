// A self-signed certificate, made anew for each test program.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ssl/context.hpp>
#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace troupe::actors {

class test_certificate {
 public:
  // `names`: alternative names as OpenSSL writes them; "": none.
  explicit test_certificate(const std::string& common_name = "test",
                            const std::string& names = "IP:127.0.0.1,DNS:db.example")
      : file_(testing::TempDir() + "health_ca_" + common_name + std::to_string(getpid()) + ".pem") {
    std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_EC_gen("P-256"), EVP_PKEY_free);
    std::unique_ptr<X509, decltype(&X509_free)> certificate(X509_new(), X509_free);
    X509* x = certificate.get();
    X509_set_version(x, 2);
    ASN1_INTEGER_set(X509_get_serialNumber(x), 1);
    X509_gmtime_adj(X509_getm_notBefore(x), -60);
    X509_gmtime_adj(X509_getm_notAfter(x), 3600);
    X509_set_pubkey(x, key.get());
    X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1,
                               0);
    X509_set_issuer_name(x, X509_get_subject_name(x));
    if (!names.empty()) {
      X509_EXTENSION* extension =
          X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, names.c_str());
      X509_add_ext(x, extension, -1);
      X509_EXTENSION_free(extension);
    }
    X509_sign(x, key.get(), EVP_sha256());

    std::unique_ptr<BIO, decltype(&BIO_free_all)> out(BIO_new(BIO_s_mem()), BIO_free_all);
    PEM_write_bio_X509(out.get(), x);
    PEM_write_bio_PrivateKey(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    char* data = nullptr;
    const auto size = BIO_get_mem_data(out.get(), &data);
    pem_.assign(data, static_cast<std::size_t>(size));
    std::FILE* file = std::fopen(file_.c_str(), "w");
    std::fwrite(pem_.data(), 1, pem_.size(), file);
    std::fclose(file);
  }
  ~test_certificate() { std::remove(file_.c_str()); }
  test_certificate(const test_certificate&) = delete;
  test_certificate& operator=(const test_certificate&) = delete;

  const std::string& file() const { return file_; }

  std::unique_ptr<boost::asio::ssl::context> server_context() const {
    auto context =
        std::make_unique<boost::asio::ssl::context>(boost::asio::ssl::context::tls_server);
    context->use_certificate_chain(boost::asio::buffer(pem_));
    context->use_private_key(boost::asio::buffer(pem_), boost::asio::ssl::context::pem);
    return context;
  }

 private:
  std::string file_;
  std::string pem_;
};

}  // namespace troupe::actors
