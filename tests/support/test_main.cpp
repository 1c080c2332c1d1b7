// The main() of unit tests. Besides GoogleTest's flags it takes --folder=FOLDER, which selects the
// tests of that folder: many folders share a program, and ctest runs each in its own process.
#include <cstdio>
#include <filesystem>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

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
  return RUN_ALL_TESTS();
}
