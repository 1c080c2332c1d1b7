// Addresses of names, for one io_context. Each name that is asked for has a thread of its own until
// it is answered: libc's lookup blocks for as long as a silent name server lets it, and a name that
// does must not hold up the others.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/system/error_code.hpp>

namespace troupe::actors {

struct found_addresses {
  std::vector<boost::asio::ip::address> list;  // best first, never empty without an error
  boost::system::error_code error;
};

// getaddrinfo(). Blocks.
found_addresses look_up_name(const std::string& host);

class name_lookup {
 public:
  // Must be safe to call from several threads, and after the name_lookup has gone.
  using blocking_function = std::function<found_addresses(const std::string& host)>;
  using done_function = std::function<void(const found_addresses&)>;

  static constexpr std::size_t threads_max = 256;  // names beyond wait for one that is answered

  explicit name_lookup(boost::asio::io_context& io, blocking_function look = look_up_name);
  ~name_lookup();  // who still waits is told nothing
  name_lookup(const name_lookup&) = delete;
  name_lookup& operator=(const name_lookup&) = delete;

  // `done` is called once, later, in the io_context. Who asks for a name that is being looked up
  // gets the same answer.
  void find(const std::string& host, done_function done);

 private:
  struct door;

  void start(const std::string& host);
  void on_found(const std::string& host, const found_addresses& found);

  boost::asio::io_context* io_;
  blocking_function look_;
  std::shared_ptr<door> door_;  // of the threads back to here
  std::map<std::string, std::vector<done_function>> asked_;
  std::deque<std::string> waiting_;  // for a thread
  std::size_t threads_ = 0;
};

}  // namespace troupe::actors
