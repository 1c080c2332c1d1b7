// Reads certificates and private keys from PEM as people save it: any line ending, a byte order
// mark, UTF-16, indentation, text between the blocks. It never asks for a passphrase.
//
// An error starts with the path and names the cause. Its code is errc::io if the file cannot be
// read, and errc::bad_request if its content is wrong.
#pragma once

#include <string>
#include <vector>

#include "messages/ca/parts.hpp"
#include "messages/result.hpp"

namespace troupe::actors::net {

using certificate_list = std::vector<messages::certificates::certificate_ptr>;

struct pem_file {
  std::string path;
  std::string text;
};

messages::result<pem_file> read_pem_file(const std::string& path);

// At least one, in the order of the file.
messages::result<certificate_list> parse_certificates(const pem_file& file);

// Call it before threads share a certificate. OpenSSL would fill this cache in the first handshake,
// and publish it with an atomic that ThreadSanitizer cannot see.
void cache_extensions(X509* certificate);

// The first one.
messages::result<messages::certificates::key_ptr> parse_private_key(const pem_file& file);

// From all files, whatever their names. Subdirectories are searched too, but a file in one that
// holds no certificate is skipped: /etc/ssl/certs has a Java key store there.
messages::result<certificate_list> read_certificate_directory(const std::string& path);

}  // namespace troupe::actors::net
