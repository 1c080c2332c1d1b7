#include "actors/mesh/ca/enrollment_problems.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::enrollment_problem_cases {
namespace {

using std::chrono::days;
using std::chrono::hours;

std::string title_of(std::uint32_t uses_max, hours ttl, int used, hours left) {
  messages::JoinTokenUses uses;
  for (int i = 0; i < used; ++i)
    uses.add_by("a");
  const std::chrono::nanoseconds now = days{20'000};
  uses.set_ends_ns((now + left).count());
  const auto found =
      join_token_condition(join_token_id("0123456789", uses_max, ttl), uses, now.count());
  return found ? found->title : "none";
}

TEST(enrollment_problems, a_token_warns_from_its_last_quarter_or_week_until_a_day_after) {
  EXPECT_EQ(title_of(100, days{30}, 1, days{7} + hours{1}), "none");
  EXPECT_EQ(title_of(100, days{30}, 1, days{7}), "Join token 01234567 expires soon");
  EXPECT_EQ(title_of(100, days{1}, 1, hours{7}), "none");
  EXPECT_EQ(title_of(100, days{1}, 1, hours{6}), "Join token 01234567 expires soon");
  EXPECT_EQ(title_of(100, days{1}, 1, -hours{24}), "Join token 01234567 has expired");
  EXPECT_EQ(title_of(100, days{1}, 1, -hours{25}), "none");
}

TEST(enrollment_problems, a_token_warns_during_its_last_tenth_of_uses) {
  EXPECT_EQ(title_of(100, days{30}, 89, days{20}), "none");
  EXPECT_EQ(title_of(100, days{30}, 90, days{20}), "Join token 01234567 is nearly used up");
  EXPECT_EQ(title_of(100, days{30}, 100, days{1}), "none");
}

TEST(enrollment_problems, a_token_for_one_occasion_never_warns) {
  EXPECT_EQ(title_of(100, hours{23}, 99, hours{0}), "none");
  EXPECT_EQ(join_token_id("id", 1, days{30}), "id");
}

TEST(enrollment_problems, a_refused_peer_chooses_neither_the_subject_nor_the_length) {
  messages::EnrollRequest request;
  request.set_request("csr");
  request.set_node("a\n\x1b" + std::string(10'000, 'b'));
  request.set_intro_token("secret");
  const auto refused = refused_enrollment(request, "why");
  EXPECT_EQ(refused.subject, "jwt");
  EXPECT_EQ(refused.cause, R"(The latest was "a\n\x1b)" + std::string(61, 'b') + "\": why");
  EXPECT_LT(refused_enrollment(request, std::string(10'000, 'c')).cause.size(), 400U);
  request.clear_intro_token();
  EXPECT_EQ(refused_enrollment(request, "why").subject, "no-token");
}

}  // namespace
}  // namespace troupe::actors::enrollment_problem_cases
