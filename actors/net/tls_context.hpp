// What one side of a TLS connection proves itself with, and whom it believes. Made of files; a
// reload makes a new one, and connections that are there keep the one they began with.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "messages/result.hpp"

struct ssl_ctx_st;

namespace troupe::actors::net {

enum class tls_side : std::uint8_t { accepts, dials };

// What is wanted of whoever connects.
enum class wanted_certificate : std::uint8_t { none, any_or_none, always };

// When a client trusts the operating system's root CAs.
enum class system_trust : std::uint8_t { without_other_cas, always, never };

struct tls_settings {
  std::string ca_file;           // of authorities, in PEM
  std::string ca_path;           // a directory tree of such files
  std::string more_authorities;  // the same, in PEM itself
  std::string cert_file;
  std::string key_file;
  std::string min_version = "TLSv1_2";
  std::string
      cipher_suites;  // by their names in RFC 8446 and its like, with commas; empty: all good ones
  wanted_certificate wanted = wanted_certificate::none;
  bool believes_anybody = false;  // who dials does not look at the certificate
  // SHA-256 of an authority's certificate, hex digits: that one alone is believed, and the other
  // side shows it. For who knows nothing else yet.
  std::string authority_fingerprint;
  system_trust system_roots = system_trust::without_other_cas;

  bool names_ca_files() const { return !ca_file.empty() || !ca_path.empty(); }
};

// Checks min_version and cipher_suites. Reads no file.
messages::result<void> check_tls_parameters(const tls_settings& settings);

// The certificate that a context presents.
struct presented_certificate {
  std::string file;
  std::int64_t not_before_unix_s = 0;
  std::int64_t not_after_unix_s = 0;
};

class tls_context {
 public:
  // An error names the setting, the file and the cause. Its code is errc::io if a file cannot be
  // read, else errc::bad_request.
  static messages::result<std::shared_ptr<const tls_context>> make(const tls_settings& settings,
                                                                   tls_side side);
  ~tls_context();
  tls_context(const tls_context&) = delete;
  tls_context& operator=(const tls_context&) = delete;

  ssl_ctx_st* native() const { return native_; }
  const std::optional<presented_certificate>& certificate() const { return certificate_; }

 private:
  explicit tls_context(ssl_ctx_st* native, std::string authority_fingerprint)
      : native_(native), authority_fingerprint_(std::move(authority_fingerprint)) {}

  ssl_ctx_st* native_;
  const std::string authority_fingerprint_;
  std::optional<presented_certificate> certificate_;
};

}  // namespace troupe::actors::net
