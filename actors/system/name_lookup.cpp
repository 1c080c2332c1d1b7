#include "actors/system/name_lookup.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "storage/lmdb/address_space.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

error_code lookup_error(int code) {
  switch (code) {
    case EAI_NONAME:
    case EAI_NODATA:
      return asio::error::host_not_found;
    case EAI_AGAIN:
      return asio::error::host_not_found_try_again;
    case EAI_MEMORY:
      return asio::error::no_memory;
    case EAI_SYSTEM:
      return {errno, boost::system::system_category()};
    default:
      return asio::error::no_recovery;
  }
}

asio::ip::address address_of(const sockaddr* from) {
  if (from->sa_family == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(from);
    return asio::ip::address_v4(ntohl(v4->sin_addr.s_addr));
  }
  const auto* v6 = reinterpret_cast<const sockaddr_in6*>(from);
  asio::ip::address_v6::bytes_type bytes;
  std::copy_n(v6->sin6_addr.s6_addr, bytes.size(), bytes.begin());
  return asio::ip::address_v6(bytes, v6->sin6_scope_id);
}

// Of the whole process, since its threads share one address space.
std::atomic<std::size_t> lookups_running{0};

bool has_address_space_for_lookup() {
  return lookups_running < storage::threads_within(storage::address_space_limit(), SIZE_MAX);
}

}  // namespace

found_addresses look_up_name(const std::string& host) {
  found_addresses found;
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;  // each address once
  addrinfo* list = nullptr;
  if (const int code = getaddrinfo(host.c_str(), nullptr, &hints, &list); code != 0) {
    found.error = lookup_error(code);
    return found;
  }
  for (const auto* each = list; each != nullptr; each = each->ai_next)
    found.list.push_back(address_of(each->ai_addr));
  freeaddrinfo(list);
  return found;
}

// The threads outlive the name_lookup, and the io_context, if a name server is silent for long.
struct name_lookup::door {
  std::mutex lock;
  name_lookup* owner = nullptr;  // null: gone
};

name_lookup::name_lookup(asio::io_context& io, blocking_function look)
    : io_(&io), look_(std::move(look)), door_(std::make_shared<door>()) {
  door_->owner = this;
}

name_lookup::~name_lookup() {
  const std::lock_guard held(door_->lock);
  door_->owner = nullptr;
}

void name_lookup::find(const std::string& host, done_function done) {
  auto& waiters = asked_[host];
  waiters.push_back(std::move(done));
  if (waiters.size() > 1)
    return;
  if (threads_ == 0 || (threads_ < threads_max && has_address_space_for_lookup()))
    start(host);
  else
    waiting_.push_back(host);
}

void name_lookup::start(const std::string& host) {
  auto work = [host, look = look_, door = door_] {
    auto found = look(host);
    --lookups_running;
    const std::lock_guard held(door->lock);
    if (door->owner == nullptr)
      return;
    asio::post(*door->owner->io_, [host, door, found = std::move(found)] {
      if (door->owner != nullptr)
        door->owner->on_found(host, found);
    });
  };
  ++threads_;
  ++lookups_running;
  try {
    std::thread(std::move(work)).detach();
  } catch (const std::system_error& why) {
    --lookups_running;
    found_addresses none;
    none.error = {why.code().value(), boost::system::system_category()};
    asio::post(*io_, [host, door = door_, none] {
      if (door->owner != nullptr)
        door->owner->on_found(host, none);
    });
  }
}

void name_lookup::on_found(const std::string& host, const found_addresses& found) {
  --threads_;
  if (!waiting_.empty()) {
    const auto next = std::move(waiting_.front());
    waiting_.pop_front();
    start(next);
  }
  const auto waiters = std::move(asked_.extract(host).mapped());
  for (const auto& done : waiters)
    done(found);
}

}  // namespace troupe::actors
