#include "gateway/cli/completion_setup.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

#include "gateway/cli/shell_word.hpp"

namespace troupe::gateway::cli {
namespace {

namespace fs = std::filesystem;

class completion_setup : public ::testing::Test {
 protected:
  completion_setup() {
    std::string name = (fs::temp_directory_path() / "troupe-home-XXXXXX").string();
    home_ = ::mkdtemp(name.data());
    ::setenv("HOME", home_.c_str(), 1);
    ::unsetenv("ZDOTDIR");
    ::unsetenv("XDG_CONFIG_HOME");
  }
  ~completion_setup() override { fs::remove_all(home_); }

  void write(const std::string& name, const std::string& text) const {
    std::ofstream(home_ / name) << text;
  }
  std::string read(const std::string& name) const {
    std::ifstream in(home_ / name);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  fs::path home_;
  std::string said_;
  terminal with_{.out = [this](std::string_view text) { said_ += text; },
                 .err = [this](std::string_view text) { said_ += text; },
                 .read_input = {}};
};

TEST_F(completion_setup, adds_a_line_once_and_takes_it_away) {
  write(".bashrc", "alias a=b\n");
  EXPECT_EQ(set_up_completion(with_), 0);
  const auto path = fs::read_symlink("/proc/self/exe").string();
  const auto program = path.find(' ') == std::string::npos ? path : shell_word(shell_word(path));
  const auto after = "alias a=b\ncomplete -C " + program + " troupe\n";
  EXPECT_EQ(read(".bashrc"), after);
  EXPECT_EQ(set_up_completion(with_), 0);
  EXPECT_EQ(read(".bashrc"), after);
  EXPECT_EQ(take_completion_away(with_), 0);
  EXPECT_EQ(read(".bashrc"), "alias a=b\n");
}

TEST_F(completion_setup, leaves_rights_and_links_as_they_are) {
  write("real", "");
  fs::permissions(home_ / "real", fs::perms::owner_read | fs::perms::owner_write);
  fs::create_symlink("real", home_ / ".zshrc");
  EXPECT_EQ(set_up_completion(with_), 0);
  EXPECT_TRUE(fs::is_symlink(home_ / ".zshrc"));
  EXPECT_NE(read("real").find("complete "), std::string::npos);
  EXPECT_EQ(fs::status(home_ / "real").permissions(),
            fs::perms::owner_read | fs::perms::owner_write);
}

TEST_F(completion_setup, gives_fish_a_file_that_goes_again) {
  fs::create_directories(home_ / ".config/fish");
  EXPECT_EQ(set_up_completion(with_), 0);
  EXPECT_TRUE(fs::exists(home_ / ".config/fish/completions/troupe.fish"));
  EXPECT_EQ(take_completion_away(with_), 0);
  EXPECT_FALSE(fs::exists(home_ / ".config/fish/completions/troupe.fish"));
}

TEST_F(completion_setup, says_that_there_is_no_shell) {
  EXPECT_EQ(set_up_completion(with_), 1);
  EXPECT_NE(said_.find("Did not find any shells"), std::string::npos);
}

}  // namespace
}  // namespace troupe::gateway::cli
