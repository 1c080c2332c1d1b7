// An authority of one's own, and certificates that it signs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/result.hpp"

namespace troupe::messages::certificates {

struct issued {
  std::string certificate;  // PEM
  std::string key;
};

struct authority_request {
  std::string common_name;
  std::int64_t not_before_unix_s = 0;
  std::int64_t days = 0;
  std::vector<std::string> only_names;  // it may sign for these and what is below them; empty: all
  std::string cluster_id;               // empty: none
};
result<issued> make_authority(const authority_request& wanted);

struct certificate_request {
  std::string common_name;
  std::vector<std::string> names;
  std::vector<std::string> addresses;
  bool for_servers = false;  // else it is for who connects alone
  std::int64_t not_before_unix_s = 0;
  std::int64_t days = 0;
};
// Fails for an authority that cannot be read, or a key that is not its own.
result<issued> sign_certificate(const issued& authority, const certificate_request& wanted);

}  // namespace troupe::messages::certificates
