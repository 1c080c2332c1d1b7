#include "actors/mesh/mesh_proxy/event_loop.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <sys/epoll.h>
#include <unistd.h>

#include "actors/runtime/line_writer.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/name_lookup.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr int events_at_once = 64;
constexpr std::chrono::milliseconds dedicated_turn{10};
constexpr std::chrono::seconds name_cache_time{5};
constexpr std::size_t cached_names_max = 4'096;
constexpr std::size_t queued_log_bytes_max = std::size_t{1} << 20;
constexpr std::chrono::hours timer_delay_max{24 * 365};

class loop_holder : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;

  explicit loop_holder(boost::asio::execution_context& context) : service(context) {}

  std::weak_ptr<event_loop> loop;

 private:
  void shutdown() override {}
};

// A line's first byte is its level.
void write_queued_lines(const std::vector<std::string>& lines) {
  for (const auto& line : lines) {
    const auto text = std::string_view(line).substr(1);
    log::write(static_cast<log_level>(line.front()), "{}", fmt::make_format_args(text));
  }
}

}  // namespace

struct event_loop::parts {
  struct cached_name {
    std::vector<std::string> addresses;
    time_point until;
  };

  explicit parts(boost::asio::io_context& io) : context(io), epoll(io), timer(io), names(io) {}

  boost::asio::io_context& context;
  boost::asio::posix::stream_descriptor epoll;
  boost::asio::steady_timer timer;
  name_lookup names;
  std::map<std::string, cached_name> name_cache;
  line_writer log_lines{queued_log_bytes_max, write_queued_lines};
};

std::shared_ptr<event_loop> event_loop::of(boost::asio::io_context& context) {
  auto& holder =
      boost::asio::use_service<loop_holder>(static_cast<boost::asio::execution_context&>(context));
  auto loop = holder.loop.lock();
  if (!loop)
    holder.loop = loop = std::make_shared<event_loop>(context);
  return loop;
}

event_loop::event_loop(boost::asio::io_context& context)
    : parts_(std::make_unique<parts>(context)) {}

event_loop::~event_loop() {
  parts_->log_lines.stop(std::chrono::milliseconds(250));
}

bool event_loop::watch(int descriptor, std::uint32_t events, event_watcher& watcher) {
  if (!parts_->epoll.is_open()) {
    const int made = ::epoll_create1(EPOLL_CLOEXEC);
    if (made < 0)
      return false;
    boost::system::error_code error;
    if (parts_->epoll.assign(made, error)) {
      ::close(made);
      errno = error.value();
      return false;
    }
    await_events();
  }
  if (slots_.size() <= static_cast<std::size_t>(descriptor))
    slots_.resize(descriptor + 1);
  auto& own = slots_[descriptor];
  own.watcher = &watcher;
  epoll_event event{events, {.u64 = (std::uint64_t{own.generation} << 32) | descriptor}};
  return ::epoll_ctl(parts_->epoll.native_handle(), EPOLL_CTL_ADD, descriptor, &event) == 0;
}

void event_loop::rearm(int descriptor, std::uint32_t events) {
  const std::uint64_t generation = slots_[descriptor].generation;
  epoll_event event{events, {.u64 = (generation << 32) | descriptor}};
  ::epoll_ctl(parts_->epoll.native_handle(), EPOLL_CTL_MOD, descriptor, &event);
}

void event_loop::unwatch(int descriptor) {
  ::epoll_ctl(parts_->epoll.native_handle(), EPOLL_CTL_DEL, descriptor, nullptr);
}

void event_loop::close(int descriptor) {
  if (static_cast<std::size_t>(descriptor) < slots_.size())
    slots_[descriptor] = {nullptr, slots_[descriptor].generation + 1};
  ::close(descriptor);
}

void event_loop::await_events() {
  parts_->epoll.async_wait(boost::asio::posix::descriptor_base::wait_read,
                           [weak = weak_from_this()](const boost::system::error_code& error) {
                             const auto self = weak.lock();
                             if (!self || error)
                               return;
                             const auto end = steady_now() + dedicated_turn;
                             bool had_events = self->dispatch(0);
                             while (self->is_dedicated_ && had_events && steady_now() < end)
                               had_events =
                                   self->dispatch(static_cast<int>(dedicated_turn.count()));
                             self->await_events();
                           });
}

bool event_loop::dispatch(int timeout_ms) {
  std::array<epoll_event, events_at_once> events;
  const int count =
      ::epoll_wait(parts_->epoll.native_handle(), events.data(), events_at_once, timeout_ms);
  for (int at = 0; at < count; ++at) {
    const std::uint64_t key = events[at].data.u64;
    const auto own = slots_[key & 0xffff'ffff];
    if (own.generation == key >> 32)
      own.watcher->on_events(events[at].events);
  }
  return count > 0;
}

void event_loop::await_timer() {
  if (timers_.empty() || timers_.begin()->first >= alarm_)
    return;
  alarm_ = timers_.begin()->first;
  parts_->timer.expires_at(alarm_);
  parts_->timer.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    if (const auto self = weak.lock(); self && !error)
      self->fire_timers();
  });
}

void event_loop::fire_timers() {
  const auto now = steady_now();
  alarm_ = time_point::min();  // timers that start meanwhile set no alarm
  while (!timers_.empty() && timers_.begin()->first <= now) {
    auto& due = *timers_.begin()->second;
    due.cancel();
    const auto on_expiry = due.on_expiry_;
    on_expiry();
  }
  alarm_ = time_point::max();
  await_timer();
}

void event_loop::post(std::function<void()> work) {
  boost::asio::post(parts_->context, std::move(work));
}

void event_loop::resolve(const std::string& host, resolved done) {
  const auto cached = parts_->name_cache.find(host);
  if (cached != parts_->name_cache.end() && steady_now() < cached->second.until) {
    post([done = std::move(done), addresses = cached->second.addresses] { done(addresses, {}); });
    return;
  }
  parts_->names.find(
      host, [weak = weak_from_this(), host, done = std::move(done)](const found_addresses& found) {
        const auto self = weak.lock();
        if (!self)
          return;
        if (found.error)
          return done({}, fmt::format("lookup {}: {}", host, found.error.message()));
        std::vector<std::string> addresses(found.list.size());
        std::ranges::transform(found.list, addresses.begin(),
                               [](const auto& address) { return address.to_string(); });
        auto& cache = self->parts_->name_cache;
        if (cache.size() >= cached_names_max)
          cache.clear();
        cache[host] = {addresses, steady_now() + name_cache_time};
        done(addresses, {});
      });
}

bool event_loop::log(log_level level, const std::string& line) {
  auto queued = static_cast<char>(level) + line;
  // Names come from registrations; none may start a line of its own.
  std::replace_if(
      queued.begin() + 1, queued.end(), [](unsigned char c) { return c < ' '; }, ' ');
  return parts_->log_lines.push(std::move(queued));
}

void loop_timer::start(std::chrono::nanoseconds delay) {
  cancel();
  const auto bounded = std::min<std::chrono::nanoseconds>(delay, timer_delay_max);
  place_ = loop_.timers_.emplace(steady_now() + bounded, this);
  loop_.await_timer();
}

void loop_timer::cancel() {
  if (place_)
    loop_.timers_.erase(*place_);
  place_.reset();
}

}  // namespace troupe::actors::mesh_proxy
