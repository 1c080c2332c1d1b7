// The certificate of a service or of an agent: the agent makes the key and asks, a server signs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/ca/connect.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::certificates {

struct leaf_request {
  std::string key;      // PEM; stays where it was made
  std::string request;  // PKCS#10, DER
};
// `kept_key`: PEM; empty: a new one. `names`: the DNS names that an ingress gateway asks for.
// Only Consul's servers read the rest.
result<leaf_request> make_leaf_request(const std::string& kept_key = {},
                                       const std::vector<std::string>& names = {},
                                       const std::string& uri = {},
                                       const std::vector<std::string>& addresses = {},
                                       const std::string& common_name = {});

// The DNS names that a CSR asks for. None unless it is an ingress gateway's: see ingress_names.hpp.
std::vector<std::string> ingress_names_of(const std::string& request);

// SHA-256 of the key that a request is for, which names who asks again. Empty: it is no request.
std::string key_of_request(const std::string& request);

struct leaf_terms {
  std::string uri;                          // who it is for
  std::vector<std::string> names = {};      // DNS, besides
  std::vector<std::string> addresses = {};  // IP; others are left out
  std::int64_t now_unix_s = 0;
  std::int64_t valid_s = 0;
  std::int64_t clock_slack_s = 60;
  std::vector<std::string> more_uris = {};
  bool server_only = false;  // it cannot authenticate a client
};
// By default good for both ends of a connection. Behind it stand the certificates that link its
// root to earlier ones. Fails with errc::bad_request for a request that nobody signed with its key,
// and with errc::failed once the CA has expired.
result<LeafCertificate> sign_leaf(const CaRoot& root, const std::string& request,
                                  const leaf_terms& terms);

// The URI subject alternative names of the first certificate in `pem`.
std::vector<std::string> uris_of(const std::string& pem);
std::vector<std::string> dns_names_of(const std::string& pem);

}  // namespace troupe::messages::certificates
