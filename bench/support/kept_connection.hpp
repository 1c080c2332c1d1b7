// One HTTP request after the other on a connection that is kept. An answer that is not 200, or
// none, ends the program: a refusal is cheap and would pass for a good figure.
#pragma once

#include <string>

namespace troupe::bench {

class kept_connection {
 public:
  explicit kept_connection(int port);
  kept_connection(const kept_connection&) = delete;
  kept_connection& operator=(const kept_connection&) = delete;
  ~kept_connection();

  void send(const std::string& request) const;
  // Head and body, as they came.
  std::string receive() const;
  std::string ask(const std::string& request) const {
    send(request);
    return receive();
  }
  int descriptor() const { return descriptor_; }

 private:
  int descriptor_;
};

}  // namespace troupe::bench
