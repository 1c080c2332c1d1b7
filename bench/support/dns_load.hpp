// A DNS load on loopback: one question after the other, by UDP.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "bench/support/load_client.hpp"

namespace troupe::bench {

struct dns_question {
  enum record : std::uint16_t { a = 1, ptr = 12, srv = 33 };

  std::string name;
  record type = a;
  std::uint16_t edns_bytes = 0;  // how large an answer may be; 0: without EDNS
  bool exists = true;            // another answer ends the program
};

load_report run_dns_load(int port, const dns_question& question, double seconds);

// One lookup of A records. Nothing if it fails or times out.
std::optional<bool> has_dns_records(int port, const std::string& name);

}  // namespace troupe::bench
