#include "actors/system/name_lookup.hpp"

#include <atomic>
#include <future>
#include <string>

#include <boost/asio/executor_work_guard.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

class name_lookup_test : public testing::Test {
 protected:
  // Answers at once, but for names that start with "silent": those when answer_silent() is called.
  found_addresses look(const std::string& host) {
    ++looked_;
    if (host.starts_with("silent"))
      silence_.wait();
    found_addresses found;
    found.list.push_back(boost::asio::ip::make_address("192.0.2.1"));
    return found;
  }

  void find(const std::string& host) {
    names_.find(host, [this, host](const found_addresses& found) {
      EXPECT_EQ(found.list.size(), 1U);
      answered_.push_back(host);
    });
  }

  void answer_silent() { end_silence_.set_value(); }

  void run_until_answered(std::size_t count) {
    const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds{20};
    while (answered_.size() < count && std::chrono::steady_clock::now() < limit)
      io_.run_one_for(std::chrono::milliseconds{100});
    EXPECT_EQ(answered_.size(), count);
  }

  std::promise<void> end_silence_;
  std::shared_future<void> silence_ = end_silence_.get_future().share();
  std::atomic<std::size_t> looked_ = 0;
  std::vector<std::string> answered_;
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{
      io_.get_executor()};
  name_lookup names_{io_, [this](const std::string& host) { return look(host); }};
};

TEST_F(name_lookup_test, a_silent_name_holds_up_no_other) {
  for (int i = 0; i < 3; ++i)
    find("silent");
  find("web");
  run_until_answered(1);
  EXPECT_EQ(answered_, std::vector<std::string>{"web"});
  answer_silent();
  run_until_answered(4);
  EXPECT_EQ(looked_, 2U) << "who asks for the same name shares the answer";
}

TEST_F(name_lookup_test, has_so_many_threads_and_no_more) {
  for (std::size_t i = 0; i < name_lookup::threads_max + 50; ++i)
    find("silent" + std::to_string(i));
  find("web");
  const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds{20};
  while (looked_ < name_lookup::threads_max && std::chrono::steady_clock::now() < limit)
    io_.run_one_for(std::chrono::milliseconds{10});
  EXPECT_EQ(looked_, name_lookup::threads_max);
  EXPECT_TRUE(answered_.empty());
  answer_silent();
  run_until_answered(name_lookup::threads_max + 51);
}

TEST(name_lookup, may_go_before_its_answer) {
  std::promise<void> end;
  std::promise<void> looked;
  boost::asio::io_context io;
  {
    name_lookup names(io, [&, silence = end.get_future().share()](const std::string&) {
      silence.wait();
      looked.set_value();
      return found_addresses{};
    });
    names.find("silent", [](const found_addresses&) { ADD_FAILURE() << "nobody waits any more"; });
  }
  end.set_value();
  looked.get_future().wait();
  io.run();
}

TEST(name_lookup, asks_libc) {
  EXPECT_TRUE(look_up_name("localhost").list.at(0).is_loopback());
  EXPECT_TRUE(look_up_name("no name").error);
}

}  // namespace
}  // namespace troupe::actors
