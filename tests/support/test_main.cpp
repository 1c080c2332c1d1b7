// The main() of unit tests. Besides GoogleTest's flags it takes --folder=FOLDER, which selects the
// tests of that folder: many folders share a program, and ctest runs each in its own process.
#include <cstdio>
#include <filesystem>
#include <string>
#include <string_view>

#include <gtest/gtest.h>
#include <sys/times.h>
#include <unistd.h>

namespace {

std::string tests_in_folder(std::string_view folder) {
  std::string filter;
  const auto& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const auto& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const auto& test = *suite.GetTestInfo(j);
      if (std::filesystem::path(test.file()).parent_path().string().ends_with(folder))
        filter += std::string(suite.name()) + "." + test.name() + ":";
    }
  }
  return filter;
}

// For the table of the costliest tests that tests/run prints.
class cpu_time_printer : public testing::EmptyTestEventListener {
  static double cpu_seconds() {
    tms used{};
    times(&used);
    return static_cast<double>(used.tms_utime + used.tms_stime + used.tms_cutime +
                               used.tms_cstime) /
           static_cast<double>(sysconf(_SC_CLK_TCK));
  }
  void OnTestStart(const testing::TestInfo& /*test*/) override { before_ = cpu_seconds(); }
  void OnTestEnd(const testing::TestInfo& test) override {
    if (const auto used = cpu_seconds() - before_; used >= 0.1)
      std::printf("[      CPU ] %s.%s %.2f s\n", test.test_suite_name(), test.name(), used);
  }

  double before_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  constexpr std::string_view flag = "--folder=";
  // The child process of a death test gets a filter of its own.
  if (argc > 1 && std::string_view(argv[1]).starts_with(flag) && GTEST_FLAG_GET(filter) == "*") {
    GTEST_FLAG_SET(filter, tests_in_folder(argv[1] + flag.size()));
    if (GTEST_FLAG_GET(filter).empty()) {
      std::fprintf(stderr, "%s selects no test\n", argv[1]);
      return 1;
    }
  }
  testing::UnitTest::GetInstance()->listeners().Append(new cpu_time_printer);
  return RUN_ALL_TESTS();
}
