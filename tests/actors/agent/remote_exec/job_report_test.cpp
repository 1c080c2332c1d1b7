#include "actors/agent/remote_exec/job_report.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::remote_exec {
namespace {

using namespace std::chrono_literals;
using entry = job_report::entry;

class job_report_test : public testing::Test {
 protected:
  job_report_test() { EXPECT_EQ(report_.next(now_), (entry{"ack", ""})); }

  void write(std::string_view text) { report_.add_output(text, now_); }
  std::optional<entry> next() { return report_.next(now_); }

  // All that is to be told now, as "key=value".
  std::vector<entry> rest() {
    std::vector<entry> all;
    while (auto one = next())
      all.push_back(std::move(*one));
    return all;
  }

  time_point now_{100s};
  job_report report_{2s, now_};
};

TEST_F(job_report_test, gathers_output_for_a_moment) {
  write("a");
  now_ += 100ms;
  write("b\n");
  EXPECT_EQ(next(), std::nullopt);
  EXPECT_EQ(report_.due(), now_ + 100ms);
  now_ = report_.due();
  EXPECT_EQ(next(), (entry{"out/00000", "ab\n"}));
  EXPECT_EQ(next(), std::nullopt);
}

TEST_F(job_report_test, tells_the_exit_code_after_all_output) {
  write("last words");
  report_.end(-1);
  EXPECT_FALSE(report_.is_over());
  EXPECT_EQ(rest(), (std::vector<entry>{{"out/00000", "last words"}, {"exit", "-1"}}));
  EXPECT_TRUE(report_.is_over());
}

TEST_F(job_report_test, gives_a_sign_of_life_before_the_command_gives_up) {
  EXPECT_EQ(report_.due(), now_ + 2s);
  now_ += 1999ms;
  EXPECT_EQ(next(), std::nullopt);
  now_ += 1ms;
  EXPECT_EQ(next(), (entry{"out/00000", ""}));
  EXPECT_EQ(next(), std::nullopt);
  EXPECT_EQ(report_.due(), now_ + 2s);
}

TEST_F(job_report_test, keeps_signs_of_life_apart_whatever_the_command_wants) {
  for (const auto& [wanted, kept] :
       {std::pair<std::chrono::nanoseconds, std::chrono::nanoseconds>{-1s, 200ms},
        {0s, 200ms},
        {24h, 1min}}) {
    job_report report(wanted, now_);
    EXPECT_EQ(report.due(), now_ + kept);
  }
}

TEST_F(job_report_test, cuts_long_output_between_lines) {
  const std::string line(999, 'x');
  for (int i = 0; i < 5; ++i)
    write(line + "\n");
  const auto first = next();
  ASSERT_TRUE(first);
  EXPECT_EQ(first->value.size(), 4000U) << "without waiting for more";
  EXPECT_EQ(next(), std::nullopt) << "what is left waits";
  report_.end(0);
  EXPECT_EQ(next(), (entry{"out/00001", line + "\n"}));
}

TEST_F(job_report_test, cuts_a_long_line_anywhere) {
  write(std::string(5000, 'x'));
  report_.end(0);
  EXPECT_EQ(next(), (entry{"out/00000", std::string(4096, 'x')}));
  EXPECT_EQ(next(), (entry{"out/00001", std::string(904, 'x')}));
}

TEST_F(job_report_test, leaves_out_what_is_too_much_and_says_so_once) {
  const std::string piece(300'000, 'x');
  for (int i = 0; i < 10; ++i)
    write(piece);
  report_.end(0);
  std::string told;
  for (const auto& each : rest())
    told += each.key == "exit" ? "" : each.value;
  EXPECT_EQ(told, std::string(job_report::output_bytes_max, 'x') +
                      "\n(output truncated: size limit reached)\n");
}

}  // namespace
}  // namespace troupe::actors::remote_exec
