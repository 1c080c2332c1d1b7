// Reads typed values from an auth method's Config with Consul's conversions: keys match in any
// case, a scalar stands for a list of one, and a list of objects (HCL blocks) for their union.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <google/protobuf/struct.pb.h>

namespace troupe::messages::auth {

// A write is refused for either kind. No text quotes a secret.
struct config_problems {
  std::vector<std::string> fatal;  // a restriction may be lost, so a stored method refuses logins
  std::vector<std::string> harmless;  // a stored method keeps working
};

class config_reader {
 public:
  // Both arguments must outlive the reader.
  config_reader(const google::protobuf::Struct& config, config_problems& problems);

  // An absent or null key gives an empty value. Each key can be read once.
  std::string text(const std::string& key);
  std::vector<std::string> list(const std::string& key);
  std::map<std::string, std::string> map(const std::string& key);
  bool flag(const std::string& key, bool if_absent);
  // A Go duration or a number of nanoseconds.
  std::chrono::nanoseconds duration(const std::string& key);

  void report_unread_keys();

 private:
  using value = google::protobuf::Value;
  struct entry {
    std::string key;
    const value* content;
  };

  const value* take(const std::string& key);
  std::string scalar(const value& from, const std::string& key);
  void report(const std::string& key, const std::string& problem);

  std::map<std::string, entry> unread_;  // by lowercase key
  config_problems& problems_;
};

}  // namespace troupe::messages::auth
