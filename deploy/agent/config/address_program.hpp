// A program that prints where there are others to join: exec=PROGRAM ARGUMENTS. It is run without a
// shell, ends with 0, and prints IP addresses, ports behind them if need be, with blanks between
// them; on its standard error it says why it can't.
#pragma once

#include <string>
#include <vector>

#include "messages/result.hpp"

namespace troupe::agent {

class address_program {
 public:
  address_program();
  ~address_program();
  address_program(const address_program&) = delete;
  address_program& operator=(const address_program&) = delete;

  // Waits for the program, which is ended after half a minute. `command` without exec=.
  messages::result<std::vector<std::string>> ask(const std::string& command) const;

  // On any thread: whoever asks is answered at once, and the program killed.
  void stop();

 private:
  int stopped_;  // an eventfd; readable for good after stop()
};

}  // namespace troupe::agent
